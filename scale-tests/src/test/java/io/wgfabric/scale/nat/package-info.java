/** End-to-end tests of NAT traversal. */
@NullMarked
package io.wgfabric.scale.nat;

import org.jspecify.annotations.NullMarked;
