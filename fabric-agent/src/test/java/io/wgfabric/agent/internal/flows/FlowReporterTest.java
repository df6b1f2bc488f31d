package io.wgfabric.agent.internal.flows;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.flows.FlowRecorder.Flow;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.wire.FlowReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FlowReporterTest {
    private static final Address CLIENT = Address.parse("10.0.0.1");
    private static final Address SCANNER = Address.parse("10.0.0.2");

    private final AtomicLong nanos = new AtomicLong();
    private final List<FlowReport> attempts = new CopyOnWriteArrayList<>();
    private final List<FlowReport> delivered = new CopyOnWriteArrayList<>();
    private final List<Flow> recorded = new ArrayList<>();
    private final NodeDataDirectory files;
    private volatile int status = 204;
    private volatile CompletableFuture<Boolean> readable = CompletableFuture.completedFuture(true);

    FlowReporterTest(@TempDir Path directory) {
        files = new LocalNodeStore(directory).files();
    }

    private static Netmap netmap(long revision, @Nullable List<AccessRule> rules) {
        return new Netmap(
                ClusterId.of(1),
                1,
                new Revision(revision),
                1420,
                List.of(Prefix.parse("10.0.0.0/24")),
                List.of(),
                1,
                null,
                null,
                null,
                rules,
                null,
                null,
                null,
                null,
                true);
    }

    private FlowReporter start() {
        var recorder = new FlowRecorder() {
            @Override
            public boolean hasFlows() {
                return !recorded.isEmpty();
            }

            @Override
            public Supplier<Window> endWindow() {
                assertTrue(hasFlows(), "an idle recorder was read");
                var window = new Window(List.copyOf(recorded), Map.of(), 0, null);
                recorded.clear();
                return () -> {
                    readable.join();
                    return window;
                };
            }
        };
        var reporter = new FlowReporter(recorder, files, this::receive, nanos::get);
        reporter.setNetmap(netmap(1, null));
        return reporter;
    }

    private void receive(FlowReport report) {
        attempts.add(report);
        if (status != 204) {
            throw new ControlPlaneException(status, "test", "rejected");
        }
        delivered.add(report);
    }

    private void connect(Address source, int port) {
        recorded.add(new Flow(source, Address.parse("10.0.0.3"), PortRange.Protocol.TCP, port, true, 1));
    }

    private void passWindow(FlowReporter reporter) {
        nanos.addAndGet(Duration.ofSeconds(10).toNanos());
        reporter.poll();
        reporter.awaitDelivery();
    }

    private List<FlowReport.Entry> entries() {
        return delivered.stream().flatMap(report -> report.entries().stream()).toList();
    }

    private long dropped() {
        return delivered.stream().mapToLong(FlowReport::dropped).sum();
    }

    @Test
    void retryRepeatsTheIdAndUpdatesTheAges() {
        FlowReporter reporter = start();
        passWindow(reporter);
        assertEquals(List.of(), attempts);
        connect(CLIENT, 80);
        status = 429;
        passWindow(reporter);
        status = 204;
        passWindow(reporter);
        FlowReport first = attempts.get(0);
        assertEquals(
                List.of(new FlowReport(first.id(), 20_000, 10_000, first.netmap(), first.entries(), List.of(), 0)),
                delivered);
    }

    @Test
    void newPolicyEndsTheWindow() {
        FlowReporter reporter = start();
        connect(CLIENT, 80);
        reporter.setNetmap(netmap(2, null));
        reporter.setNetmap(netmap(3, List.of()));
        reporter.awaitDelivery();
        assertEquals(new Revision(2), delivered.get(0).netmap().revision());
    }

    @Test
    @Tag("slow")
    void scanDuringAnOutageDisplacesOnlyItself() {
        FlowReporter reporter = start();
        status = 503;
        for (int window = 0; window < 100; window++) {
            IntStream.range(0, 500).forEach(port -> connect(SCANNER, port));
            connect(CLIENT, 80);
            passWindow(reporter);
        }
        status = 204;
        passWindow(reporter);
        passWindow(reporter);
        List<Address> sources = delivered.stream()
                .flatMap(report -> report.entries().stream())
                .map(entry -> entry.source().address())
                .toList();
        assertEquals(100, Collections.frequency(sources, CLIENT));
        assertTrue(sources.size() <= FlowReportQueue.MAX_ENTRIES);
        long counted = delivered.stream()
                .flatMap(report -> report.overflows().stream())
                .filter(overflow -> overflow.source().address().equals(SCANNER))
                .mapToLong(FlowReport.Overflow::connections)
                .sum();
        assertEquals(100 * 501, sources.size() + counted);
        assertEquals(0, dropped());
    }

    @Test
    void reportsALossOnlyAfterAnUncleanStop() {
        start().close();
        passWindow(start());
        assertEquals(0, dropped());
        passWindow(start());
        assertEquals(1, dropped());
    }

    @Test
    void forgedSourcesAndDeniedScansDisplaceNoAllowedFlowOfANode() {
        FlowReporter reporter = start();
        status = 503;
        Stream.iterate(Address.parse("172.20.0.0"), Address::next).limit(9_000).forEach(forged -> connect(forged, 80));
        IntStream.range(0, 10_000)
                .forEach(port -> recorded.add(new Flow(CLIENT, SCANNER, PortRange.Protocol.TCP, port, false, 1)));
        connect(CLIENT, 443);
        connect(CLIENT, 444);
        passWindow(reporter);
        status = 204;
        passWindow(reporter);
        // On a slow machine, the delivery takes longer than awaitDelivery waits.
        await().until(() -> dropped() > 0);
        assertEquals(
                2,
                entries().stream()
                        .filter(entry -> entry.allowed() && entry.port() > 80)
                        .count());
    }

    @Test
    void largeWindowIsReadInTheBackgroundAndSentCompletely() {
        FlowReporter reporter = start();
        readable = new CompletableFuture<Boolean>().orTimeout(10, TimeUnit.SECONDS);
        IntStream.range(0, 12_000).forEach(port -> connect(CLIENT, port));
        reporter.setNetmap(netmap(2, List.of()));
        assertTrue(readable.complete(true));
        reporter.awaitDelivery();
        await().untilAsserted(() -> assertEquals(12_000, entries().size()));
    }
}
