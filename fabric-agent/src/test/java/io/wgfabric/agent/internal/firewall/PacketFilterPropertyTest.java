package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares nftables verdicts on real connections with a reference evaluation of random rules. Denials must take effect
 * immediately. Allows may lag, because the copy of the previous table applies until it is replaced.
 */
@Tag("policy")
class PacketFilterPropertyTest {
    /** The number of random rule sets. {@code -Dfilters=1000} takes about three minutes. */
    private static final int FILTERS = Integer.getInteger("filters", 30);

    private static final long SEED = Long.getLong("filters.seed", 30);
    private static final int[] PORTS = {22, 80, 443, 5432, 7443, 8080};

    private static final int ATTEMPTS = 20;
    private static final Prefix SUBNET = Prefix.parse("10.3.1.0/24");
    private static final List<Address> SOURCES = addresses("10.99.0.2", "10.98.1.1", "10.98.1.2", "10.98.2.1");
    private static final String[] RULE_SOURCES = {
        "10.99.0.2/32", "10.98.0.0/16", "10.98.1.0/24", "10.98.1.2/32", "10.98.2.0/30", "0.0.0.0/0"
    };
    private static final String[] RULE_PORTS = {
        "tcp/22", "tcp/80-443", "tcp/5000-9000", "tcp/443", "tcp", "udp", "icmp", "udp/80"
    };

    private static FilterRule randomRule(Random random) {
        List<Prefix> from = new ArrayList<>();
        List<PortRange> ports = new ArrayList<>();
        for (int i = random.nextInt(2); i >= 0; i--) {
            from.add(Prefix.parse(RULE_SOURCES[random.nextInt(RULE_SOURCES.length)]));
            ports.add(PortRange.parse(RULE_PORTS[random.nextInt(RULE_PORTS.length)]));
        }
        return new FilterRule(
                from, random.nextBoolean() ? null : List.of(SUBNET), random.nextInt(6) == 0 ? null : ports);
    }

    private static boolean isAllowed(List<FilterRule> rules, Address from, Address to, int port) {
        PortRange target = PortRange.parse("tcp/" + port);
        return rules.stream()
                .anyMatch(rule -> (rule.to() != null) == SUBNET.contains(to)
                        && rule.from().stream().anyMatch(prefix -> prefix.contains(from))
                        && (rule.ports() == null || target.isCoveredBy(rule.ports())));
    }

    @Test
    void nftablesMatchesReferenceEvaluator() throws IOException {
        assertTrue(NftablesFirewall.isInstalled(), "'nft' is not installed");
        Random random = new Random(SEED);
        try (WireGuardTestbed testbed = WireGuardTestbed.open()) {
            WireGuardTestbed.Node server = testbed.add("s");
            WireGuardTestbed.Node client = testbed.add("c");
            Address subnetHost = SUBNET.at(9);
            server.run("ip", "addr", "add", subnetHost.toString(), "dev", "lo");
            server.run("ip", "route", "add", "10.98.0.0/16", "dev", "eth0");
            client.run("ip", "route", "add", SUBNET.toString(), "dev", "eth0");
            for (Address source : SOURCES.subList(1, SOURCES.size())) {
                client.run("ip", "addr", "add", source + "/32", "dev", "eth0");
            }
            // Warm up the ARP caches; the kernel drops packets if too many wait for address resolution.
            for (Address source : SOURCES) {
                client.run("ping", "-q", "-c", "1", "-I", source.toString(), server.underlay.toString());
            }
            NftablesFirewall firewall = new NftablesFirewall(new ProcessRunner(server.prefix()));
            PacketFilter filter = new PacketFilter(firewall, "eth0");
            Process prober = ConnectionProber.start(client);
            try (BufferedReader responses = prober.inputReader(StandardCharsets.US_ASCII);
                    Writer requests = prober.outputWriter(StandardCharsets.US_ASCII)) {
                for (int round = 0; round < FILTERS; round++) {
                    List<FilterRule> rules = new ArrayList<>();
                    for (int i = random.nextInt(6); i >= 0; i--) {
                        rules.add(randomRule(random));
                    }
                    List<Address> own = List.of(server.underlay);
                    var config = PacketFilterTest.config(own, List.of(SUBNET), rules);
                    assertEquals("", filter.apply(config, HostInterfaces.NONE));
                    StringBuilder request = new StringBuilder();
                    StringBuilder expected = new StringBuilder();
                    for (Address from : SOURCES) {
                        for (Address to : List.of(server.underlay, subnetHost)) {
                            for (int port : PORTS) {
                                request.append(from + " " + to + " " + port + " ");
                                expected.append(isAllowed(rules, from, to, port) ? '1' : '0');
                            }
                        }
                    }
                    Supplier<String> context = () -> "-Dfilters.seed=" + SEED + ": " + rules;
                    String response = "";
                    for (int attempt = 0; attempt < ATTEMPTS && !response.contentEquals(expected); attempt++) {
                        requests.write(request + "\n");
                        requests.flush();
                        response = responses.readLine();
                        for (int i = 0; i < expected.length(); i++) {
                            assertFalse(response.charAt(i) == '1' && expected.charAt(i) == '0', context);
                        }
                    }
                    assertEquals(expected.toString(), response, context);
                }
            } finally {
                prober.destroyForcibly();
                firewall.release();
            }
        }
    }

    /**
     * A subprocess that attempts TCP connections from another node. Each input line has source, target and port
     * triples; each output line has one digit per triple.
     */
    static final class ConnectionProber {
        private static final long TIMEOUT_MILLIS = 120;

        private ConnectionProber() {}

        static Process start(WireGuardTestbed.Node node) throws IOException {
            List<String> command = new ArrayList<>(node.prefix());
            command.addAll(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                    ConnectionProber.class.getName()));
            return new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        }

        @SuppressWarnings("SystemOut") // runs as a separate process
        public static void main(String[] args) throws IOException {
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                System.out.println(connect(line.strip().split(" ", -1)));
            }
        }

        private static String connect(String[] tokens) throws IOException {
            BitSet refused = new BitSet();
            try (Selector selector = Selector.open()) {
                for (int i = 0; i < tokens.length / 3; i++) {
                    SocketChannel channel = SocketChannel.open();
                    channel.configureBlocking(false);
                    channel.bind(new InetSocketAddress(InetAddress.getByName(tokens[3 * i]), 0));
                    channel.connect(new InetSocketAddress(
                            InetAddress.getByName(tokens[3 * i + 1]), Integer.parseInt(tokens[3 * i + 2])));
                    channel.register(selector, SelectionKey.OP_CONNECT, i);
                }
                long deadline = System.currentTimeMillis() + TIMEOUT_MILLIS;
                for (long remaining = TIMEOUT_MILLIS;
                        remaining > 0;
                        remaining = deadline - System.currentTimeMillis()) {
                    selector.select(remaining);
                    for (SelectionKey key : selector.selectedKeys()) {
                        refused.set((Integer) key.attachment(), isRefused((SocketChannel) key.channel()));
                        key.cancel();
                    }
                    selector.selectedKeys().clear();
                }
                for (SelectionKey key : selector.keys()) {
                    key.channel().close();
                }
            }
            StringBuilder response = new StringBuilder();
            for (int i = 0; i < tokens.length / 3; i++) {
                response.append(refused.get(i) ? '1' : '0');
            }
            return response.toString();
        }

        /** Returns whether the target port refused the connection. A refusal shows that the filter let it through. */
        private static boolean isRefused(SocketChannel channel) throws IOException {
            try (channel) {
                return channel.finishConnect();
            } catch (ConnectException e) {
                return true;
            }
        }
    }
}
