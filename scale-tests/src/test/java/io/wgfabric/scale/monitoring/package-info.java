/** End-to-end tests of monitoring with Prometheus. */
@NullMarked
package io.wgfabric.scale.monitoring;

import org.jspecify.annotations.NullMarked;
