package io.wgfabric.raft.node;

import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jgroups.Address;
import org.jgroups.PhysicalAddress;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.TCPPING;
import org.jgroups.util.Responses;

/** A JGroups discovery protocol that queries only the members that are already connected. */
final class JGroupsMemberDiscovery extends TCPPING {
    private final String self;
    private final Supplier<Set<String>> connected;

    JGroupsMemberDiscovery(String self, Supplier<Set<String>> connected) {
        this.self = self;
        this.connected = connected;
        this.initial_hosts_set_programmatically = true;
        setId(ClassConfigurator.getProtocolId(TCPPING.class));
    }

    @Override
    public void findMembers(List<Address> targets, boolean initial, Responses responses) {
        initial_hosts = connected.get().stream()
                .filter(member -> !member.equals(self))
                .<PhysicalAddress>map(MemberAddress::new)
                .toList();
        dynamic_hosts.clear();
        super.findMembers(targets, initial, responses);
        if (initial_hosts.isEmpty()) {
            responses.done(); // No member was queried, so do not wait for responses.
        }
    }
}
