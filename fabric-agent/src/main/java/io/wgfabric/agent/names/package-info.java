/** The agent's DNS server, which resolves names from the signed netmap and therefore needs no manager. */
@NullMarked
package io.wgfabric.agent.names;

import org.jspecify.annotations.NullMarked;
