package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.scale.probe.ProbeClient;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Opens real TCP and UDP flows between test hosts and observes which of them carry data. Not thread-safe. */
public final class FlowDriver {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** How long blocked flows keep sending after all allowed ones have delivered a message. */
    private static final Duration OBSERVATION = Duration.ofMillis(1500);

    private final Map<NamespaceTestHost, ProbeClient> endpoints = new HashMap<>();
    private final Map<Integer, Flow> flows = new HashMap<>();
    private int lastId;

    /** A connection from an address of one host to an address of another. */
    public record Flow(
            int id, NamespaceTestHost client, Address from, NamespaceTestHost server, Address to, PortRange port) {
        @Override
        public String toString() {
            return "%s %s -> %s %s %s".formatted(client, from, server, to, port);
        }
    }

    /** Prepares a flow. Its first packet is sent by {@link #request}. */
    public Flow open(NamespaceTestHost client, Address from, NamespaceTestHost server, Address to, String port) {
        return open(client, from, server, to, port, Integer.BYTES);
    }

    /** Prepares a TCP flow and a UDP flow in each address family. */
    public List<Flow> open(DualStackHost client, DualStackHost server, int port) {
        List<Flow> opened = new ArrayList<>();
        for (String ports : List.of("tcp/" + port, "udp/" + port)) {
            opened.add(open(client.host(), client.v4(), server.host(), server.v4(), ports));
            opened.add(open(client.host(), client.v6(), server.host(), server.v6(), ports));
        }
        return opened;
    }

    /** Prepares a flow whose UDP datagrams have the given size. */
    public Flow open(
            NamespaceTestHost client,
            Address from,
            NamespaceTestHost server,
            Address to,
            String port,
            int datagramBytes) {
        Flow flow = new Flow(++lastId, client, from, server, to, PortRange.parse(port));
        send(server, "listen", to, flow.port().first());
        send(
                client,
                "open",
                flow.id(),
                flow.port().protocol().text(),
                from,
                to,
                flow.port().first(),
                datagramBytes);
        flows.put(flow.id(), flow);
        return flow;
    }

    /** Sends from all clients, and asserts that exactly the expected flows reach their servers. */
    public void request(Collection<Flow> expected) {
        assertDelivers("request", 1, expected);
    }

    /** Sends from all servers, and asserts that exactly the expected flows reach their clients. */
    public void push(Collection<Flow> expected) {
        assertDelivers("push", -1, expected);
    }

    public void closeFlows() {
        endpoints.keySet().forEach(host -> send(host, "reset"));
        flows.clear();
    }

    /** Closes the listeners as well as the flows, as is necessary before a host's probes are killed. */
    public void closeAll() {
        endpoints.values().forEach(ProbeClient::close);
        endpoints.clear();
        flows.clear();
    }

    private void assertDelivers(String command, int sign, Collection<Flow> expected) {
        // Discard earlier messages.
        var unused = receive(sign);
        Set<Flow> missing = new LinkedHashSet<>(expected);
        Set<Flow> delivered = new LinkedHashSet<>();
        Set<Flow> allowed = Set.copyOf(expected);
        BooleanSupplier exchange = () -> {
            endpoints.keySet().forEach(host -> send(host, command));
            delivered.addAll(receive(sign));
            missing.removeAll(delivered);
            return missing.isEmpty();
        };
        Await.poll(TIMEOUT, exchange);
        Await.poll(OBSERVATION, () -> !exchange.getAsBoolean() || !allowed.containsAll(delivered));
        delivered.removeAll(allowed);
        String mismatches = Stream.concat(
                        delivered.stream().map(flow -> "\nwrongly allowed: " + flow),
                        missing.stream().map(flow -> "\nwrongly denied: " + flow))
                .collect(Collectors.joining());
        assertTrue(mismatches.isEmpty(), command + mismatches);
    }

    private List<Flow> receive(int sign) {
        return endpoints.values().stream()
                .flatMap(probe -> Stream.of(probe.call("report").split(" ", -1)))
                .filter(word -> !word.isEmpty())
                .flatMap(word -> Stream.ofNullable(flows.get(sign * Integer.parseInt(word))))
                .toList();
    }

    private void send(NamespaceTestHost host, Object... command) {
        endpoints
                .computeIfAbsent(host, key -> new ProbeClient(key, FlowProbe.class))
                .call(command);
    }
}
