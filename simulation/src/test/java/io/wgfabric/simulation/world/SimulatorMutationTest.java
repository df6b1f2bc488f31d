package io.wgfabric.simulation.world;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Mutation tests that check that the simulator detects each deliberately injected bug within a bounded number of seeds.
 */
@Tag("integration")
class SimulatorMutationTest {
    private static final String RAFT = "fabric-jgroups/src/main/java/io/wgfabric/jgroups/raft/";
    private static final String WAL = "fabric-jgroups/src/main/java/io/wgfabric/jgroups/wal/";
    private static final String STACK = "fabric-jgroups/src/main/java/io/wgfabric/jgroups/stack/";
    private static final String CORE = "fabric-core/src/main/java/io/wgfabric/core/";
    private static final String API = "fabric-api/src/main/java/io/wgfabric/api/";

    @ParameterizedTest
    @MethodSource("mutants")
    void simulatorKillsMutant(Mutant mutant, @TempDir Path directory) throws Exception {
        String failure = mutant.run(Path.of("..").toAbsolutePath().normalize(), directory);
        System.getLogger(SimulatorMutationTest.class.getName())
                .log(System.Logger.Level.INFO, "{0}: {1}", mutant.name(), failure);
        assertFalse(failure.isEmpty(), mutant.name() + " was not caught within " + mutant.maxSeeds() + " seeds");
        long seed = Long.parseLong(failure.substring(0, failure.indexOf(' ')));
        assertNull(
                Simulator.run(SimulationScenario.of(seed, mutant.fullStack())).violation(),
                "seed " + seed + " fails unbroken too");
    }

