/** The REST endpoints with which operators manage users and join rules. */
@NullMarked
package io.wgfabric.manager.internal.rest.identity;

import org.jspecify.annotations.NullMarked;
