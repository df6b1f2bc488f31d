/** The HTTP client for the managers' API and the netmap watch stream. */
@NullMarked
package io.wgfabric.agent.client;

import org.jspecify.annotations.NullMarked;
