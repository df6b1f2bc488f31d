@NullMarked
package io.wgfabric.agent.system;

import org.jspecify.annotations.NullMarked;
