/** The signed configurations (netmaps) of nodes. */
@NullMarked
package io.wgfabric.client.internal.configs;

import org.jspecify.annotations.NullMarked;
