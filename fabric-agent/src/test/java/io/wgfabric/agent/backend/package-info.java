@NullMarked
package io.wgfabric.agent.backend;

import org.jspecify.annotations.NullMarked;
