/** Tenants, which are isolated groups of peers. */
@NullMarked
package io.wgfabric.client.internal.tenants;

import org.jspecify.annotations.NullMarked;
