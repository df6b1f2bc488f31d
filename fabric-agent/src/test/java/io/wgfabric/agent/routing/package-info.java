@NullMarked
package io.wgfabric.agent.routing;

import org.jspecify.annotations.NullMarked;
