package io.wgfabric.raft.consensus;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.raft.GoldenFiles;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks every Raft message against golden files, so that managers of different versions can interoperate. */
class RaftMessageGoldenTest {
    private static final VoterConfiguration CONFIGURATION = VoterConfiguration.of(List.of("n1", "n2", "ü3"));

    private static final List<RaftEntry> ENTRIES = List.of(
            RaftEntry.noop(8, 5),
            new RaftEntry(9, 5, RaftEntry.Kind.COMMAND, 0x0102030405060708L, 7, text("a command")),
            RaftEntry.configuration(10, 5, CONFIGURATION),
            new RaftEntry(11, 5, RaftEntry.Kind.INTERNAL, 0, 0, text("internal")));

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    /** Returns sample Raft messages, keyed by golden file name. Add one for every new message type. */
    private static Map<String, RaftMessage> examples() {
        return new TreeMap<>(Map.of(
                "VoteRequest", new RaftMessage.VoteRequest(5, true, false, 6, 4),
                "VoteRequest-transfer", new RaftMessage.VoteRequest(5, false, true, 6, 4),
                "VoteResponse", new RaftMessage.VoteResponse(5, false, true),
                "AppendRequest", new RaftMessage.AppendRequest(5, 6, 7, 4, 3, ENTRIES),
                "AppendRequest-heartbeat", new RaftMessage.AppendRequest(5, 6, 7, 4, 7, List.of()),
                "AppendResponse", new RaftMessage.AppendResponse(5, 6, true, 11, 2),
                "SnapshotRequest",
                        new RaftMessage.SnapshotRequest(
                                5, 6, new SnapshotMeta(7, 4, CONFIGURATION), 1000, 0x01020304, 500, text("a piece")),
                "SnapshotResponse", new RaftMessage.SnapshotResponse(5, 6, 7, 507),
                "TimeoutNow", new RaftMessage.TimeoutNow(5),
                "Readmit", new RaftMessage.ReadmitRequest(5, 0x0102030405060708L)));
    }

    static Stream<String> names() {
        return examples().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("names")
    void encodingMatchesGoldenFile(String name) {
        RaftMessage value = Objects.requireNonNull(examples().get(name));
        byte[] golden = GoldenFiles.check("message/" + name, value, RaftMessageCodec.encode(value));
        assertEquals(
                GoldenFiles.describe(value), GoldenFiles.describe(RaftMessageCodec.decode(ByteBuffer.wrap(golden))));
    }

    @Test
    void everyMessageTypeHasGoldenFile() {
        Set<Class<?>> covered =
                examples().values().stream().map(Object::getClass).collect(Collectors.toSet());
        assertEquals(Set.of(RaftMessage.class.getPermittedSubclasses()), covered);
        assertEquals(new TreeSet<>(examples().keySet()), new TreeSet<>(GoldenFiles.names("message")));
        assertEquals(
                Set.of(RaftEntry.Kind.values()),
                ENTRIES.stream().map(RaftEntry::kind).collect(Collectors.toSet()));
    }

    @Test
    void entryKindCodesAreStable() {
        List<String> codes = Stream.of(RaftEntry.Kind.values())
                .map(kind -> kind + " " + kind.code())
                .toList();
        assertEquals(List.of("NOOP 0", "COMMAND 1", "CONFIGURATION 2", "INTERNAL 3"), codes);
    }
}
