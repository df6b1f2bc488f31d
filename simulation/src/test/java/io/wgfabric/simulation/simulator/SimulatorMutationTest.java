package io.wgfabric.simulation.simulator;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that the simulator detects each deliberately injected bug within a bounded number of seeds. */
@Tag("integration")
class SimulatorMutationTest {
    private static final String RAFT = "fabric-raft/src/main/java/io/wgfabric/raft/consensus/";
    private static final String WAL = "fabric-raft/src/main/java/io/wgfabric/raft/wal/";
    private static final String STACK = "fabric-raft/src/main/java/io/wgfabric/raft/node/";
    private static final String CORE = "fabric-core/src/main/java/io/wgfabric/core/";
    private static final String API = "fabric-api/src/main/java/io/wgfabric/api/";

    @ParameterizedTest
    @MethodSource("mutants")
    void simulatorKillsMutant(SourceCodeMutant mutant, @TempDir Path directory) throws Exception {
        String failure = mutant.run(Path.of("..").toAbsolutePath().normalize(), directory);
        System.getLogger(SimulatorMutationTest.class.getName())
                .log(System.Logger.Level.INFO, "{0}: {1}", mutant.name(), failure);
        assertFalse(failure.isEmpty(), "mutant '" + mutant.name() + "' survived " + mutant.maxSeeds() + " seeds");
        long seed = Long.parseLong(failure.substring(0, failure.indexOf(' ')));
        assertNull(
                Simulator.run(SimulationScenario.of(seed, mutant.fullStack())).violation(),
                "seed " + seed + " also fails without the mutation");
    }

