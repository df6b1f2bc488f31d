package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.RaftLogMetricsListener;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Crashes or isolates a member at every step of a membership change. A step is a message that the member sends or
 * receives, or an append to its log. The fault strikes at the first step, then at the second in a repetition of the
 * change, and so on until the change completes before the fault.
 */
@Tag("raft-stress")
final class MembershipFaultTest extends ClusterTestBase {
    private static final int MAX_STEPS = 200;

    /** The number of consecutive repetitions that must complete first. The number of steps varies a little. */
    private static final int UNDISTURBED_REPETITIONS = 3;

    enum Change {
        ADD_FOURTH,
        REMOVE_FOLLOWER,
        REMOVE_LEADER,
        ADD_SECOND,
        REMOVE_FOLLOWER_OF_TWO,
        REMOVE_LEADER_OF_TWO;

        int votersBefore() {
            return this == ADD_SECOND ? 1 : name().endsWith("OF_TWO") ? 2 : 3;
        }
    }

    enum Victim {
        LEADER,
        /** The member that is added or removed, or the one that remains if that is the leader. */
        SUBJECT,
        /** A follower that the change does not name. */
        FOLLOWER
    }

    enum Fault {
        /** Also loses the commit index that was not synced, as a power failure does. */
        CRASH,
        ISOLATION
    }

    /** Unwinds the Raft thread of a member that crashes. */
    private static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    private final List<String> acknowledged = new ArrayList<>();
    private final AtomicInteger stepsLeft = new AtomicInteger(Integer.MAX_VALUE);
    private volatile String victimId = "";
    private volatile Fault fault = Fault.ISOLATION;

