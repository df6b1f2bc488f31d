package io.wgfabric.raft.scenario;

import static io.wgfabric.raft.scenario.RaftInvariantChecker.ViolationType.DELETED_ENTRY;
import static io.wgfabric.raft.scenario.RaftInvariantChecker.ViolationType.DIVERGED;
import static io.wgfabric.raft.scenario.RaftInvariantChecker.ViolationType.LOST_WRITE;
import static io.wgfabric.raft.scenario.RaftInvariantChecker.ViolationType.NO_PROGRESS;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.Envelope;
import io.wgfabric.raft.scenario.RaftScenarioNetwork.MessageType;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A single-threaded Raft cluster in which the test controls all messages, disks and clocks. A
 * {@link RaftInvariantChecker} checks the invariants.
 */
final class RaftScenarioCluster implements AutoCloseable {

    static final long TIMEOUT_MILLIS = 5000;
    private static final long TICK_MILLIS = 10;
    /** The maximum time for an update to reach all members. Dropped updates are exempt. */
    private static final long PROPAGATION_MILLIS = 2200;

    private static final int MAX_MESSAGES = 200_000;
    private static final int MAX_ELECTION_ROUNDS = 8;

    private final Path directory;
    private final RaftScenarioNetwork network = new RaftScenarioNetwork();
    private final RaftInvariantChecker checker = new RaftInvariantChecker();
    private final TreeMap<String, RaftScenarioMember> running = new TreeMap<>();

    private final Map<String, Set<String>> crashedDisks = new TreeMap<>();
    private final Set<String> memberIds = new TreeSet<>();
    private final Set<String> paused = new HashSet<>();
    private final TreeMap<String, List<String>> connected = new TreeMap<>();

    RaftScenarioCluster(Path directory) {
        this.directory = directory;
    }

    RaftScenarioNetwork network() {
        return network;
    }

    RaftInvariantChecker checker() {
        return checker;
    }

    Path directory(String id) {
        return directory.resolve(id);
    }

    RaftScenarioMember member(String id) {
        return Objects.requireNonNull(running.get(id), "member " + id + " is not running");
    }

    /** Bootstraps the first member, waits until it is the leader, and adds the others as voters. */
    void bootstrap(String first, String... others) {
        boot(first, true);
        runUntil(() -> member(first).isLeader());
        for (String other : others) {
            join(other);
        }
    }

    /** Starts a member with an empty disk as a learner. */
    void start(String id) {
        boot(id, false);
        advance(TICK_MILLIS);
    }

    /**
     * Adds a new voter to the cluster. Starts the member, promotes it once it has caught up, and waits for the change
     * to propagate.
     */
    void join(String id) {
        start(id);
        String marker = "catch-up marker for " + id;
        String leader = Objects.requireNonNull(leader());
        runUntil(() -> member(leader).storedCommands().contains(marker)
                || write(marker).isAcknowledged());
        runUntil(() -> member(id).appliedCommands().contains(marker));
        ScenarioClientRequest[] last = {changeMembership(leader, id, true)};
        runUntil(() -> {
            if (last[0].isDone() && !last[0].isAcknowledged()) {
                last[0] = changeMembership(leader, id, true);
            }
            return last[0].isAcknowledged() && member(id).voters().contains(id);
        });
        advance(PROPAGATION_MILLIS);
        if (!member(id).voters().contains(id)) {
            throw new IllegalStateException("member " + id + " failed to join");
        }
    }

    private void boot(String id, boolean bootstrap) {
        memberIds.add(id);
        crashedDisks.remove(id);
        connected.values().removeIf(reachable -> reachable.contains(id)); // the restarted member is a new process
        network.dropInFlightTo(id);
        try {
            running.put(id, new RaftScenarioMember(id, directory(id), bootstrap, this));
        } catch (IOException e) {
            throw new IllegalStateException("member " + id + " failed to start", e);
        }
    }

    void crash(String id) {
        markCrashed(id, member(id));
    }

    void crashIfUp(String id) {
        if (isUp(id)) {
            crash(id);
        }
    }

    private void markCrashed(String id, RaftScenarioMember member) {
        crashedDisks.put(id, member.storedCommands());
        member.crash();
        running.remove(id);
        paused.remove(id);
        connected.remove(id);
    }

    void restart(String id) {
        boot(id, false);
    }

    boolean isUp(String id) {
        return running.containsKey(id);
    }

    /** Pauses a member: its clock stops and messages to it are queued. */
    void pause(String id) {
        paused.add(id);
    }

    void resume(String id) {
        paused.remove(id);
    }

    void hold(String from, String to, MessageType... kinds) {
        network.hold(from, to, kinds);
    }

    void stopHolding() {
        network.stopHolding();
    }

    /** Delivers the matching messages that the test has delayed. Messages sent in response are not delivered. */
    void release(String from, String to, MessageType... kinds) {
        network.removeHeld(from, to, kinds).forEach(this::deliverNow);
    }

