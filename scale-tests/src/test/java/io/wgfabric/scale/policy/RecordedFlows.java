package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.policy.FlowDriver.Flow;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Compares the flow logs, from the moment of its creation, with the connections that a test makes. */
public final class RecordedFlows {
    private final ClusterDriver cluster;
    private final Instant since = Instant.now();
    private final Set<Report> required = new HashSet<>();
    private final Set<Connection> possible = new HashSet<>();
    private final Map<List<Address>, String> serversOfDeniedReplies = new HashMap<>();
    private final Map<Report, Report> laterDenials = new HashMap<>();

    private record Connection(Address from, Address to, PortRange port, boolean allowed) {}

    private record Report(Connection connection, String reporter) {}

    public RecordedFlows(ClusterDriver cluster) {
        this.cluster = cluster;
    }

    /** Expects the given nodes to report a flow from the given address with this verdict. Others may do so too. */
    public void expect(Address from, Flow flow, boolean allowed, List<NamespaceTestHost> reporters) {
        var connection = new Connection(from, flow.to(), flow.port(), allowed);
        possible.add(connection);
        if (!allowed) {
            String server = flow.server().name();
            serversOfDeniedReplies.put(List.of(flow.to(), from), server);
        }
        reporters.forEach(host -> required.add(new Report(connection, host.name())));
    }

    /** Accepts that the sender reports a denied flow as allowed, provided that the receiver reports its denial. */
    public void acceptLaterDenial(Address from, Flow flow, NamespaceTestHost sender, NamespaceTestHost receiver) {
        laterDenials.put(
                new Report(new Connection(from, flow.to(), flow.port(), true), sender.name()),
                new Report(new Connection(from, flow.to(), flow.port(), false), receiver.name()));
    }

    /** Waits for the expected reports, and asserts that there are no others. Ignores those of compromised nodes. */
    public void assertMatches(Set<String> compromised) {
        required.removeIf(report -> compromised.contains(report.reporter()));
        assertFalse(required.isEmpty());
        Set<Report> reports = new HashSet<>();
        Await.poll(Duration.ofSeconds(60), () -> {
            FlowResult result = query("");
            assertFalse(result.truncated());
            for (FlowRecord found : result.records()) {
                var connection = new Connection(
                        found.source().address(), found.destination().address(), found.port(), found.allowed());
                found.reporters()
                        .forEach(node ->
                                reports.add(new Report(connection, node.name().text())));
            }
            laterDenials.forEach((sent, denied) -> {
                if (reports.remove(sent)) {
                    required.add(denied);
                }
            });
            return reports.containsAll(required);
        });
        reports.removeIf(report -> isDeniedReply(report, compromised));
        String mismatches = Stream.concat(
                        required.stream()
                                .filter(report -> !reports.contains(report))
                                .map(report -> "\nnot recorded: " + report),
                        reports.stream()
                                .filter(report -> !possible.contains(report.connection())
                                        && !compromised.contains(report.reporter()))
                                .map(report -> "\nwrongly recorded: " + report))
                .sorted()
                .collect(Collectors.joining());
        assertTrue(mismatches.isEmpty(), mismatches);
    }

    /** A compromised server keeps replying. If that takes a new route, the next node takes it for the client. */
    private boolean isDeniedReply(Report report, Set<String> compromised) {
        Connection seen = report.connection();
        String server = serversOfDeniedReplies.get(List.of(seen.from(), seen.to()));
        boolean isClientPort = possible.stream().noneMatch(made -> made.port().equals(seen.port()));
        return !seen.allowed() && isClientPort && server != null && compromised.contains(server);
    }

    /** @param filters further query parameters, each with a leading ampersand */
    public FlowResult query(String filters) {
        String path = "/v1/flows?limit=" + FlowQuery.MAX_LIMIT + "&since=" + since + filters;
        return Json.readTolerant(Json.write(cluster.restClient().sendWithRetry("GET", path, null)), FlowResult.class);
    }
}