    static Stream<SourceCodeMutant> mutants() {
        return Stream.of(
                raftMutant(
                        "vote is not persisted",
                        STACK + "RaftIoExecutor.java",
                        "            wal.saveHardState(state);\n",
                        "",
                        200),
                raftMutant(
                        "member votes twice in one term",
                        RAFT + "ElectionHandler.java",
                        "canGrant && (core.vote == null || core.vote.equals(from))",
                        "canGrant",
                        200),
                raftMutant(
                        "quorum is computed from a stale configuration",
                        RAFT + "RaftCore.java",
                        "return configurations.lastEntry().getValue();",
                        "return configurations.firstEntry().getValue();",
                        200),
                raftMutant(
                        "membership change takes effect on commit instead of on append",
                        RAFT + "RaftCore.java",
                        "return configurations.lastEntry().getValue();",
                        "return configurations.floorEntry(Math.max(commitIndex, configurations.firstKey()))"
                                + ".getValue();",
                        400),
                raftMutant(
                        "membership change is not rolled back when its entry is truncated",
                        RAFT + "RaftCore.java",
                        "configurations.tailMap(index, true).clear();",
                        "",
                        400),
                raftMutant(
                        "entry from an earlier term is committed by counting replicas",
                        RAFT + "LeaderRole.java",
                        "quorumIndex > core.commitIndex && core.log.term(quorumIndex) == core.term",
                        "quorumIndex > core.commitIndex",
                        400),
                raftMutant(
                        "leader never decrements its uncommitted byte count",
                        RAFT + "LeaderRole.java",
                        "uncommittedBytes -= entry.sizeBytes();",
                        "",
                        200),
                raftMutant(
                        "removed leader steps down before the removal is committed",
                        RAFT + "LeaderRole.java",
                        "!core.isVoter() && hasCommittedInTerm() && core.configurationIndex() <= core.commitIndex",
                        "!core.isVoter()",
                        1000),
                raftMutant(
                        "new leader does not append a no-op entry",
                        RAFT + "LeaderRole.java",
                        "core.append(RaftEntry.noop(noopIndex, core.term));",
                        "",
                        200),
                raftMutant(
                        "membership change starts before the no-op entry is committed",
                        RAFT + "MembershipChangeHandler.java",
                        "!core.leaderRole.hasCommittedInTerm()\n                || core.configurationIndex()",
                        "core.configurationIndex()",
                        1000),
                raftMutant(
                        "membership change starts while another is pending",
                        RAFT + "MembershipChangeHandler.java",
                        "                || core.configurationIndex() > core.commitIndex\n",
                        "",
                        1000),
                raftMutant(
                        "follower truncates its log on a failed consistency check",
                        RAFT + "FollowerRole.java",
                        "!matches(previousIndex, request.previousTerm())) {",
                        "!matches(previousIndex, request.previousTerm())) {"
                                + " if (core.log.lastIndex() > core.commitIndex) {"
                                + " core.truncateFrom(core.commitIndex + 1); }",
                        200),
                raftMutant(
                        "duplicate entry truncates the entries after it",
                        RAFT + "FollowerRole.java",
                        "if (core.log.term(entry.index()) == entry.term()) {",
                        "if (core.log.term(entry.index()) == entry.term() && entry.index() <= core.commitIndex) {",
                        200),
                raftMutant(
                        "follower reports its last index instead of the match index",
                        RAFT + "FollowerRole.java",
                        "long matchIndex = Math.max(verifiedIndex, core.commitIndex);",
                        "long matchIndex = core.log.lastIndex();",
                        200),
                raftMutant(
                        "follower advances its commit index past the verified entries",
                        RAFT + "FollowerRole.java",
                        "Math.min(request.commit(), verifiedIndex)",
                        "Math.min(request.commit(), core.log.lastIndex())",
                        200),
                raftMutant(
                        "follower installs a snapshot at or below its commit index",
                        RAFT + "FollowerRole.java",
                        "if (meta.index() <= core.commitIndex) {",
                        "if (meta.index() < 0) {",
                        400),
                raftMutant(
                        "vote is granted to a candidate with a shorter log",
                        RAFT + "ElectionHandler.java",
                        "boolean canGrant = logUpToDate && ",
                        "boolean canGrant = (logUpToDate || request.lastIndex() > 0) && ",
                        200),
                raftMutant(
                        "read is served without quorum confirmation",
                        RAFT + "ReadIndexHandler.java",
                        "if (!core.configuration().hasQuorum(confirmed)) {",
                        "if (confirmed.isEmpty()) {",
                        1000),
                raftMutant(
                        "read is served before the leader has committed in its term",
                        RAFT + "ReadIndexHandler.java",
                        "queued.isEmpty() || !core.leaderRole.hasCommittedInTerm()",
                        "queued.isEmpty()",
                        1000),
                raftMutant(
                        "response from before a restart completes a new read",
                        STACK + "RaftProposalTracker.java",
                        "long initialId = origin >>> INITIAL_ID_SHIFT;",
                        "long initialId = 0;",
                        600),
                raftMutant(
                        "log append is not fsynced",
                        WAL + "SegmentedLog.java",
                        "            output.force(false);\n",
                        "",
                        200),
                raftMutant(
                        "data cached after a failed fsync is synced without being rewritten",
                        WAL + "SegmentedLog.java",
                        "            DurableFiles.replace(disk, file, ByteBuffer.wrap(bytes, 0, end));\n",
                        "            try (RaftFileSystem.File left = disk.open(file, end)) { left.force(true); }\n",
                        1000),
                raftMutant(
                        "recovery treats an unsynced write as torn only if part of it is missing",
                        WAL + "LogSegmentFormat.java",
                        "version(file) != VERSION_WITHOUT_MARKERS || isIncomplete(file, offset)",
                        "isIncomplete(file, offset)",
                        1000),
                raftMutant(
                        "segment is closed before its marker is fsynced",
                        WAL + "SegmentedLog.java",
                        "                current.force(false);",
                        "",
                        1000),
                raftMutant(
                        "frame checksum is not verified",
                        WAL + "LogSegmentFormat.java",
                        "crc == DurableFiles.crc(file, offset + HEADER_BYTES, length) ? HEADER_BYTES + length : 0;",
                        "crc == 0 ? 0 : HEADER_BYTES + length;",
                        400),
                raftMutant(
                        "file is renamed before it is fsynced",
                        WAL + "DurableFiles.java",
                        "            file.force(true);\n",
                        "",
                        200),
                fullStackMutant(
                        "retried request is applied twice",
                        CORE + "state/FabricStateMachine.java",
                        "if (stored != null) {",
                        "if (stored != null && stored.outcome() == null) {",
                        60),
                fullStackMutant("token use is not counted", API + "security/Token.java", "used + 1", "used", 60),
                fullStackMutant(
                        "agent accepts an older revision",
                        API + "common/StateVersion.java",
                        "return compareTo(other) < 0;",
                        "return false;",
                        60));
    }

    private static SourceCodeMutant raftMutant(
            String name, String file, String snippet, String replacement, int maxSeeds) {
        return new SourceCodeMutant(name, file, snippet, replacement, false, maxSeeds);
    }

    private static SourceCodeMutant fullStackMutant(
            String name, String file, String snippet, String replacement, int maxSeeds) {
        return new SourceCodeMutant(name, file, snippet, replacement, true, maxSeeds);
    }
}
