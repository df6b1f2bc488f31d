/** The signed configurations (netmaps) of nodes. */
@NullMarked
package io.wgfabric.manager.internal.configs;

import org.jspecify.annotations.NullMarked;
