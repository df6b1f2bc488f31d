/** The signed configurations (netmaps) of nodes. */
@NullMarked
package io.wgfabric.core.internal.configs;

import org.jspecify.annotations.NullMarked;
