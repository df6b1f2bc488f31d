@NullMarked
package io.wgfabric.agent.internal.routing;

import org.jspecify.annotations.NullMarked;
