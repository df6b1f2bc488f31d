/** The agent's Prometheus metrics and per-peer statistics. */
@NullMarked
package io.wgfabric.agent.internal.metrics;

import org.jspecify.annotations.NullMarked;
