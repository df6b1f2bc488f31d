package io.wgfabric.manager.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WgQuickServerConfigTest {
    private static final String KEY = "B".repeat(42) + "A=";
    private static final String SERVER =
            "[Interface]\nPrivateKey = " + KEY + "\nAddress = 10.8.0.1/24\naddress=fd08::1/64\nListenPort = 51820\n";
    private static final String PEER =
            "PublicKey = " + KEY + "\nAllowedIPs = 10.8.0.2/32, fd08::2, 192.168.7.9/24 # home\n";

    @ParameterizedTest
    @CsvSource({
        "|# Client: Zoë's iPad (0c6e-41)|[Peer], zoes-ipad",
        "|### end old ###|### begin tv ###|[Peer], tv",
        "|# BEGIN_PEER tv|[Peer], tv",
        "[Peer]|# Name = Shop 7, shop-7",
        "|# END_PEER old|[Peer], device-10-8-0-2",
        "|# PresharedKey = abc|[Peer], device-10-8-0-2"
    })
    void readsPeerNameFromComment(String header, String name) {
        String peer = header.replace("|", "\r\n") + "\n" + PEER;
        assertEquals(
                List.of(name, name + "-2"),
                WgQuickServerConfig.parse(SERVER + peer + peer).peers().stream()
                        .map(imported -> imported.name().text())
                        .toList());
    }

    @Test
    void separatesPeerAddressesFromSubnetRoutes() {
        WgQuickServerConfig server = WgQuickServerConfig.parse(SERVER + "[Peer]\n" + PEER);
        assertEquals("[10.8.0.0/24, fd08::/64]", server.pools().toString());
        assertEquals("[10.8.0.2, fd08::2]", server.peers().get(0).addresses().toString());
        assertEquals("[192.168.7.0/24]", server.peers().get(0).routes().toString());
    }

    @Test
    void errorIncludesLineNumberButNoSecret() {
        String file = SERVER + "[Peer]\nPresharedKey = secret\n" + PEER;
        Exception error = assertThrows(IllegalArgumentException.class, () -> WgQuickServerConfig.parse(file));
        assertEquals("line 6: missing or invalid PresharedKey in this section", error.getMessage());
    }
}
