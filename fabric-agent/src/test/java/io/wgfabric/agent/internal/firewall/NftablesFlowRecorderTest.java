package io.wgfabric.agent.internal.firewall;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.backend.WireGuardTestbed;
import io.wgfabric.agent.internal.backend.WireGuardTestbed.Node;
import io.wgfabric.agent.internal.flows.FlowRecorder.Flow;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.PortRange.Protocol;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.protocol.internal.access.ClusterServices;
import io.wgfabric.protocol.internal.access.FilterRule;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the recording of flows with real nftables and real tunnels. */
@Tag("monitoring")
class NftablesFlowRecorderTest {
    @AutoClose
    private final WireGuardTestbed testbed = WireGuardTestbed.open();

    private final Node client = testbed.add("a");
    private final Node server = testbed.add("b");

    @AutoClose("release")
    private NftablesFirewall firewall = new NftablesFirewall(new ProcessRunner(server.prefix()));

    private PacketFilter filter = new PacketFilter(firewall, server.interfaceName);

    @BeforeEach
    void connect() {
        testbed.converge();
        client.awaitPing(server.v4);
        allow("tcp/80");
    }

    private void allow(String ports) {
        var rule = new FilterRule(
                List.of(client.v4.toPrefix(), client.v6.toPrefix()), null, List.of(PortRange.parse(ports)));
        PacketFilter.Config base = PacketFilterTest.config(List.of(server.v4, server.v6), List.of(), List.of(rule));
        var unrecorded = new FilterRule(base.pools(), base.pools(), ClusterServices.PORTS);
        assertEquals(
                "",
                filter.apply(
                        new PacketFilter.Config(
                                base.addresses(),
                                List.of(),
                                List.of(),
                                new ForwardingConfigurator.Config(false, base.pools(), List.of(), client.subnets),
                                base.policy(),
                                List.of(unrecorded)),
                        HostInterfaces.NONE));
    }

    private void restartAgent(String... wrapper) {
        firewall.release();
        firewall = new NftablesFirewall(new ProcessRunner(
                Stream.concat(server.prefix().stream(), Stream.of(wrapper)).toList()));
        filter = new PacketFilter(firewall, server.interfaceName);
        allow("tcp/80");
    }

    /** Runs a script with the server's address in {@code $0}, and waits until its packets have arrived. */
    private void send(String script) {
        client.run("bash", "-c", script + "; </dev/tcp/$0/7; true", server.v4.toString());
    }

    @Test
    void countsEachConnectionOnceAcrossWindowsRuleChangesAndRestarts() {
        var traffic = CompletableFuture.runAsync(() -> send("for i in {1..1000}; do </dev/tcp/$0/80; done 2>&-"));
        Window all = Window.EMPTY;
        for (int port = 81; !traffic.isDone(); port++) {
            all = all.plus(filter.flows().endWindow().get());
            allow("tcp/80-" + port);
        }
        send("</dev/tcp/$0/80");
        restartAgent();
        all = all.plus(filter.flows().endWindow().get());
        assertEquals(1001, all.flows().stream().mapToLong(Flow::connections).sum());
        assertEquals(0, all.lost());
    }

    @Test
    void recordsFlowsAsThePolicySeesThem() {
        await("an idle node")
                .until(() -> filter.flows().endWindow().get().isEmpty()
                        && !filter.flows().hasFlows());
        server.run(
                "nft",
                "table ip nat { chain pre { type nat hook prerouting priority dstnat; tcp dport 80 redirect to 8080; }; }");
        send("</dev/tcp/$0/80; { echo; echo; echo; } >/dev/udp/$0/53; ping -c 2 -i 0.01 " + server.v6);
        await().until(filter.flows()::hasFlows);
        assertEquals(
                Set.of(
                        new Flow(client.v4, server.v4, Protocol.TCP, 80, true, 1),
                        new Flow(client.v4, server.v4, Protocol.UDP, 53, false, 1),
                        new Flow(client.v6, server.v6, Protocol.ICMP, 0, true, 1)),
                Set.copyOf(filter.flows().endWindow().get().flows()));
        assertEquals(1, filter.drops().recentlyDenied().size(), "a new window should not clear the node's status");

        server.run("nft", "flush", "ruleset");
        assertEquals(Window.LOST, filter.flows().endWindow().get());
    }

