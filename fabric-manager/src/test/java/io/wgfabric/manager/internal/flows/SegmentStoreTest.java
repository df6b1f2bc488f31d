package io.wgfabric.manager.internal.flows;

import static io.wgfabric.manager.internal.flows.TestFlowHistory.row;
import static io.wgfabric.manager.internal.flows.TestFlowHistory.scan;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.flows.FlowQuery;
import io.wgfabric.api.flows.FlowRecord;
import io.wgfabric.api.flows.FlowResult;
import io.wgfabric.manager.internal.flows.FlowBatch.Row;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("extended")
class SegmentStoreTest {
    private static final long MAX_BYTES = 4 << 20;
    private static final int WEB = 1;
    private static final int DB = 2;
    private static final int ATTACKER = 3;

    private TestFlowHistory history;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        history = new TestFlowHistory(directory, MAX_BYTES);
    }

    @Test
    void restartKeepsRecordsCursorsAndReportIds() throws IOException {
        FlowBatch report = history.report(WEB, row(WEB, DB, 80, true, 2));
        history.store.accept(List.of(report, report));
        byte[] cursor = Json.write(history.store.read(FlowCursor.START, 10).next());
        Files.write(history.files().get(0), new byte[] {0, 0, 1}, StandardOpenOption.APPEND);

        history.restart();
        history.store.accept(List.of(report));
        history.add(WEB, row(WEB, DB, 80, true, 5));

        assertEquals(List.of(7L), counts(FlowQuery.ALL));
        assertNull(history.query(FlowQuery.ALL).history().problem(), "a torn write is not damage");
        assertEquals(
                List.of(List.of(row(WEB, DB, 80, true, 5))),
                history.store.read(Json.read(cursor, FlowCursor.class), 10).batches().stream()
                        .map(FlowBatch::rows)
                        .toList());
    }

    @Test
    void truncatedResultHasTheNewestFlowsWithTheirFullCounts() throws IOException {
        Instant start = history.now;
        for (int port : List.of(1, 2, 3, 4, 1)) {
            history.add(WEB, row(WEB, DB, port, true, port));
            history.now = history.now.plusSeconds(60);
        }
        assertEquals(List.of(2L, 4L), counts(FlowQuery.ALL.withLimit(2)));
        FlowResult result = history.query(FlowQuery.ALL.withLimit(2));
        assertTrue(result.truncated());
        assertEquals(start.minusSeconds(10), result.records().get(0).firstSeen());
        assertEquals(start.plusSeconds(240), result.records().get(0).lastSeen());
        assertFalse(history.query(FlowQuery.ALL.withLimit(4)).truncated());
        assertEquals(
                List.of(3L, 2L),
                counts(FlowQuery.ALL.withSince(start.plusSeconds(60)).withUntil(start.plusSeconds(170))));
        assertEquals(
                4,
                counts(FlowQuery.ALL.withSince(Instant.MIN).withUntil(Instant.MAX))
                        .size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"floods", "scans", "frames the client"})
    void attackerEvictsOnlyItsOwnFlood(String attack) throws IOException {
        history.add(DB, row(WEB, DB, 5432, true, 1));
        attack(attack);
        history.add(DB, row(WEB, DB, 5432, true, 1));
        history.add(DB, row(ATTACKER, DB, 2222, true, 1));
        attack(attack);
        history.restart();

        assertEquals(List.of(2L), counts(FlowQuery.ALL.withPort("tcp/5432")));
        assertEquals(List.of(1L), counts(FlowQuery.ALL.withPort("tcp/2222")));
        FlowResult result = history.query(FlowQuery.ALL.withPort("tcp/5432"));
        long stored = history.store.read(FlowCursor.START, Integer.MAX_VALUE).batches().stream()
                .mapToLong(batch -> batch.rows().size())
                .sum();
        assertEquals(600_003, stored + result.dropped());
        FlowResult.Drop largest = result.drops().get(0);
        assertEquals(
                "node-3",
                attack.equals("scans") ? largest.source() : largest.reporter().text());
        assertEquals(history.now, result.history().lastDrop());
        assertWithinSize();
    }

    @ParameterizedTest
    @ValueSource(strings = {"floods", "scans", "frames the client", "frames everyone"})
    void attackerFillsOnlyItsShareOfAResult(String attack) throws IOException {
        Row[] visits = IntStream.range(0, 20)
                .mapToObj(i -> row(WEB, DB, 60_000 + i, true, 1))
                .toArray(Row[]::new);
        for (int hour = 0; hour < 2; hour++) {
            history.add(DB, visits);
            history.now = history.now.plus(Duration.ofHours(1));
        }
        history.store.accept(IntStream.range(0, 10_000)
                .mapToObj(port -> {
                    history.now = history.now.plusMillis(1);
                    int victim = port % 200;
                    return switch (attack) {
                        case "floods" -> history.report(ATTACKER, row(ATTACKER, DB, port, true, 1));
                        case "scans" -> history.report(victim, row(ATTACKER, victim, port, true, 1));
                        case "frames the client" -> history.report(ATTACKER, row(WEB, ATTACKER, port, true, 1));
                        default -> history.report(ATTACKER, row(victim, ATTACKER, port, true, 1));
                    };
                })
                .toList());

        List<Long> counts = counts(FlowQuery.ALL);
        assertEquals(Collections.nCopies(80, 1L), counts.subList(0, 80));
        assertEquals(Collections.nCopies(20, 2L), counts.subList(80, counts.size()));
    }

    @Test
    void stringsOfOpenSegmentsAreBoundedTogether(@TempDir Path directory) throws IOException {
        var large = new TestFlowHistory(directory, 512 << 20);
        List<Row> rows = IntStream.range(0, 30)
                .mapToObj(i -> new Row(FlowBatch.Flow.dropped("x".repeat(50_000) + i), "", 1))
                .toList();
        for (int sequence = 1; sequence <= 2; sequence++) {
            for (int origin = 0; origin < 6; origin++) {
                var batch = new FlowBatch(large.report(WEB).header().at(origin, sequence, true), rows);
                large.store.copy(SegmentStore.Range.of(FlowCursor.START, List.of(batch)), FlowLosses.NONE, false);
            }
        }

        assertTrue(large.files().size() > 6, "the strings of only five segments fit in memory");
        assertEquals(1, large.store.read(FlowCursor.START, 2_000).batches().size());
    }

    @Test
    void floodDoesNotDisplaceABusyServer() throws IOException {
        for (int client = 10; client < 15; client++) {
            history.add(DB, scan(client, DB, true));
        }
        attack("floods");

        FlowResult result = history.query(FlowQuery.ALL.withTo("node-2").withLimit(1_000));
        assertEquals(500, result.records().size());
        assertEquals(
                List.of("node-3"),
                result.drops().stream().map(drop -> drop.reporter().text()).toList());
    }

    @Test
    void visitSurvivesAlthoughTheServerHasUsedUpEveryShare() throws IOException {
        for (int i = 0; i < 30; i++) {
            history.add(DB, scan(DB, WEB, true));
            history.add(DB, row(ATTACKER, DB, 80, true, 1));
        }
        history.add(DB, row(ATTACKER, DB, 5432, true, 1));
        assertEquals(
                3_000,
                counts(FlowQuery.ALL.withFrom("node-2")).stream()
                        .mapToLong(Long::longValue)
                        .sum());
        attack("floods");

        assertEquals(List.of(1L), counts(FlowQuery.ALL.withPort("tcp/5432")));
    }

    @Test
    void forgedDropsDoNotDisplaceThoseOfAnotherReporter() throws IOException {
        history.add(
                ATTACKER,
                IntStream.range(0, 1_500)
                        .mapToObj(source -> dropped(source, Integer.MAX_VALUE))
                        .toArray(Row[]::new));
        history.add(DB, dropped(ATTACKER, 1));
        history.add(
                ATTACKER,
                IntStream.range(1_500, 3_000)
                        .mapToObj(source -> dropped(source, Integer.MAX_VALUE))
                        .toArray(Row[]::new));

        assertEquals(
                new FlowResult.Drop(new NodeName("node-2"), "node-3", 1),
                history.query(FlowQuery.ALL).drops().get(1));
    }

    private static Row dropped(int source, int connections) {
        Row row = row(source, DB, 0, false, connections);
        return new Row(FlowBatch.Flow.dropped(row.flow().source()), row.initiator(), connections);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void retryOfAPartlyWrittenReportLosesNothing(int failingTier) throws IOException {
        history.add(WEB, scan(WEB, DB, true));
        Files.delete(history.files().get(failingTier));
        List<FlowBatch> report = List.of(history.report(DB, scan(DB, WEB, true)));
        assertThrows(IOException.class, () -> history.store.accept(report));
        history.restart();
        history.store.accept(report);

        assertEquals(100, counts(FlowQuery.ALL.withFrom("node-2")).size());
    }

    @Test
    void lateCopyOfAFloodReadsNoFile(@TempDir Path directory) throws IOException {
        var other = new TestFlowHistory(directory, MAX_BYTES);
        for (int i = 0; i < 10; i++) {
            history.add(ATTACKER, scan(ATTACKER, DB, true));
        }
        other.add(ATTACKER, scan(ATTACKER, DB, true));
        for (Path file : history.files()) {
            TestFlowHistory.damage(file, 20);
        }
        history.store.copy(
                other.store.accept(List.of(other.report(ATTACKER, scan(ATTACKER, DB, true)))), FlowLosses.NONE, false);

        assertFalse(history.store.isDamaged(), "reading any file would have revealed its damage");
    }

    @Test
    void catchingUpEvictsTheOldestRecordsAndNotTheFirstWritten(@TempDir Path directory) throws IOException {
        var other = new TestFlowHistory(directory, 2 * MAX_BYTES);
        history.now = history.now.plus(Duration.ofDays(1));
        history.add(DB, row(WEB, DB, 5432, true, 1));
        for (int hour = 0; hour < 15; hour++) {
            other.now = other.now.plus(Duration.ofHours(1));
            other.addWindow(1_000, hour);
            history.store.copy(other.store.read(history.store.head(), Integer.MAX_VALUE), FlowLosses.NONE, true);
        }

        assertEquals(List.of(), counts(FlowQuery.ALL.withPort("tcp/0")));
        assertEquals(List.of(1L), counts(FlowQuery.ALL.withPort("tcp/5432")));
    }

    /** Reports more than the history can hold. */
    private void attack(String attack) throws IOException {
        for (int round = 0; round < 30; round++) {
            history.store.accept(IntStream.range(10, 110)
                    .mapToObj(victim -> switch (attack) {
                        case "floods" -> history.report(ATTACKER, scan(ATTACKER, victim, true));
                        case "scans" ->
                            victim == 10
                                    ? history.report(DB, scan(ATTACKER, DB, false))
                                    : history.report(victim, scan(ATTACKER, victim, true));
                        default -> history.report(ATTACKER, scan(WEB, ATTACKER, true));
                    })
                    .toList());
        }
    }

    @Test
    void oldestRecordsMakeRoomAndAllExpire() throws IOException {
        for (int hour = 0; hour < 15; hour++) {
            history.now = history.now.plus(Duration.ofHours(1));
            history.addWindow(1_000, hour);
        }
        assertWithinSize();
        assertEquals(List.of(), counts(FlowQuery.ALL.withPort("tcp/0")));
        assertEquals(
                10, counts(FlowQuery.ALL.withPort("tcp/14").withTo("node-7")).size());
        assertTrue(Objects.requireNonNull(history.query(FlowQuery.ALL).history().since())
                .isAfter(history.now.minus(Duration.ofHours(13))));

        FlowCursor head = history.store.head();
        history.now = history.now.plus(FlowStore.RETENTION).plusSeconds(1);
        history.store.trim();
        history.restart();
        assertEquals(List.of(), history.files());
        assertEquals(head, history.store.head(), "deleted records must not be fetched again");
    }

    @Test
    void damageIsReportedAndCostsOnlyTheRestOfItsFile() throws IOException {
        history.add(WEB, row(WEB, DB, 80, true, 1));
        int intact = (int) Files.size(history.files().get(0));
        history.add(WEB, row(WEB, DB, 80, true, 10));
        history.add(WEB, row(WEB, DB, 80, true, 10));
        TestFlowHistory.damage(history.files().get(0), intact + 20);
        Files.writeString(history.directory.resolve("manifest.json"), "{");

        assertNotNull(history.query(FlowQuery.ALL).history().problem());
        history.add(WEB, row(WEB, DB, 80, true, 100));
        history.restart();
        assertNotNull(history.store.describe(true, null).problem());
        assertEquals(List.of(101L), counts(FlowQuery.ALL));
    }

    @Test
    void cursorForgetsTheLeastRecentOrigins() {
        FlowCursor cursor = LongStream.range(0, 300)
                .mapToObj(origin -> FlowCursor.of(origin, origin))
                .reduce(FlowCursor.START, FlowCursor::merge);
        assertEquals(FlowCursor.MAX_ORIGINS, cursor.sequences().size());
        assertTrue(cursor.covers(1, 1));
        assertFalse(cursor.covers(1, 301));
    }

    private void assertWithinSize() throws IOException {
        long bytes = history.files().stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
        assertTrue(bytes > MAX_BYTES / 2 && bytes <= MAX_BYTES, bytes + " bytes");
        assertEquals(bytes, history.store.describe(true, null).bytes());
    }

    private List<Long> counts(FlowQuery query) throws IOException {
        return history.query(query).records().stream()
                .map(FlowRecord::connections)
                .toList();
    }
}
