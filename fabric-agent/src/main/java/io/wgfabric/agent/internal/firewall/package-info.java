/** The nftables rules of a node: the packet filter, forwarding, and coexistence with other firewalls. */
@NullMarked
package io.wgfabric.agent.internal.firewall;

import org.jspecify.annotations.NullMarked;
