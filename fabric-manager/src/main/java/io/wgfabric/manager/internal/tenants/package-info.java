/** Tenants, which are isolated groups of peers. */
@NullMarked
package io.wgfabric.manager.internal.tenants;

import org.jspecify.annotations.NullMarked;