    static Stream<Mutant> mutants() {
        return Stream.of(
                raftMutant(
                        "the vote is not written",
                        STACK + "EffectRunner.java",
                        "            wal.vote(state);\n",
                        "",
                        200),
                raftMutant(
                        "two votes in a term",
                        RAFT + "Elections.java",
                        "upToDate && (core.vote == null || core.vote.equals(from))",
                        "upToDate",
                        200),
                raftMutant(
                        "a majority of a stale list",
                        RAFT + "RaftCore.java",
                        "return configurations.lastEntry().getValue();",
                        "return configurations.firstEntry().getValue();",
                        200),
                raftMutant(
                        "a change counts from its commit",
                        RAFT + "RaftCore.java",
                        "return configurations.lastEntry().getValue();",
                        "return configurations.floorEntry(Math.max(commit, configurations.firstKey())).getValue();",
                        400),
                raftMutant(
                        "a change is not rolled back with its entry",
                        RAFT + "RaftCore.java",
                        "configurations.tailMap(index, true).clear();",
                        "",
                        400),
                raftMutant(
                        "an entry of an old term is committed by counting",
                        RAFT + "Leading.java",
                        "candidate > core.commit && core.log.term(candidate) == core.term",
                        "candidate > core.commit",
                        400),
                raftMutant(
                        "the leader's count of uncommitted bytes is never reduced",
                        RAFT + "Leading.java",
                        "uncommittedBytes -= entry.weight();",
                        "",
                        200),
                raftMutant(
                        "a leader that is being removed steps down before the removal is committed",
                        RAFT + "Leading.java",
                        "if (!core.isVoter() && isEstablished() && core.configurationIndex() <= core.commit) {",
                        "if (!core.isVoter()) {",
                        1000),
                raftMutant(
                        "a leader appends no no-op",
                        RAFT + "Leading.java",
                        "core.append(Entry.noop(noopIndex, core.term));",
                        "",
                        200),
                raftMutant(
                        "a change begins before the no-op is committed",
                        RAFT + "Membership.java",
                        "!core.leading.isEstablished()\n                || core.configurationIndex()",
                        "core.configurationIndex()",
                        1000),
                raftMutant(
                        "a second change begins while one is pending",
                        RAFT + "Membership.java",
                        "                || core.configurationIndex() > core.commit\n",
                        "",
                        1000),
                raftMutant(
                        "a mismatch truncates",
                        RAFT + "FollowerRole.java",
                        "// Nothing is deleted on a mismatch: only an entry of the leader's that differs proves a"
                                + " conflict.",
                        "if (core.log.lastIndex() > core.commit) { core.truncateFrom(core.commit + 1); }",
                        200),
                raftMutant(
                        "an entry that is there already cuts what follows it",
                        RAFT + "FollowerRole.java",
                        "if (core.log.term(entry.index()) == entry.term()) {",
                        "if (core.log.term(entry.index()) == entry.term() && entry.index() <= core.commit) {",
                        200),
                raftMutant(
                        "an answer tells the log's end",
                        RAFT + "FollowerRole.java",
                        "long matched = Math.max(verified, core.commit);",
                        "long matched = core.log.lastIndex();",
                        200),
                raftMutant(
                        "the commit index goes beyond what was verified",
                        RAFT + "FollowerRole.java",
                        "Math.min(request.commit(), verified)",
                        "Math.min(request.commit(), core.log.lastIndex())",
                        200),
                raftMutant(
                        "a snapshot at or below the commit index is taken",
                        RAFT + "FollowerRole.java",
                        "if (request.meta().index() <= core.commit) {",
                        "if (request.meta().index() < 0) {",
                        400),
                raftMutant(
                        "a candidate with a shorter log gets a vote",
                        RAFT + "Elections.java",
                        "boolean upToDate = longer && ",
                        "boolean upToDate = (longer || request.lastIndex() > 0) && ",
                        200),
                raftMutant(
                        "a read without a confirmed majority",
                        RAFT + "Reads.java",
                        "if (!core.configuration().hasMajority(confirmed)) {",
                        "if (confirmed.isEmpty()) {",
                        1000),
                raftMutant(
                        "a read before the leader has committed in its term",
                        RAFT + "Reads.java",
                        "waiting.isEmpty() || !core.leading.isEstablished()",
                        "waiting.isEmpty()",
                        1000),
                raftMutant(
                        "an answer of an earlier run settles a read",
                        STACK + "Requests.java",
                        "long first = origin >>> NUMBER_SHIFT;",
                        "long first = 0;",
                        600),
                raftMutant(
                        "an append is not synced",
                        WAL + "SegmentLog.java",
                        "            open.force(false);\n",
                        "",
                        200),
                raftMutant(
                        "what a failed sync left in the cache is synced, but not written again",
                        WAL + "SegmentLog.java",
                        "            Durable.replace(disk, file, ByteBuffer.wrap(bytes, 0, end));\n",
                        "            try (Disk.File left = disk.open(file, end)) { left.force(true); }\n",
                        1000),
                raftMutant(
                        "a write that was never synced must be torn at its end",
                        WAL + "Segment.java",
                        "version(file) != UNMARKED || lacksPart(file, offset)",
                        "lacksPart(file, offset)",
                        1000),
                raftMutant(
                        "a segment is closed before its mark is synced",
                        WAL + "SegmentLog.java",
                        "                current.force(false);",
                        "",
                        1000),
                raftMutant(
                        "the checksum of a frame is not compared",
                        WAL + "Segment.java",
                        "return crc == Durable.crc(file, offset + HEAD, length) ? HEAD + length : 0;",
                        "return crc == 0 ? 0 : HEAD + length;",
                        400),
                raftMutant(
                        "a file is renamed before it is synced",
                        WAL + "Durable.java",
                        "            file.force(true);\n",
                        "",
                        200),
                fullStackMutant(
                        "a repeated request is applied again",
                        CORE + "state/Machine.java",
                        "if (known != null) {",
                        "if (known != null && known.outcome() == null) {",
                        60),
                fullStackMutant("a use of a token is not counted", API + "Token.java", "used + 1", "used", 60),
                fullStackMutant(
                        "an agent takes an older revision",
                        API + "Edition.java",
                        "return compareTo(other) < 0;",
                        "return false;",
                        60));
    }

    private static Mutant raftMutant(String name, String file, String snippet, String replacement, int maxSeeds) {
        return new Mutant(name, file, snippet, replacement, false, maxSeeds);
    }

    private static Mutant fullStackMutant(String name, String file, String snippet, String replacement, int maxSeeds) {
        return new Mutant(name, file, snippet, replacement, true, maxSeeds);
    }
}
