/** Name resolution on a node: the DNS server, {@code /etc/hosts} and the host's resolver. Needs no manager. */
@NullMarked
package io.wgfabric.agent.internal.dns;

import org.jspecify.annotations.NullMarked;
