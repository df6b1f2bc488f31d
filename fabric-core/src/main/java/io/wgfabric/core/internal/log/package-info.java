/** The replicated log interface and an in-memory implementation. */
@NullMarked
package io.wgfabric.core.internal.log;

import org.jspecify.annotations.NullMarked;
