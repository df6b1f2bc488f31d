package io.wgfabric.scale.kernel;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceConfig;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.manager.internal.devices.WireGuardClientConfigWriter;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Imports device files into NetworkManager with systemd-resolved, and checks which DNS server and which link they use.
 * NetworkManager needs kernel WireGuard, so {@code src/kernel/network-manager} runs in a virtual machine.
 */
@Tag("kernel")
final class NetworkManagerDeviceTest {
    private static final String EVERYTHING = "0.0.0.0/0 ::/0";

    private final PrivateKey gatewayKey = PrivateKey.generate(new SecureRandom());
    private final PrivateKey deviceKey = PrivateKey.generate(new SecureRandom());

    private String file(String addresses, String dns, String allowed) {
        var config = new DeviceConfig(
                NodeId.of(1),
                new NodeName("laptop"),
                Stream.of(addresses.split(" ")).map(Address::parse).toList(),
                "fabric.internal",
                new GatewaySettings(gatewayKey.publicKey(), "10.77.0.1", 51_822, List.of(Address.parse(dns))),
                null,
                Stream.of(allowed.split(" ")).map(Prefix::parse).toList(),
                List.of(),
                false);
        return new WireGuardClientConfigWriter(config, deviceKey).conf();
    }

    @Test
    void fullTunnelLeaksNeitherDnsNorAnAddressFamily(@TempDir Path directory) throws Exception {
        String full = file("10.120.0.3 fd00::3", "10.120.0.2", EVERYTHING);
        Files.writeString(directory.resolve("full.conf"), full);
        Files.writeString(directory.resolve("ipv4-pool.conf"), file("10.120.0.3", "10.120.0.2", EVERYTHING));
        Files.writeString(directory.resolve("ipv6-pool.conf"), file("fd00::3", "fd00::2", EVERYTHING));
        Files.writeString(directory.resolve("split.conf"), file("10.120.0.3", "10.120.0.2", "10.120.0.0/16"));
        // Shows that the test can see a leak.
        Files.writeString(directory.resolve("with-domain.conf"), full.replaceFirst("DNS = .*", "$0, fabric.internal"));
        Files.write(directory.resolve("gateway.key"), Base64.getEncoder().encode(gatewayKey.secretBytes()));

        Path output = KernelBackendTest.run(600, "src/kernel/network-manager", directory.toString());

        assertEquals(
                List.of(
                        "full: dns=tunnel ipv4=tunnel ipv6=tunnel resolves=db.fabric.internal",
                        "ipv4-pool: dns=tunnel ipv4=tunnel ipv6=tunnel resolves=db.fabric.internal",
                        "ipv6-pool: dns=tunnel ipv4=tunnel ipv6=tunnel resolves=db.fabric.internal",
                        "split: dns=lan ipv4=lan ipv6=lan resolves=db,db.fabric.internal",
                        "with-domain: dns=lan ipv4=tunnel ipv6=tunnel resolves=db,db.fabric.internal"),
                KernelBackendTest.parseResults(output).get("file"),
                Files.readString(output));
    }
}
