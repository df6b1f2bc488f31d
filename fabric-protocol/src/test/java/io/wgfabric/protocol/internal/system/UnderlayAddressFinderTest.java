package io.wgfabric.protocol.internal.system;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.net.Address;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UnderlayAddressFinderTest {
    private static final Address SOURCE = Address.parse("192.0.2.1");

    private final List<HostAddress> host = new ArrayList<>();

    private Address add(String interfaceName, String address) {
        host.add(new HostAddress(interfaceName, Address.parse(address), false, false, false));
        return Address.parse(address);
    }

    private void assertSelects(Address... expected) {
        List<Address> selected = UnderlayAddressFinder.select(List.of(SOURCE), host);
        assertEquals(ClusterLimits.MAX_ENDPOINTS, selected.size());
        assertEquals(SOURCE, selected.get(0));
        assertTrue(selected.containsAll(List.of(expected)), selected.toString());
    }

    @Test
    void keepsTheOrderOfAddressesThatFit() {
        List<Address> expected =
                List.of(SOURCE, add("eth0", "fd00::1"), add("eth0", "fd00::2"), add("eth1", "10.0.0.1"));
        add("eth1", SOURCE.toString());
        assertEquals(expected, UnderlayAddressFinder.select(List.of(SOURCE, SOURCE), host));
    }

    @Test
    void oneInterfaceDoesNotDisplaceTheOthers() {
        for (int i = 1; i <= 30; i++) {
            add("eth0", "fd00::" + i);
        }
        assertSelects(add("eth0", "10.0.0.1"), add("eth1", "fd00:1::1"), add("eth1", "10.0.1.1"));
    }

    @Test
    void oneFamilyDoesNotDisplaceTheOther() {
        for (int i = 1; i <= 30; i++) {
            add("vlan" + i, "10.0." + i + ".1");
        }
        Address v6 = add("eth0", "fd00::1");
        assertSelects(v6);
        List<Address> resolved = host.stream().map(HostAddress::address).toList();
        assertEquals(v6, UnderlayAddressFinder.limit(resolved).get(ClusterLimits.MAX_ENDPOINTS - 1));
    }
}
