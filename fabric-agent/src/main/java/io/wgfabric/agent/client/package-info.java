/** The HTTP clients for the managers' API and for the netmap update stream. */
@NullMarked
package io.wgfabric.agent.client;

import org.jspecify.annotations.NullMarked;
