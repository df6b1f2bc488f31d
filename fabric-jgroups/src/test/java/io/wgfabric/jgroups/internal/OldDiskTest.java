package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts members from earlier copies of their data directories. */
@Tag("slow")
final class OldDiskTest extends ClusterTestBase {
    @TempDir
    Path copies;

    /** Copies the directories of idle members, as a disk snapshot does. */
    private void copy(String... ids) throws IOException {
        for (String id : ids) {
            Path copy = Files.createDirectory(copies.resolve(id));
            try (Stream<Path> files = Files.list(cluster.directory(id))) {
                for (Path file : files.toList()) {
                    Files.copy(file, copy.resolve(file.getFileName()));
                }
            }
        }
    }

    private Member startFromCopy(String id) throws Exception {
        cluster.wipe(id);
        Files.move(copies.resolve(id), cluster.directory(id));
        return cluster.start(id);
    }

    private void assertHaltsForGood(Member member) {
        awaitUntil(() -> member.log().status().role() == RaftRole.HALTED);
        cluster.stop(member.id());
        assertContains(assertThrows(ReplicatedLogException.class, () -> cluster.start(member.id())), "old copy");
        cluster.stop(member.id());
    }

    @Test
    void formerSoleVoterHaltsWhenAnUnknownMemberProvesALaterGeneration() throws Exception {
        cluster.start("a").append("first");
        copy("a");
        cluster.start("b");
        cluster.start("c");
        cluster.configureVoters();
        cluster.awaitLeader().append("second");
        cluster.crash(cluster.member("a"));
        cluster.configure((id, builder) -> builder.memberAccess(name -> MemberAccess.UNKNOWN));

        assertHaltsForGood(startFromCopy("a"));

        assertEveryMemberReads(List.of("first", "second"));
        try (StoppedRaftLog log = StoppedRaftLog.open(cluster.directory("a"), TestCluster.NAME, "a")) {
            log.forceSingleVoter();
        }
        assertFalse(StoppedRaftLog.isOldCopy(cluster.directory("a")), "a recovery must remain possible");
    }

    @Test
    void oldMajorityThatHasCommittedOtherEntriesHalts() throws Exception {
        cluster.form("a", "b").append("first");
        cluster.member("b").read();
        copy("a", "b");
        cluster.start("c");
        cluster.configureVoters();
        cluster.member("c").append("second");
        cluster.crashAll();
        Member old = startFromCopy("a");
        startFromCopy("b");
        old.append("other");
        cluster.crash(cluster.member("b"));

        Member witness = cluster.start("c");

        awaitUntil(() -> old.log().status().role() == RaftRole.HALTED);
        assertFalse(
                StoppedRaftLog.isOldCopy(cluster.directory("a")), "a contradiction does not show which side is old");
        assertEquals(List.of("first", "second"), witness.replica().commands());
    }

    @Test
    void oldCopyOfOneOfTwoVotersCatchesUpWithoutLeadingATermAgain() throws Exception {
        cluster.form("a", "b", "c").append("first");
        copy("a");
        get(cluster.member("a").log().removeVoter("c", TIMEOUT));
        cluster.stop("c");
        cluster.member("a").append("second");
        cluster.crash(cluster.member("a"));

        assertEquals(3, startFromCopy("a").append("third"));

        assertEveryMemberReads(List.of("first", "second", "third"));
    }

    @Test
    void unknownMemberThatIsNotAheadIsRefused() throws Exception {
        cluster.configure((id, builder) -> builder.memberAccess(name -> MemberAccess.UNKNOWN));
        Member voter = cluster.start("a");
        Member stranger = cluster.start("b");

        awaitUntil(() -> voter.log().rejectedMessageCount() > 1);

        assertEquals(Set.of("a"), voter.log().status().connected());
        assertEquals(0, stranger.log().status().generation());
    }
}
