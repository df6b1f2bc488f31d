package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.nodes.NodeResolver;
import io.wgfabric.manager.internal.flows.FlowBatch.Flow;
import io.wgfabric.manager.internal.flows.FlowBatch.Header;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A flow history without a manager. Node number N is named {@code node-N}, and has the tag {@code team-(N % 10)}. */
final class TestFlowHistory {
    private static final Prefix POOL = Prefix.parse("10.0.0.0/8");
    private static final Map<Integer, String> PARTIES = new ConcurrentHashMap<>();
    private static final AtomicLong REPORT_IDS = new AtomicLong();

    final Path directory;
    private final long maxBytes;
    Instant now = Instant.parse("2030-01-01T00:00:00Z");
    long usableBytes = Long.MAX_VALUE;
    SegmentStore store;

    TestFlowHistory(Path directory, long maxBytes) throws IOException {
        this.directory = directory;
        this.maxBytes = maxBytes;
        restart();
    }

    /** Opens the directory again without any shutdown, as after a kill. */
    void restart() throws IOException {
        store = new SegmentStore(directory, maxBytes, () -> now, () -> usableBytes);
    }

    /** Adds ten seconds in which each node connects to the next ten. */
    void addWindow(int nodes, int port) throws IOException {
        now = now.plusSeconds(10);
        store.accept(IntStream.range(0, nodes)
                .mapToObj(node -> report(
                        node,
                        IntStream.rangeClosed(1, 10)
                                .mapToObj(i -> row(node, (node + i) % nodes, port, true, 1))
                                .toArray(Row[]::new)))
                .toList());
    }

    FlowResult query(FlowQuery query) throws IOException {
        var resolved = FlowSearch.Resolved.of(query, new NodeResolver(new OfflineStateLoader().view()));
        return new FlowSearch(store, resolved, null).run(() -> store.describe(true, null));
    }

    void add(int reporter, Row... rows) throws IOException {
        store.accept(List.of(report(reporter, rows)));
    }

    FlowBatch report(int reporter, Row... rows) {
        long end = now.toEpochMilli();
        return new FlowBatch(
                new Header(
                        0,
                        0,
                        REPORT_IDS.incrementAndGet(),
                        true,
                        end,
                        end - 10_000,
                        end,
                        NodeId.of(reporter).text(),
                        "node-" + reporter),
                List.of(rows));
    }

    static Row row(int source, int destination, int port, boolean allowed, int connections) {
        return new Row(
                new Flow(party(source), party(destination), PortRange.Protocol.TCP, port, allowed, ""),
                NodeId.of(source).text(),
                connections);
    }

    /** Returns one connection to each of 100 ports. */
    static Row[] scan(int source, int destination, boolean allowed) {
        return IntStream.range(0, 100)
                .mapToObj(port -> row(source, destination, port, allowed, 1))
                .toArray(Row[]::new);
    }

    private static String party(int number) {
        return PARTIES.computeIfAbsent(
                number,
                node -> FlowBatch.format(new FlowRecord.Party(
                        POOL.at(node),
                        NodeId.of(node),
                        new NodeName("node-" + node),
                        NodeRole.PEER,
                        null,
                        List.of(),
                        List.of("team-" + node % 10),
                        false)));
    }

    List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".flows"))
                    .sorted()
                    .toList();
        }
    }

    static void damage(Path file, int offset) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[offset] ^= 1;
        Files.write(file, content);
    }
}
