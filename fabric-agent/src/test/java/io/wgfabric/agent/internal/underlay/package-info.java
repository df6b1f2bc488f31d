@NullMarked
package io.wgfabric.agent.internal.underlay;

import org.jspecify.annotations.NullMarked;
