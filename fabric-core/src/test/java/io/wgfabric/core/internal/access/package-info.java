/** Tests for access policy evaluation. */
@NullMarked
package io.wgfabric.core.internal.access;

import org.jspecify.annotations.NullMarked;
