/** The catalog of remedies, and what an interface needs to word them. */
@NullMarked
package io.wgfabric.api.internal.remedy;

import org.jspecify.annotations.NullMarked;
