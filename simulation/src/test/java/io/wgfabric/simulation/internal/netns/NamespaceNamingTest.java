package io.wgfabric.simulation.internal.netns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.internal.machine.NetworkInterfaceInfo;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NamespaceNamingTest {

    @Test
    void labIdsAreUniqueWithinProcess() {
        assertNotEquals(TestNetworkNamePrefix.next(), TestNetworkNamePrefix.next());
    }

    @Test
    void parsesLabIdFromNamespaceName() {
        TestNetworkNamePrefix id = new TestNetworkNamePrefix(4711, 2);
        assertEquals("fab4711n2-p1", id.namespace("p1"));
        assertEquals(Optional.of(id), TestNetworkNamePrefix.ofNamespace("fab4711n2-p1"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"fab4711n2", "fab-p1", "fabric-p1", "fab4711-p1", "cni-4711", "xfab1n1-p1", "fab1n1x-p1", ""})
    void ignoresUnrelatedNamespaces(String namespace) {
        assertEquals(Optional.empty(), TestNetworkNamePrefix.ofNamespace(namespace));
    }

    @Test
    void parsesInterfacesWithoutLinkLocalAddresses() {
        String json = """
                [{"ifname":"lo","addr_info":[]},
                 {"ifname":"wgf0","mtu":1420,"addr_info":[
                  {"family":"inet","local":"100.64.0.3","prefixlen":32,"scope":"global"},
                  {"family":"inet6","local":"fd00::3","prefixlen":128,"scope":"global"},
                  {"family":"inet6","local":"fe80::1","prefixlen":64,"scope":"link"}]}]
                """;
        assertEquals(
                List.of(
                        new NetworkInterfaceInfo("lo", List.of()),
                        new NetworkInterfaceInfo(
                                "wgf0", List.of(Address.parse("100.64.0.3"), Address.parse("fd00::3")))),
                NetworkInterfaceInfo.parse(json));
    }
}
