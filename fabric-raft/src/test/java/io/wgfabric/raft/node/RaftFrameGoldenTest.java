package io.wgfabric.raft.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.raft.GoldenFiles;
import io.wgfabric.raft.consensus.RaftMessage;
import io.wgfabric.raft.consensus.RaftStepOutput.RejectReason;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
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

/** Checks every frame against golden files, so that managers of different versions can interoperate. */
class RaftFrameGoldenTest {

    /** Returns sample Raft frames, keyed by golden file name. Add one for every new frame type. */
    private static Map<String, RaftFrame> examples() {
        byte[] bytes = "some bytes".getBytes(StandardCharsets.US_ASCII);
        return new TreeMap<>(Map.of(
                "Consensus", new RaftFrame.ConsensusMessage(new RaftMessage.TimeoutNow(5)),
                "Forward", new RaftFrame.ForwardedProposal(5, 6, 7, bytes),
                "Refused", new RaftFrame.ProposalRejection(5, 7),
                "Ask", new RaftFrame.QueryRequest(7, PendingRaftQuery.Kind.ADD_VOTER, "nü2"),
                "Ask-read", new RaftFrame.QueryRequest(7, PendingRaftQuery.Kind.READ, ""),
                "Told", new RaftFrame.QueryResponse(7, null, 9),
                "Told-refusal", new RaftFrame.QueryResponse(7, RejectReason.NOT_READY, 0),
                "Datagram", new RaftFrame.Datagram(bytes)));
    }

    static Stream<String> names() {
        return examples().keySet().stream();
    }

    @ParameterizedTest
    @MethodSource("names")
    void encodingMatchesGoldenFile(String name) {
        RaftFrame value = Objects.requireNonNull(examples().get(name));
        byte[] golden = GoldenFiles.check("frame/" + name, value, RaftFrame.encode(value));
        assertEquals(GoldenFiles.describe(value), GoldenFiles.describe(RaftFrame.decode(golden, 0, golden.length)));
    }

    @Test
    void everyFrameTypeHasGoldenFile() {
        Set<Class<?>> covered =
                examples().values().stream().map(Object::getClass).collect(Collectors.toSet());
        assertEquals(Set.of(RaftFrame.class.getPermittedSubclasses()), covered);
        assertEquals(new TreeSet<>(examples().keySet()), new TreeSet<>(GoldenFiles.names("frame")));
    }

    @Test
    void unknownRejectionCodeIsNotDecodedAsSuccess() {
        byte[] frame = RaftFrame.encode(new RaftFrame.QueryResponse(7, RejectReason.BUSY, 0));
        frame[frame.length - Long.BYTES - 1] = 99;
        assertThrows(IllegalArgumentException.class, () -> RaftFrame.decode(frame, 0, frame.length));
    }

    @Test
    void wireCodesAreStable() {
        assertEquals(
                List.of("READ 1", "ADD_VOTER 2", "REMOVE_VOTER 3"),
                Arrays.stream(PendingRaftQuery.Kind.values())
                        .map(kind -> kind + " " + kind.code())
                        .toList());
        assertEquals(
                List.of("NOT_LEADER 1", "BUSY 2", "NOT_READY 3", "LAST_VOTER 4", "IS_LEADER 5"),
                Arrays.stream(RejectReason.values())
                        .map(reason -> reason + " " + reason.code())
                        .toList());
    }
}
