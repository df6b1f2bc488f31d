package io.wgfabric.manager.internal.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceConfig;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks generated client configurations with the WireGuard Android app's parser. It is the strictest parser that can
 * run in a test.
 */
class WireGuardClientConfigWriterTest {
    private static final PrivateKey KEY = PrivateKey.generate(new SecureRandom());

    @SuppressWarnings("NullAway.Init")
    private static URLClassLoader androidLoader;

    @BeforeAll
    static void loadAndroidParser(@TempDir Path directory) throws IOException {
        try (FileSystem archive = FileSystems.newFileSystem(Path.of(System.getProperty("android.wireguard")))) {
            Path classes = Files.copy(archive.getPath("classes.jar"), directory.resolve("classes.jar"));
            androidLoader = new URLClassLoader(
                    new URL[] {classes.toUri().toURL()}, WireGuardClientConfigWriterTest.class.getClassLoader());
        }
    }

    @AfterAll
    static void close() throws IOException {
        androidLoader.close();
    }

    /** Parses and re-serializes a configuration with the Android app's parser. */
    private static String roundTrip(String file) throws ReflectiveOperationException {
        Class<?> config = androidLoader.loadClass("com.wireguard.config.Config");
        return (String) config.getMethod("toWgQuickString")
                .invoke(config.getMethod("parse", InputStream.class)
                        .invoke(null, new ByteArrayInputStream(file.getBytes(StandardCharsets.UTF_8))));
    }

    private static String deviceConfig(String host, String allowed, boolean preshared) {
        GatewaySettings gateways =
                new GatewaySettings(KEY.publicKey(), host, 51_822, List.of(Address.parse("10.120.0.2")));
        List<Address> addresses = List.of(Address.parse("10.120.0.3"));
        Bytes psk = preshared ? Bytes.of(KEY.secretBytes()) : null;
        List<Prefix> routes = Stream.of(allowed.split(" ")).map(Prefix::parse).toList();
        DeviceConfig config = new DeviceConfig(
                NodeId.of(1),
                new NodeName("phone"),
                addresses,
                "fabric.internal",
                gateways,
                psk,
                routes,
                List.of(),
                false);
        return new WireGuardClientConfigWriter(config, KEY).conf();
    }

    /** Returns a configuration's settings, normalized for order, repeated DNS lines, key case and IPv6 notation. */
    private static List<String> settings(String file) {
        return file.replaceFirst("(DNS = .*)\nDNS = ", "$1, ")
                .lines()
                .filter(line -> !line.isEmpty())
                .map(line -> line.replace("PreShared", "Preshared").replaceAll("[0:]{2,}", ":"))
                .sorted()
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "203.0.113.1, 10.120.0.0/16, false",
        "vpn.example.org, 10.120.0.0/16 192.168.7.0/24 fd12::/64, true",
        "2001:db8::1, 0.0.0.0/0 ::/0, false"
    })
    void androidAppPreservesAllSettingsOfScannedConfig(String host, String allowed, boolean preshared)
            throws Exception {
        String file = deviceConfig(host, allowed, preshared);
        assertEquals(file, QrDecoder.decode(QrImage.of(file).orElseThrow().text()));
        assertEquals(settings(file), settings(roundTrip(file)));
    }

    @ParameterizedTest
    @CsvSource({
        "MTU, Table = off",
        "MTU, FwMark = 1",
        "MTU, PostUp = true",
        "MTU, SaveConfig = true",
        "MTU, ; comment",
        "PersistentKeepalive, PersistentKeepalive = off",
        "AllowedIPs, AllowedIPs =",
        "Endpoint, Endpoint = my_vpn.example.org:1"
    })
    void androidAppRejectsUnsupportedSettings(String key, String replacement) {
        String file = deviceConfig("vpn", "10.120.0.0/16", false).replaceFirst(key + " = .*", replacement);
        Exception error = assertThrows(InvocationTargetException.class, () -> roundTrip(file));
        assertTrue(String.valueOf(error.getCause()).contains("BadConfigException"));
    }

    @ParameterizedTest
    @CsvSource({"10.120.0.0/16, DNS = 10.120.0.2|DNS = fabric.internal", "0.0.0.0/0 ::/0, DNS = 10.120.0.2"})
    void onlySplitTunnelHasSearchDomainAndNeverOnTheFirstLine(String allowed, String expected) {
        assertEquals(
                expected,
                deviceConfig("vpn", allowed, false)
                        .lines()
                        .filter(line -> line.startsWith("DNS"))
                        .collect(Collectors.joining("|")));
    }

    @Test
    void fullTunnelAlwaysHasIpv6Address() {
        assertTrue(deviceConfig("vpn", "0.0.0.0/0 ::/0", false).contains("/128\n"));
        assertFalse(deviceConfig("vpn", "10.120.0.0/16", false).contains("/128"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"my_vpn.example.org", "büro", "vpn\nMTU = 1", "vpn:51820", ""})
    void rejectsHostThatClientsWouldMisparse(String host) {
        assertThrows(IllegalArgumentException.class, () -> deviceConfig(host, "10.120.0.0/16", false));
    }

    @ParameterizedTest
    @CsvSource({"phone-1, phone-1", "laptop-of-the-boss, laptop-of-t", "con, wg-con", "all, wg-all", "7th, wg-7th"})
    void tunnelNameIsValidForAllClients(String device, String name) {
        assertEquals(name, WireGuardClientConfigWriter.tunnelName(new NodeName(device)));
    }

    @Test
    void oversizedConfigHasNoQrCode() {
        assertTrue(QrImage.of("x".repeat(QrImage.MAX_BYTES + 1)).isEmpty());
    }
}
