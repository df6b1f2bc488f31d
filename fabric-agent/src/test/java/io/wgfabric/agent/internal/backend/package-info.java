@NullMarked
package io.wgfabric.agent.internal.backend;

import org.jspecify.annotations.NullMarked;