    /** Delivers the oldest matching message that the test was holding back. */
    void releaseFirst(String from, String to, MessageType... kinds) {
        List<Envelope> all = network.removeHeld(from, to, kinds);
        network.putBack(all.subList(1, all.size()));
        deliverNow(all.get(0));
    }

    void dropHeld(String from, String to, MessageType... kinds) {
        network.removeHeld(from, to, kinds);
    }

    /** Stops holding back messages, and drops those that were held. */
    void dropAllHeld() {
        stopHolding();
        dropHeld(RaftScenarioNetwork.ANY, RaftScenarioNetwork.ANY);
    }

    /** Partitions the network between these members and all others. */
    void isolate(String... group) {
        Set<String> inside = Set.of(group);
        for (String id : inside) {
            for (String other : memberIds) {
                if (!inside.contains(other)) {
                    network.cut(id, other);
                    network.cut(other, id);
                }
            }
        }
    }

    void heal() {
        network.heal();
    }

    /** Tells each running member which members it can currently reach. */
    private void updateConnectivity() {
        for (String id : List.copyOf(running.keySet())) {
            List<String> reachable = new ArrayList<>();
            for (String other : memberIds) {
                if (running.containsKey(other) && !paused.contains(other) && !network.isCut(id, other)) {
                    reachable.add(other);
                }
            }
            connect(id, reachable);
        }
    }

    private void connect(String id, List<String> reachable) {
        if (isUp(id) && !paused.contains(id) && !reachable.equals(connected.put(id, reachable))) {
            runOn(id, target -> target.connect(reachable));
        }
    }

