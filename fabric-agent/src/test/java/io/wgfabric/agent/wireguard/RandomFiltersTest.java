package io.wgfabric.agent.wireguard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.access.FilterRule;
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
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Compares what nft lets in by random rules with what a look at each rule says, by real connections. What the rules
 * close is closed at once; what they open may take a moment, since a copy of the last ones counts until it is replaced.
 */
@Tag("host")
class RandomFiltersTest {
    /** {@code -Dfilters=1000} takes three minutes. */
    private static final int FILTERS = Integer.getInteger("filters", 30);

    private static final long SEED = Long.getLong("filters.seed", 30);
    private static final int[] PORTS = {22, 80, 443, 5432, 7443, 8080};
    private static final int SERVICE = 7443;
    private static final int ATTEMPTS = 20;
    private static final Prefix BEHIND = Prefix.parse("10.3.1.0/24");
    private static final List<Address> SOURCES = List.of(
            Address.parse("10.99.0.2"),
            Address.parse("10.98.1.1"),
            Address.parse("10.98.1.2"),
            Address.parse("10.98.2.1"));
    private static final String[] FROM = {
        "10.99.0.2/32", "10.98.0.0/16", "10.98.1.0/24", "10.98.1.2/32", "10.98.2.0/30", "0.0.0.0/0"
    };
    private static final String[] OPEN = {
        "tcp/22", "tcp/80-443", "tcp/5000-9000", "tcp/443", "tcp", "udp", "icmp", "udp/80"
    };

    private static FilterRule rule(Random random) {
        List<Prefix> from = new ArrayList<>();
        List<PortRange> ports = new ArrayList<>();
        for (int i = random.nextInt(2); i >= 0; i--) {
            from.add(Prefix.parse(FROM[random.nextInt(FROM.length)]));
            ports.add(PortRange.parse(OPEN[random.nextInt(OPEN.length)]));
        }
        return new FilterRule(
                from, random.nextBoolean() ? null : List.of(BEHIND), random.nextInt(6) == 0 ? null : ports);
    }

    private static boolean isOpen(List<FilterRule> rules, Address from, Address to, int port) {
        PortRange wanted = PortRange.parse("tcp/" + port);
        return (port == SERVICE && !BEHIND.contains(to))
                || rules.stream()
                        .anyMatch(rule -> (rule.to() != null) == BEHIND.contains(to)
                                && rule.from().stream().anyMatch(prefix -> prefix.contains(from))
                                && (rule.ports() == null || wanted.isCoveredBy(rule.ports())));
    }

    @Test
    void connectionsPassAsTheRulesSay() throws IOException {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        Random random = new Random(SEED);
        try (Lab lab = Lab.open()) {
            Lab.Node server = lab.add("s");
            Lab.Node client = lab.add("c");
            Address behind = BEHIND.at(9);
            server.run("ip", "addr", "add", behind.toString(), "dev", "lo");
            server.run("ip", "route", "add", "10.98.0.0/16", "dev", "eth0");
            client.run("ip", "route", "add", BEHIND.toString(), "dev", "eth0");
            for (Address source : SOURCES.subList(1, SOURCES.size())) {
                client.run("ip", "addr", "add", source + "/32", "dev", "eth0");
            }
            // Both ends learn each other's hardware addresses; a host drops some of many packets that wait for one.
            for (Address source : SOURCES) {
                client.run("ping", "-q", "-c", "1", "-I", source.toString(), server.underlay.toString());
            }
            Firewall firewall = new Firewall(new Commands(server.prefix()));
            PacketFilter filter = new PacketFilter(firewall, "eth0", Set.of("eth0"));
            Process caller = Caller.start(client);
            try (BufferedReader answers = caller.inputReader(StandardCharsets.US_ASCII);
                    Writer questions = caller.outputWriter(StandardCharsets.US_ASCII)) {
                for (int round = 0; round < FILTERS; round++) {
                    List<FilterRule> rules = new ArrayList<>();
                    for (int i = random.nextInt(6); i >= 0; i--) {
                        rules.add(rule(random));
                    }
                    assertEquals(
                            "",
                            filter.keep(new PacketFilter.Scope(
                                    rules,
                                    List.of(server.underlay),
                                    List.of(BEHIND),
                                    List.of(),
                                    Set.of(SERVICE),
                                    Set.of(51_819),
                                    List.of(),
                                    null)));
                    StringBuilder question = new StringBuilder();
                    StringBuilder expected = new StringBuilder();
                    for (Address from : SOURCES) {
                        for (Address to : List.of(server.underlay, behind)) {
                            for (int port : PORTS) {
                                question.append(from + " " + to + " " + port + " ");
                                expected.append(isOpen(rules, from, to, port) ? '1' : '0');
                            }
                        }
                    }
                    Supplier<String> which = () -> "-Dfilters.seed=" + SEED + ": " + rules;
                    String answer = "";
                    for (int attempt = 0; attempt < ATTEMPTS && !answer.contentEquals(expected); attempt++) {
                        questions.write(question + "\n");
                        questions.flush();
                        answer = answers.readLine();
                        for (int i = 0; i < expected.length(); i++) {
                            assertFalse(answer.charAt(i) == '1' && expected.charAt(i) == '0', which);
                        }
                    }
                    assertEquals(expected.toString(), answer, which);
                }
            } finally {
                caller.destroyForcibly();
                firewall.release();
            }
        }
    }

    /** Connects from another machine: each line it reads has sources, targets and ports, and gets a digit for each. */
    static final class Caller {
        private static final long LIMIT_MILLIS = 120;

        private Caller() {}

        static Process start(Lab.Node node) throws IOException {
            List<String> command = new ArrayList<>(node.prefix());
            command.addAll(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-cp",
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                    Caller.class.getName()));
            return new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
        }

        @SuppressWarnings("SystemOut") // a program of its own
        public static void main(String[] arguments) throws IOException {
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                System.out.println(connect(line.strip().split(" ", -1)));
            }
        }

        private static String connect(String[] words) throws IOException {
            BitSet refused = new BitSet();
            try (Selector selector = Selector.open()) {
                for (int i = 0; i < words.length / 3; i++) {
                    SocketChannel channel = SocketChannel.open();
                    channel.configureBlocking(false);
                    channel.bind(new InetSocketAddress(InetAddress.getByName(words[3 * i]), 0));
                    channel.connect(new InetSocketAddress(
                            InetAddress.getByName(words[3 * i + 1]), Integer.parseInt(words[3 * i + 2])));
                    channel.register(selector, SelectionKey.OP_CONNECT, i);
                }
                long end = System.currentTimeMillis() + LIMIT_MILLIS;
                for (long left = LIMIT_MILLIS; left > 0; left = end - System.currentTimeMillis()) {
                    selector.select(left);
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
            StringBuilder answer = new StringBuilder();
            for (int i = 0; i < words.length / 3; i++) {
                answer.append(refused.get(i) ? '1' : '0');
            }
            return answer.toString();
        }

        /**
         * Nobody listens: a packet that comes in is refused by the machine, and one that is dropped is not answered.
         */
        private static boolean isRefused(SocketChannel channel) throws IOException {
            try (channel) {
                return channel.finishConnect();
            } catch (ConnectException e) {
                return true;
            }
        }
    }
}