    static Stream<Arguments> scenarios() {
        return Stream.of(Change.values())
                .flatMap(change -> Stream.of(Victim.values())
                        .filter(victim -> victim != Victim.FOLLOWER || change.votersBefore() == 3)
                        .flatMap(victim -> Stream.of(Fault.values()).map(kind -> Arguments.of(change, victim, kind))));
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void changeLosesNothingAndCompletes(Change change, Victim victim, Fault kind) throws Exception {
        fault = kind;
        cluster.configure((id, builder) -> builder.electionTimeout(Duration.ofMillis(100)));
        cluster.onSend((from, message) -> step(from, true));
        cluster.drop(delivery -> step(delivery.to(), false) || (hasStruck() && delivery.involves(victimId)));
        for (String id : List.of("a", "b", "c", "d")
                .subList(0, Math.max(2, change == Change.ADD_FOURTH ? 4 : change.votersBefore()))) {
            start(id);
        }
        int step = 0;
        for (int undisturbed = 0; undisturbed < UNDISTURBED_REPETITIONS; ) {
            assertTrue(++step < MAX_STEPS, "the change never completes before the fault");
            undisturbed = repeat(change, victim, step) ? 0 : undisturbed + 1;
        }
        assertTrue(step > 4 + UNDISTURBED_REPETITIONS, "only " + step + " steps were counted");
        System.out.printf("%s, %s of the %s: %d steps%n", change, kind, victim, step - UNDISTURBED_REPETITIONS);
    }

    private void start(String id) throws Exception {
        cluster.start(id).log().setMetricsListener(new RaftLogMetricsListener() {
            @Override
            public void entriesWritten(int entries, long nanos) {
                step(id, true);
            }

            @Override
            public void snapshotWritten(long nanos) {}

            @Override
            public void snapshotFailed() {}

            @Override
            public void commandApplied(long nanos) {}
        });
    }

    private boolean hasStruck() {
        return stepsLeft.get() <= 0;
    }

    /** Counts a step of the victim, and returns whether the fault has struck. A crash ends its Raft thread there. */
    private boolean step(String member, boolean isOwnAction) {
        boolean struck = member.equals(victimId) && stepsLeft.decrementAndGet() <= 0;
        if (struck
                && isOwnAction
                && fault == Fault.CRASH
                && Thread.currentThread().getName().matches("fabric-raft-\\d+.*")) {
            throw new Crash();
        }
        return struck;
    }

    /** Runs the change with a fault at one step, and returns whether the fault struck. */
    private boolean repeat(Change change, Victim victim, int step) throws Exception {
        List<String> ids = cluster.members().stream().map(Member::id).toList();
        List<String> voters = ids.subList(0, change.votersBefore());
        setVoters(voters);
        Member leader = cluster.awaitLeader();
        List<Member> others = cluster.membersExcept(leader);
        Member subject = others.get(others.size() - 1);
        boolean adds = ids.size() > voters.size();
        String changed = change.name().startsWith("REMOVE_LEADER") ? leader.id() : subject.id();
        Member target = switch (victim) {
            case LEADER -> leader;
            case SUBJECT -> subject;
            case FOLLOWER -> others.get(0);
        };
        Member client = cluster.membersExcept(target).get(0);

        stepsLeft.set(step);
        victimId = target.id();
        Duration timeout = Duration.ofSeconds(1);
        CompletionStage<Void> result =
                adds ? client.log().addVoter(changed, timeout) : client.log().removeVoter(changed, timeout);
        String command = "during step " + step;
        CompletableFuture<byte[]> write = client.appendAsync(command, timeout);
        awaitUntil(() -> hasStruck() || result.toCompletableFuture().isDone());
        boolean struck = stepsLeft.getAndUpdate(left -> left <= 0 ? left : Integer.MAX_VALUE) <= 0;
        if (struck && fault == Fault.CRASH) {
            cluster.crash(target);
            Files.deleteIfExists(cluster.directory(target.id()).resolve(DurableLog.COMMIT_FILE));
        }
        // Of three or more voters, the others must go on without the victim. The victim must not go on alone.
        String unaided = "without the victim at step " + step;
        CompletableFuture<byte[]> rival = target.appendAsync("on the victim at step " + step, Duration.ofMillis(300));
        boolean keepsMajority = change == Change.ADD_FOURTH || target.id().equals(changed);
        if (change.votersBefore() == 3 && keepsMajority) {
            client.append(unaided);
            acknowledged.add(unaided);
        }
        recordOutcome("on the victim at step " + step, rival);

        victimId = "";
        stepsLeft.set(Integer.MAX_VALUE);
        if (struck && fault == Fault.CRASH) {
            start(target.id());
        }
        recordOutcome(command, write);
        get(result.exceptionally(failure -> null));
        setVoters(adds ? ids : ids.stream().filter(id -> !id.equals(changed)).toList());
        assertConsistent();
        return struck;
    }

    private void recordOutcome(String command, CompletableFuture<byte[]> write) throws Exception {
        if (get(write.handle((result, failure) -> failure == null))) {
            acknowledged.add(command);
        }
    }

    private void setVoters(List<String> voters) throws Exception {
        ReplicatedLog log = cluster.awaitLeader().log();
        for (String id : voters) {
            get(log.addVoter(id, TIMEOUT));
        }
        for (Member member : cluster.members()) {
            if (!voters.contains(member.id())) {
                get(log.removeVoter(member.id(), TIMEOUT));
            }
        }
        cluster.awaitVoters(Set.copyOf(voters));
    }

    private void assertConsistent() throws Exception {
        // Commands with an unknown outcome may still be applied, so the logs are compared up to a marker.
        int size = cluster.awaitLeader().append("marker " + UUID.randomUUID());
        List<String> expected = cluster.awaitLeader().read().subList(0, size);
        assertTrue(expected.containsAll(acknowledged), "an acknowledged command was lost");
        assertEquals(size, Set.copyOf(expected).size(), "a command was applied twice");
        for (Member member : cluster.members()) {
            assertEquals(expected, member.read().subList(0, size), "commands of member " + member.id());
            assertNull(member.replica().haltCause());
        }
    }
}
