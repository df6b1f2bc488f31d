@NullMarked
package io.wgfabric.agent.client;

import org.jspecify.annotations.NullMarked;
