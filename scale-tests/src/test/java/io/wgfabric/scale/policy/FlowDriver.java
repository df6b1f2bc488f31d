package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.netns.NamespaceTestHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Opens real TCP and UDP flows between test hosts and observes which of them carry data. Not thread-safe. */
final class FlowDriver {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** How long blocked flows keep sending after all allowed ones have delivered a message. */
    private static final Duration OBSERVATION = Duration.ofMillis(1500);

    private final Map<NamespaceTestHost, Process> endpoints = new HashMap<>();
    private final Set<List<Object>> listeners = new HashSet<>();
    private final Map<Integer, Flow> flows = new HashMap<>();
    private int lastId;

    /** A connection from an address of one host to an address of another. */
    record Flow(int id, NamespaceTestHost client, Address from, NamespaceTestHost server, Address to, PortRange port) {
        @Override
        public String toString() {
            return "%s %s -> %s %s %s".formatted(client, from, server, to, port);
        }
    }

    /** Prepares a flow. Its first packet is sent by {@link #request}. */
    Flow open(NamespaceTestHost client, Address from, NamespaceTestHost server, Address to, String port) {
        Flow flow = new Flow(++lastId, client, from, server, to, PortRange.parse(port));
        if (listeners.add(List.of(server, to, flow.port().first()))) {
            send(server, "listen " + to + " " + flow.port().first());
        }
        send(
                client,
                "open %d %s %s %s %d"
                        .formatted(
                                flow.id(),
                                flow.port().protocol().text(),
                                from,
                                to,
                                flow.port().first()));
        flows.put(flow.id(), flow);
        return flow;
    }

    /** Sends from all clients, and asserts that exactly the expected flows reach their servers. */
    void request(Collection<Flow> expected) {
        assertDelivers("request", 1, expected);
    }

    /** Sends from all servers, and asserts that exactly the expected flows reach their clients. */
    void push(Collection<Flow> expected) {
        assertDelivers("push", -1, expected);
    }

    void closeFlows() {
        endpoints.keySet().forEach(host -> send(host, "reset"));
        flows.clear();
    }

    private void assertDelivers(String command, int sign, Collection<Flow> expected) {
        // Discard earlier messages. This also waits until all servers are listening.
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
        endpoints.keySet().forEach(host -> send(host, "report"));
        List<Flow> received = new ArrayList<>();
        endpoints.forEach((host, process) -> {
            try {
                String line = process.inputReader(StandardCharsets.US_ASCII).readLine();
                Stream.of(Objects.requireNonNull(line, "the flow endpoint on " + host + " has exited")
                                .split(" ", -1))
                        .filter(word -> !word.isEmpty())
                        .flatMap(word -> Stream.ofNullable(flows.get(sign * Integer.parseInt(word))))
                        .forEach(received::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        return received;
    }

    private void send(NamespaceTestHost host, String command) {
        Process process = endpoints.computeIfAbsent(
                host, key -> key.spawnPiped(JavaCommandLineBuilder.forMainClass(FlowEndpointMain.class)));
        try {
            process.outputWriter(StandardCharsets.US_ASCII)
                    .append(command)
                    .append('\n')
                    .flush();
        } catch (IOException e) {
            throw new UncheckedIOException("the flow endpoint on " + host + " has exited", e);
        }
    }
}
