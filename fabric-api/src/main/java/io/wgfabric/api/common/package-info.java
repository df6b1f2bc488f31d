/** Identifiers, revisions and other value types that the rest of the API builds on. */
@NullMarked
package io.wgfabric.api.common;

import org.jspecify.annotations.NullMarked;
