@NullMarked
package io.wgfabric.agent.internal.paths;

import org.jspecify.annotations.NullMarked;