    @Test
    void reusesSmallBuffersWithoutCarryingOverFlowsOrShares() {
        // Together, the windows of each buffer have more flows than one source's share.
        for (int first = 1_000; first < 2_400; first += 100) {
            send("for p in {%d..%d}; do echo >/dev/udp/$0/$p; done".formatted(first, first + 99));
            assertEquals(
                    IntStream.range(first, first + 100).boxed().toList(),
                    filter.flows().endWindow().get().flows().stream()
                            .map(Flow::port)
                            .sorted()
                            .toList());
        }
        assertEquals(List.of("lost_0", "lost_1"), buffers());

        send("for p in {100..200}; do echo >/dev/udp/$0/$p; done");
        assertEquals(101, filter.flows().endWindow().get().flows().size());
        assertEquals(Window.EMPTY, filter.flows().endWindow().get());
        assertEquals(List.of("lost_1", "lost_2"), buffers());
    }

    private List<String> buffers() {
        return firewall.list("counters").counters().keySet().stream()
                .filter(word -> word.startsWith("lost_"))
                .sorted()
                .toList();
    }

    @Test
    void readsFlowsWithoutTheInteractiveModeOfNft() {
        restartAgent("bash", "-c", "[[ $* != *' -i'* ]] && exec \"$@\"", "-");
        send("</dev/tcp/$0/80");
        assertEquals(
                List.of(new Flow(client.v4, server.v4, Protocol.TCP, 80, true, 1)),
                filter.flows().endWindow().get().flows());
    }

    @Test
    void keepsRecordingIfOneTransactionCannotCreateTwoBuffers() {
        restartAgent("bash", "-c", """
                [[ $2 == -f ]] || exec "$@"
                rules=$(cat)
                [[ $rules != *'  chain flows_denied_0 '*'  chain flows_denied_1 '* ]] && exec "$@" <<<"$rules"
                """, "-");
        assertEquals(Window.EMPTY, filter.flows().endWindow().get());
        server.run("nft", "flush", "ruleset");
        assertEquals(Window.LOST, filter.flows().endWindow().get());
        send("</dev/tcp/$0/80");
        assertEquals(1, filter.flows().endWindow().get().flows().size());
    }

    @Test
    void keepsFilteringIfTheKernelCannotRecord() {
        restartAgent("bash", "-c", "exec \"$@\" < <(sed -u s/nftrace/unsupported/)", "-");
        assertEquals(Window.LOST, filter.flows().endWindow().get());
        send("echo >/dev/udp/$0/53");
        assertEquals(1, filter.drops().recentlyDenied().size());
    }

    @Test
    void resumesRecordingAfterNftHasFailed(@TempDir Path directory) throws IOException {
        // Too much output causes the same exception as a timeout.
        Path fault = Files.createFile(directory.resolve("fault"));
        restartAgent("bash", "-c", """
                [[ $2 == -f && -e $0 ]] || exec "$@"
                rules=$(cat)
                [[ $rules == *nftrace* ]] && exec head -c 17M /dev/zero
                exec "$@" <<<"$rules"
                """, fault.toString());
        Files.delete(fault);
        for (int window = 0; window < 4; window++) {
            assertEquals(1, filter.flows().endWindow().get().lost());
        }
        send("</dev/tcp/$0/80");
        Supplier<Window> readLate = filter.flows().endWindow();
        assertEquals(Window.EMPTY, filter.flows().endWindow().get());
        assertEquals(
                List.of(new Flow(client.v4, server.v4, Protocol.TCP, 80, true, 1)),
                readLate.get().flows());
        for (int window = 0; window < 3; window++) {
            assertEquals(Window.EMPTY, filter.flows().endWindow().get());
        }
        assertEquals(2, buffers().size());
    }

    @Test
    void forgedSourcesLeaveRoomForOtherSubnets() {
        client.subnets = Stream.of("172.20.0.0/16", "172.20.0.0/24", "fd77::/64")
                .map(Prefix::parse)
                .toList();
        allow("tcp/80");
        testbed.converge();
        client.run("nft", """
                table ip forge { chain out { type filter hook postrouting priority 0;
                    udp dport 1000-3999 ip saddr set numgen inc mod 4 map {
                        0 : 172.20.1.1, 1 : 172.20.1.2, 2 : 172.20.1.3, 3 : 172.20.1.4 };
                    udp dport 999 ip saddr set 172.20.0.1; }; }
                """);
        // The connections to port 7 keep the tunnel's queue from overflowing.
        send("for p in {1000..3999} 999; do echo >/dev/udp/$0/$p; ((p % 100)) || </dev/tcp/$0/7; done");
        Window window = filter.flows().endWindow().get();
        assertFalse(window.overflows().isEmpty());
        assertTrue(
                window.flows().contains(new Flow(Address.parse("172.20.0.1"), server.v4, Protocol.UDP, 999, false, 1)));
    }
}
