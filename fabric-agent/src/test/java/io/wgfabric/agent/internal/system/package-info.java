@NullMarked
package io.wgfabric.agent.internal.system;

import org.jspecify.annotations.NullMarked;