    /** Advances time on all running members. Also delivers all messages that the test does not hold back. */
    void advance(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += TICK_MILLIS) {
            updateConnectivity();
            for (String id : List.copyOf(running.keySet())) {
                if (isUp(id) && !paused.contains(id)) {
                    runOn(id, member -> member.tick(TICK_MILLIS));
                }
            }
            deliver();
        }
    }

    void deliver() {
        deliver(envelope -> true);
    }

    private void deliver(Predicate<Envelope> filter) {
        for (int i = 0; i < MAX_MESSAGES; i++) {
            Envelope envelope = network.poll(candidate -> filter.test(candidate) && !paused.contains(candidate.to()));
            if (envelope == null) {
                return;
            }
            deliverNow(envelope);
        }
        throw new IllegalStateException("message exchange did not terminate");
    }

    private void deliverNow(Envelope envelope) {
        if (isUp(envelope.to())) {
            runOn(envelope.to(), member -> member.receive(envelope));
        }
    }

    /**
     * Runs test code against one Raft member. If the member crashes in it, the member is marked as down and the test
     * continues.
     */
    private void runOn(String id, Consumer<RaftScenarioMember> action) {
        RaftScenarioMember member = member(id);
        try {
            action.accept(member);
        } catch (SimulatedCrash crash) {
            if (running.get(id) == member) {
                markCrashed(id, member);
            }
        }
    }

    /** Advances simulated time until the condition holds. Returns false if that takes over five seconds. */
    boolean runUntil(BooleanSupplier condition) {
        for (long elapsed = 0; elapsed < TIMEOUT_MILLIS && !condition.getAsBoolean(); elapsed += 5 * TICK_MILLIS) {
            advance(5 * TICK_MILLIS);
        }
        return condition.getAsBoolean();
    }

    /** Runs an election among only the given members. The first is the candidate. Returns the winner. */
    @Nullable String elect(String... group) {
        return elect(() -> {}, group);
    }

    /** Runs an election among the given members. The callback runs once, while the first votes are in flight. */
    @Nullable String elect(Runnable whileCollectingVotes, String... group) {
        String elected = campaign(whileCollectingVotes, group);
        for (int round = 1; round < MAX_ELECTION_ROUNDS && elected == null; round++) {
            elected = campaign(() -> {}, group);
        }
        return elected;
    }

    @Nullable String campaign(Runnable whileCollectingVotes, String... group) {
        List<String> electors = Arrays.asList(group);
        List<String> present = electors.stream().filter(running::containsKey).toList();
        Map<String, Long> previousTerms = new TreeMap<>();
        present.forEach(
                id -> previousTerms.put(id, member(id).isLeader() ? member(id).term() : -1));
        present.forEach(id -> connect(id, present));
        present.stream().skip(1).forEach(id -> member(id).expireLeaderLease());
        Predicate<Envelope> withinGroup =
                envelope -> electors.contains(envelope.from()) && electors.contains(envelope.to());
        runOn(
                group[0],
                candidate -> candidate.campaign(filter -> deliver(withinGroup.and(filter)), () -> {
                    whileCollectingVotes.run();
                    deliver(withinGroup);
                }));
        deliver(withinGroup);
        for (String id : present) {
            if (isUp(id)
                    && member(id).isLeader()
                    && !Objects.equals(previousTerms.get(id), member(id).term())) {
                return id;
            }
        }
        return null;
    }

    /** Returns the leader with the highest term, or null. */
    @Nullable String leader() {
        String leader = null;
        for (Map.Entry<String, RaftScenarioMember> entry : running.entrySet()) {
            boolean higher =
                    leader == null || entry.getValue().term() > member(leader).term();
            if (entry.getValue().isLeader() && !paused.contains(entry.getKey()) && higher) {
                leader = entry.getKey();
            }
        }
        return leader;
    }

    /** Proposes a command on one member, without delivering any messages. */
    ScenarioClientRequest propose(String id, String command) {
        ScenarioClientRequest request = new ScenarioClientRequest(command);
        runOn(id, member -> member.propose(request));
        return request;
    }

    ScenarioClientRequest proposeAndDeliver(String id, String command) {
        ScenarioClientRequest request = propose(id, command);
        deliver();
        return request;
    }

    /** Retries a command on the current leader until it is acknowledged or five seconds have passed. */
    ScenarioClientRequest write(String command) {
        ScenarioClientRequest[] last = {new ScenarioClientRequest(command)};
        last[0].reject("no leader");
        runUntil(() -> {
            String leader = leader();
            if (last[0].isDone() && !last[0].isAcknowledged() && leader != null) {
                last[0] = proposeAndDeliver(leader, command);
            }
            return last[0].isAcknowledged();
        });
        return last[0];
    }

    /** Starts a linearizable read on one member. The read must observe every command acknowledged so far. */
    ScenarioClientRequest read(String id) {
        ScenarioClientRequest request = new ScenarioClientRequest("read on " + id);
        Set<String> acknowledged = checker.acknowledged();
        runOn(
                id,
                member -> member.read(request, observed -> {
                    checker.onRead(id, acknowledged, observed);
                    request.acknowledge();
                }));
        return request;
    }

    ScenarioClientRequest changeMembership(String id, String member, boolean add) {
        ScenarioClientRequest request = new ScenarioClientRequest((add ? "add " : "remove ") + member);
        runOn(id, target -> target.changeMembership(request, member, add));
        return request;
    }

    ScenarioClientRequest leave(String id) {
        ScenarioClientRequest request = new ScenarioClientRequest("leave " + id);
        runOn(id, member -> member.leave(request));
        return request;
    }

    /** Called by a member when it acknowledges a command to its client. */
    void onAcknowledged(ScenarioClientRequest request, RaftScenarioMember source) {
        if (!request.isDone()) {
            request.acknowledge();
            long replicas = source.voters().stream()
                    .filter(voter -> storedCommands(voter).contains(request.command()))
                    .count();
            checker.onAcknowledged(request.command(), replicas, source.voters().size());
        }
    }

    private Set<String> storedCommands(String id) {
        RaftScenarioMember member = running.get(id);
        return member != null ? member.storedCommands() : crashedDisks.getOrDefault(id, Set.of());
    }

    /** Checks that a follower still stores the commands that it acknowledged. */
    void expectStored(String id, ScenarioClientRequest... acknowledged) {
        for (ScenarioClientRequest request : acknowledged) {
            if (!storedCommands(id).contains(request.command())) {
                checker.report(DELETED_ENTRY, "member " + id + " lost a stored command: " + request);
            }
        }
    }

    void expectReplicating(String id) {
        if (member(id).appliedCommands().isEmpty()) {
            checker.report(NO_PROGRESS, "member " + id + " has not applied any command");
        }
    }

    void expectProgress(String command) {
        if (!write(command).isAcknowledged()) {
            checker.report(NO_PROGRESS, "'" + command + "' was not acknowledged within " + TIMEOUT_MILLIS + " ms");
        }
    }

    /**
     * Checks that the cluster is correct after healing the network. No acknowledged command may be lost, replicas must
     * agree and writes must succeed.
     */
    void verify() {
        stopHolding();
        heal();
        advance(3000);
        for (String command : checker.acknowledged()) {
            if (running.keySet().stream().noneMatch(id -> storedCommands(id).contains(command))) {
                checker.report(LOST_WRITE, "acknowledged '" + command + "' is stored on none of " + running.keySet());
            }
        }
        expectProgress("final write");
        advance(2000);
        String leader = leader();
        if (leader != null) {
            List<String> state = member(leader).appliedCommands();
            for (String command : checker.acknowledged()) {
                if (state.stream().filter(command::equals).count() != 1) {
                    checker.report(LOST_WRITE, leader + " did not apply '" + command + "' exactly once: " + state);
                }
            }
            for (String id : running.keySet()) {
                List<String> applied = member(id).appliedCommands();
                if (!applied.equals(state)) {
                    checker.report(
                            DIVERGED, id + " applied " + applied + ", but leader " + leader + " applied " + state);
                }
            }
        }
        checker.check();
    }

    @Override
    public void close() {
        List.copyOf(running.keySet()).forEach(this::crash);
    }
}
