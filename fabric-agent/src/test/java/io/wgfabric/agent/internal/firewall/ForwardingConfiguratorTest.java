package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.firewall.ForwardingConfigurator.Config;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ForwardingConfiguratorTest {
    private static final Config ROUTER =
            new Config(false, prefixes("10.9.0.0/24"), prefixes("192.168.7.0/24", "fd07::/64"), List.of());

    @TempDir
    Path tempDir;

    private static final class InMemoryStateStore implements ForwardingConfigurator.StateStore {
        private Set<String> sysctls = Set.of();

        @Override
        public Set<String> load() {
            return sysctls;
        }

        @Override
        public void save(Set<String> newSysctls) {
            sysctls = Set.copyOf(newSysctls);
        }
    }

    private final InMemoryStateStore store = new InMemoryStateStore();

    @Test
    void restrictsForwardingToAdvertisedRoutes() {
        List<Prefix> pools = prefixes("10.9.0.0/24");
        Config requested =
                new Config(true, pools, prefixes("192.168.7.0/24", "10.0.0.0/8"), prefixes("192.168.8.0/24"));

        assertEquals(
                new Config(true, pools, prefixes("192.168.7.0/24"), prefixes("192.168.8.0/24")),
                requested.restrictTo(prefixes("192.168.7.0/24", "172.16.0.0/12", "10.9.0.0/24")));
        assertEquals(new Config(false, pools, List.of(), prefixes("192.168.8.0/24")), requested.restrictTo(List.of()));
    }

    /** Uses real nftables, and sysctl files like those of a kernel without per-interface IPv6 forwarding. */
    @Nested
    @Tag("routes")
    class OnHost {
        @AutoClose
        private final WireGuardTestbed testbed = WireGuardTestbed.open();

        private final WireGuardTestbed.Node node = testbed.add("f");

        @BeforeEach
        void disableForwarding() throws IOException {
            for (String name : List.of("all", "default", "eth0", "wgf0")) {
                write("ipv4/conf/" + name, 0);
                write("ipv6/conf/" + name, 0);
            }
        }

        private void write(String directory, int value) throws IOException {
            Files.writeString(
                    Files.createDirectories(tempDir.resolve(directory)).resolve("forwarding"), value + "\n");
        }

        /** Applies a configuration as a restarted agent does. Returns the sysctls that are then enabled. */
        private Set<String> apply(Config config, HostInterfaces host) throws IOException {
            NftablesFirewall firewall = new NftablesFirewall(new ProcessRunner(node.prefix()));
            new ForwardingConfigurator(new HostResources("wgf0"), store, tempDir, firewall).apply(config, host);
            firewall.release();
            Set<String> enabled = new TreeSet<>();
            try (Stream<Path> files = Files.walk(tempDir)) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    if (Files.readString(file).startsWith("1")) {
                        Path relative = tempDir.relativize(file);
                        enabled.add(relative.getName(0) + "/" + relative.getName(2));
                    }
                }
            }
            return enabled;
        }

        private Set<String> apply(Config config) throws IOException {
            return apply(config, HostInterfaces.NONE);
        }

        private List<String> dropRules() {
            return node.run("nft", "list", "table", "inet", "wgfabric_forward_wgf0")
                    .lines()
                    .map(String::strip)
                    .filter(line -> line.endsWith("drop"))
                    .toList();
        }

        @Test
        void restrictsAndRevertsItsOwnForwardingAcrossRestartsAndFlushes() throws IOException {
            assertEquals(Set.of("ipv4/eth0", "ipv4/wgf0", "ipv6/all"), apply(ROUTER));
            node.run("nft", "flush", "ruleset");
            apply(ROUTER);
            assertEquals(List.of("meta nfproto ipv6 drop", "iifname \"eth0\" meta nfproto ipv4 drop"), dropRules());

            assertEquals(Set.of(), apply(Config.NONE));
            await().until(() -> node.run("nft", "list", "ruleset").isEmpty());
        }

        @Test
        void relayForwardsIpv4OnlyOnOverlayInterfaces() throws IOException {
            assertEquals(
                    Set.of("ipv4/wgf0", "ipv6/all"), apply(new Config(true, ROUTER.pools(), List.of(), List.of())));
        }

        @Test
        void keepsForwardingThatAnInterfaceAlreadyHad() throws IOException {
            write("ipv4/conf/eth0", 1);
            apply(ROUTER);
            assertEquals(List.of("meta nfproto ipv6 drop"), dropRules());
            assertEquals(Set.of("ipv4/eth0"), apply(Config.NONE));
        }

        @Test
        void revertsOnlySysctlsOfExistingInterfaces() throws IOException {
            write("other/conf/file", 1);
            store.save(Set.of("ipv4/" + tempDir.resolve("other/conf/file")));

            assertEquals(Set.of("other/file"), apply(Config.NONE));
        }

        @Test
        void yieldsToProgramThatEnablesForwardingLater() throws IOException {
            apply(ROUTER);
            write("ipv4/conf/all", 1);
            write("ipv6/conf/default", 1);

            Set<String> enabled = apply(ROUTER);
            assertEquals(List.of(), dropRules());
            assertEquals(enabled, apply(Config.NONE));
        }
    }
}
