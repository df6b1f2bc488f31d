@NullMarked
package io.wgfabric.agent.metrics;

import org.jspecify.annotations.NullMarked;
