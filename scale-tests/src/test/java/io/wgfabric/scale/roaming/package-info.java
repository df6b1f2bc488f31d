/** End-to-end tests of address changes and path failover. */
@NullMarked
package io.wgfabric.scale.roaming;

import org.jspecify.annotations.NullMarked;
