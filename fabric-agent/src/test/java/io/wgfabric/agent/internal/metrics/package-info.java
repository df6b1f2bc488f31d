@NullMarked
package io.wgfabric.agent.internal.metrics;

import org.jspecify.annotations.NullMarked;
