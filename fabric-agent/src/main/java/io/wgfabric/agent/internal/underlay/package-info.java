/** The host's own networks: local addresses, MTU, endpoint discovery and roaming detection. */
@NullMarked
package io.wgfabric.agent.internal.underlay;

import org.jspecify.annotations.NullMarked;
