/** End-to-end tests of heartbeats and of detecting whether nodes are online. */
@NullMarked
package io.wgfabric.scale.presence;

import org.jspecify.annotations.NullMarked;
