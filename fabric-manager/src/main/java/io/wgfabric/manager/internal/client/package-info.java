/** The implementation of the REST client, which the CLI also uses. */
@NullMarked
package io.wgfabric.manager.internal.client;

import org.jspecify.annotations.NullMarked;
