package io.wgfabric.manager.internal.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.manager.internal.storage.DataDirectory.ManagerAddresses;
import io.wgfabric.manager.internal.storage.HostPort;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class ManagerAddressBookTest {
    private static final NodeId SELF = NodeId.of(1);
    private static final NodeId OTHER = NodeId.of(2);

    private static RaftMemberStatus status(Set<String> connected) {
        TreeSet<String> voters = new TreeSet<>(Set.of(SELF.text(), OTHER.text()));
        return new RaftMemberStatus(SELF.text(), RaftRole.FOLLOWER, null, 1, 1, 0, 0, voters, connected);
    }

    @Test
    void triesHintedHostFirstOnAllKnownPorts() {
        ManagerAddresses known =
                new ManagerAddresses(List.of("10.0.0.2:7800", "10.0.0.3:7900"), List.of("10.0.0.2:7443"));

        ManagerAddresses merged = known.withHints(List.of(new HostPort("10.1.0.2", 7443)), 7800);

        assertEquals(List.of("10.1.0.2:7800", "10.1.0.2:7900", "10.0.0.2:7800", "10.0.0.3:7900"), merged.replication());
        assertEquals(List.of("10.1.0.2:7443", "10.0.0.2:7443"), merged.api());
    }

    @Test
    void describesMissingManagersAndTheirAddresses() {
        ManagerAddressBook addressBook = new ManagerAddressBook(
                SELF, new ManagerAddresses(List.of("10.0.0.2:7800", "m2.invalid:7800"), List.of()));

        assertEquals(
                List.of(
                        InetSocketAddress.createUnresolved("10.0.0.2", 7800),
                        InetSocketAddress.createUnresolved("m2.invalid", 7800)),
                addressBook.replicationAddresses());
        assertEquals(
                "waiting for a majority of the managers: trying to reach " + OTHER.text()
                        + " at 10.0.0.2:7800, m2.invalid:7800; start them, or pass their"
                        + " new addresses with 'fabric server run --manager HOST'",
                addressBook.describeMissing(status(Set.of(SELF.text()))));
        assertEquals(
                "waiting for a majority of the managers to respond",
                addressBook.describeMissing(status(Set.of(SELF.text(), OTHER.text()))));
    }
}
