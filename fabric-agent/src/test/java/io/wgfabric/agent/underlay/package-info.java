@NullMarked
package io.wgfabric.agent.underlay;

import org.jspecify.annotations.NullMarked;
