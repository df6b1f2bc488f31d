/** Tests for access policy evaluation. */
@NullMarked
package io.wgfabric.core.access;

import org.jspecify.annotations.NullMarked;
