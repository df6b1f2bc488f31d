/** Tenants, which are isolated groups of peers. */
@NullMarked
package io.wgfabric.api.tenants;

import org.jspecify.annotations.NullMarked;
