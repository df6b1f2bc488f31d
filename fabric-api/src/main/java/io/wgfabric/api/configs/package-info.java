/** The signed configurations (netmaps) of nodes. */
@NullMarked
package io.wgfabric.api.configs;

import org.jspecify.annotations.NullMarked;
