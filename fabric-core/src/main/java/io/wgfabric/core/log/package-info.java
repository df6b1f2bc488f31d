/** The replicated log interface and an in-memory implementation. */
@NullMarked
package io.wgfabric.core.log;

import org.jspecify.annotations.NullMarked;
