package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests changes of the voters. {@link MembershipFaultTest} interrupts them at every step. */
@Tag("slow")
final class MembershipTest extends ClusterTestBase {
    @Test
    void growsFromOneToFiveVotersAndShrinksAgainUnderLoad() throws Exception {
        cluster.configure((id, builder) -> builder.snapshotEvery(2000));
        Member first = cluster.start("a");
        var writing = new AtomicBoolean(true);
        CompletableFuture<List<String>> written = CompletableFuture.supplyAsync(() -> {
            List<String> commands = new ArrayList<>();
            while (writing.get()) {
                commands.add("command " + commands.size());
                first.appendAsync(commands.get(commands.size() - 1), TIMEOUT).join();
            }
            return commands;
        });
        List<String> others = List.of("b", "c", "d", "e");
        try {
            for (String id : others) {
                Member joiner = cluster.start(id);
                get(joiner.log().addVoter(id, TIMEOUT));
                assertNotEquals(RaftRole.LEARNER, joiner.log().status().role());
            }
            cluster.awaitVoters(Set.of("a", "b", "c", "d", "e"));
            for (String id : others) {
                get(cluster.member("e").log().removeVoter(id, TIMEOUT));
            }
        } finally {
            writing.set(false);
        }

        cluster.awaitVoters(Set.of("a"));
        assertEveryMemberReads(get(written));
    }

    @Test
    void leaderRemovesItselfAndMayStopAsSoonAsThatIsReported() throws Exception {
        cluster.formAndAppend();

        for (int remaining = 2; remaining > 0; remaining--) {
            Member leader = cluster.awaitLeader();
            get(leader.log().removeVoter(leader.id(), TIMEOUT));
            cluster.crash(leader);
            cluster.awaitLeader().append("with " + remaining);
        }

        Member last = cluster.awaitLeader();
        assertEquals(List.of("first", "with 2", "with 1"), last.read());
        assertContains(failure(last.log().removeVoter(last.id(), TIMEOUT)), "it is the only Raft voter");
    }

    @Test
    void closingLeaderHandsOverWithoutAnElection() throws Exception {
        cluster.configure((id, builder) -> builder.electionTimeout(Duration.ofSeconds(10)));
        Member leader = cluster.formAndAppend();
        long generation = leader.log().status().generation();

        cluster.stop(leader.id());

        RaftMemberStatus successor = cluster.awaitLeader().log().status();
        assertEquals(List.of(generation + 1, 1L), List.of(successor.generation(), successor.term()));
        assertEquals(Set.copyOf(MEMBER_IDS), successor.voters());
    }

    @Test
    void learnerThatHasNotCaughtUpIsNotPromoted() throws Exception {
        Member first = cluster.start("a");
        first.append("first");
        cluster.drop(delivery -> delivery.to().equals("b"));
        cluster.start("b");

        assertContains(failure(first.log().addVoter("b", SHORT_TIMEOUT)), "b has not caught up");

        assertEquals(Set.of("a"), first.log().status().voters());
        assertEquals(2, first.append("second"));
    }

    @Test
    void learnersDoNotCountTowardAMajority() throws Exception {
        Member leader = cluster.form("a", "b");
        cluster.start("c").read();
        cluster.start("d").read();

        cluster.crash(cluster.member(leader.id().equals("a") ? "b" : "a"));

        failure(leader.appendAsync("with two learners", SHORT_TIMEOUT));
        failure(leader.log().barrier(SHORT_TIMEOUT));
        assertEquals(List.of(), leader.replica().commands());
    }

    @Test
    void memberThatMissedSeveralGenerationsCatchesUpWithoutALeader() throws Exception {
        cluster.formAndAppend();
        cluster.crash(cluster.member("c"));
        Member founder = cluster.member("a");
        cluster.start("d");
        get(founder.log().addVoter("d", TIMEOUT));
        get(founder.log().removeVoter("b", TIMEOUT));
        founder.append("second");
        cluster.member("d").read();
        cluster.crash(founder);
        cluster.crash(cluster.member("b"));
        awaitUntil(() -> cluster.member("d").log().status().leader() == null);

        cluster.start("c");

        assertEveryMemberReads(List.of("first", "second"));
        cluster.awaitVoters(Set.of("a", "c", "d"));
    }

