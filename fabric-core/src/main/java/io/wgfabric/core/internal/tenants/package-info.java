/** Tenants, which are isolated groups of peers. */
@NullMarked
package io.wgfabric.core.internal.tenants;

import org.jspecify.annotations.NullMarked;
