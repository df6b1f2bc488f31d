/** End-to-end tests of network features, with real managers and agents in network namespaces. */
@NullMarked
package io.wgfabric.scale.nat;

import org.jspecify.annotations.NullMarked;
