/** End-to-end tests of heartbeats and presence. */
@NullMarked
package io.wgfabric.scale.presence;

import org.jspecify.annotations.NullMarked;