    @Test
    void formerVotersCannotRunTheOldGenerationAmongThemselves() throws Exception {
        cluster.formAndAppend();
        cluster.crash(cluster.member("c"));
        Member founder = cluster.member("a");
        get(founder.log().removeVoter("c", TIMEOUT));
        get(founder.log().removeVoter("b", TIMEOUT));
        cluster.isolate("a");
        founder.append("second");

        Member former = cluster.start("c");

        failure(former.appendAsync("in the old generation", SHORT_TIMEOUT));
        cluster.heal();
        assertEveryMemberReads(List.of("first", "second"));
    }

    /** {@link MembershipRuleTest} shows that this fails if a voter is identified by its name alone. */
    @Test
    void voterThatLostItsDiskDoesNotVoteUntilItIsAddedAgain() throws Exception {
        Member leader = cluster.formAndAppend();
        Member follower = cluster.membersExcept(leader).get(0);
        Member third = cluster.membersExcept(leader).get(1);
        cluster.crash(third);
        leader.append("on two disks");
        cluster.crashAll();
        cluster.wipe(follower.id());

        Member lagging = cluster.start(third.id());
        Member blank = cluster.start(follower.id());
        awaitUntil(() -> !blank.log().status().voters().isEmpty());

        boolean hasRead = get(lagging.log().barrier(TIMEOUT).handle((result, failure) -> failure == null));
        assertFalse(hasRead, "a leader was elected without an acknowledged command");
        cluster.start(leader.id());
        assertEveryMemberReads(List.of("first", "on two disks"));
        assertSame(RaftRole.LEARNER, blank.log().status().role());
        get(blank.log().addVoter(blank.id(), TIMEOUT));
        cluster.crash(cluster.member(leader.id()));
        assertEquals(3, blank.append("with the new disk"));
    }

    /** {@link MembershipRuleTest} shows that this fails if such a snapshot names the generation that has ended. */
    @Test
    void snapshotThatDiscardsTheStopEntryDoesNotReviveTheOldGeneration() throws Exception {
        Member founder = cluster.start("a");
        founder.append("first");
        Member joiner = cluster.start("b");
        joiner.read();
        long generation = founder.log().status().generation();
        // The founder commits the stop entry alone, and the next generation cannot commit anything.
        cluster.drop(delivery -> !delivery.entries().isEmpty());
        var unused = founder.log().addVoter("b", TIMEOUT);
        awaitUntil(() -> founder.log().status().generation() > generation);
        get(founder.log().snapshot());
        cluster.crashAll();

        Member restarted = cluster.start("a");

        assertEquals(Set.of("a", "b"), restarted.log().status().voters(), "the old generation was revived");
        failure(restarted.appendAsync("alone", SHORT_TIMEOUT));
        cluster.heal();
        cluster.start("b");
        assertEveryMemberReads(List.of("first"));
    }

    @Test
    void founderThatLostItsDiskDoesNotStartASecondCluster() throws Exception {
        cluster.formAndAppend();
        cluster.crashAll();
        cluster.wipe("a");

        Member blank = cluster.start("a");

        assertContains(failure(blank.appendAsync("alone", SHORT_TIMEOUT)), "has not received the Raft log");
        cluster.start("b");
        cluster.start("c");
        assertEveryMemberReads(List.of("first"));
    }

    @Test
    void membersFindEachOtherAtNewAddressesThroughOneOfThem() throws Exception {
        cluster.formAndAppend();
        cluster.crashAll();
        cluster.setNetworks(id -> new TcpNetwork(
                cluster.address("new " + id), cluster.address("new " + id), () -> List.of(cluster.address("new a"))));

        for (String id : MEMBER_IDS) {
            cluster.start(id);
        }
        cluster.awaitLeader();
        cluster.crash(cluster.member("a"));

        assertEveryMemberReads(List.of("first"));
    }
}
