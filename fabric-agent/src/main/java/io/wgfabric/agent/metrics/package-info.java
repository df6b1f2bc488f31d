/** The agent's Prometheus metrics and per-peer statistics. */
@NullMarked
package io.wgfabric.agent.metrics;

import org.jspecify.annotations.NullMarked;
