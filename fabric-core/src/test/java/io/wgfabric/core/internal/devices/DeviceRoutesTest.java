package io.wgfabric.core.internal.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeviceRoutesTest {
    private static final Prefix POOL = Prefix.parse("10.120.0.0/16");
    private static final List<Prefix> BEHIND_DEVICE = List.of(Prefix.parse("172.16.1.0/24"));
    private static final List<Address> GATEWAY = List.of(Address.parse("192.168.7.2"), Address.parse("2001:db8::2"));

    @ParameterizedTest
    @CsvSource({
        "203.0.113.1, 192.168.7.0/24, true, ''",
        "203.0.113.1, 2001:db8::/64, true, ''",
        "203.0.113.1, 203.0.113.0/24, false, contains the gateway address 203.0.113.1",
        "192.168.7.2, 192.168.7.0/24, false, contains the gateway address 192.168.7.2",
        "vpn.example.net, 192.168.7.0/24, true, If vpn.example.net resolves",
        "vpn.example.net, 192.168.8.0/24, true, ''",
        "vpn.example.net, 2001:db8::/64, false, contains the gateway address 2001:db8::2",
        "203.0.113.1, 172.16.0.0/16, false, behind the device",
        "203.0.113.1, 169.0.0.0/8, false, link-local",
        "203.0.113.1, 172.16.1.0/24, false, ''",
        "203.0.113.1, 0.0.0.0/0, false, ''",
    })
    void includesEachRemoteSubnetOrSaysWhyNot(String host, String route, boolean included, String warning) {
        Prefix subnet = Prefix.parse(route);

        // A subnet with a standby router is approved twice.
        DeviceRoutes routes =
                DeviceRoutes.splitTunnel(List.of(POOL), List.of(subnet, subnet), BEHIND_DEVICE, host, GATEWAY);

        assertEquals(included ? List.of(POOL, subnet) : List.of(POOL), routes.allowedIps());
        assertEquals(warning.isEmpty() ? 0 : 1, routes.warnings().size());
        routes.warnings().forEach(text -> assertTrue(text.contains(warning) && text.contains(route), text));
    }
}
