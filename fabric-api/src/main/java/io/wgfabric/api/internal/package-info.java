/** Identifiers, revisions, limits and other value types that the rest of the API builds on. */
@NullMarked
package io.wgfabric.api.internal;

import org.jspecify.annotations.NullMarked;
