package io.wgfabric.manager.devices;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.wire.DeviceMessages.DeviceConfig;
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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Gives the files of devices to the parser of the official Android app, which is the strictest one that runs here. */
class DeviceFilesTest {
    private static final PrivateKey KEY = PrivateKey.generate(new SecureRandom());

    @SuppressWarnings("NullAway.Init")
    private static URLClassLoader android;

    @BeforeAll
    static void unpack(@TempDir Path folder) throws IOException {
        try (FileSystem archive = FileSystems.newFileSystem(Path.of(System.getProperty("android.wireguard")))) {
            Path classes = Files.copy(archive.getPath("classes.jar"), folder.resolve("classes.jar"));
            android = new URLClassLoader(new URL[] {classes.toUri().toURL()}, DeviceFilesTest.class.getClassLoader());
        }
    }

    @AfterAll
    static void close() throws IOException {
        android.close();
    }

    /** Returns a file as the app writes it after it has read it. */
    private static String saved(String file) throws ReflectiveOperationException {
        Class<?> config = android.loadClass("com.wireguard.config.Config");
        return (String) config.getMethod("toWgQuickString")
                .invoke(config.getMethod("parse", InputStream.class)
                        .invoke(null, new ByteArrayInputStream(file.getBytes(StandardCharsets.UTF_8))));
    }

    private static String file(String host, String allowed, boolean preshared) {
        GatewaySettings gateways =
                new GatewaySettings(KEY.publicKey(), host, 51_822, List.of(Address.parse("10.120.0.2")));
        return new DeviceFiles(
                        new DeviceConfig(
                                NodeId.of(1),
                                new NodeName("phone"),
                                List.of(Address.parse("10.120.0.3")),
                                "fabric.internal",
                                gateways,
                                preshared ? Bytes.of(KEY.secretBytes()) : null,
                                Stream.of(allowed.split(" ")).map(Prefix::parse).toList()),
                        KEY)
                .conf();
    }

    /** Returns the settings of a file, whatever their order, the case of their keys and the form of IPv6 addresses. */
    private static List<String> settings(String file) {
        return file.lines()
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
    void theAppKeepsEverySettingOfAScannedFile(String host, String allowed, boolean preshared) throws Exception {
        String file = file(host, allowed, preshared);
        assertEquals(file, Camera.read(Qr.of(file).orElseThrow().text()));
        assertEquals(settings(file), settings(saved(file)));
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
    void theAppRefusesWhatNoFileOfOursHas(String key, String instead) {
        String file = file("vpn", "10.120.0.0/16", false).replaceFirst(key + " = .*", instead);
        assertTrue(String.valueOf(assertThrows(InvocationTargetException.class, () -> saved(file))
                        .getCause())
                .contains("BadConfigException"));
    }

    @Test
    void aFullTunnelAlwaysHasAnIpv6Address() {
        assertTrue(file("vpn", "0.0.0.0/0 ::/0", false).contains("/128\n"));
        assertFalse(file("vpn", "10.120.0.0/16", false).contains("/128"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"my_vpn.example.org", "büro", "vpn\nMTU = 1", "vpn:51820", ""})
    void aHostThatAProgramWouldMisreadIsRefused(String host) {
        assertThrows(IllegalArgumentException.class, () -> file(host, "10.120.0.0/16", false));
    }

    @ParameterizedTest
    @CsvSource({"phone-1, phone-1", "laptop-of-the-boss, laptop-of-t", "con, wg-con", "all, wg-all", "7th, wg-7th"})
    void everyProgramTakesTheNameOfTheFile(String device, String name) {
        assertEquals(name, DeviceFiles.tunnelName(new NodeName(device)));
    }

    @Test
    void aLongFileGetsNoCode() {
        assertTrue(Qr.of("x".repeat(Qr.MAX_BYTES + 1)).isEmpty());
    }
}
