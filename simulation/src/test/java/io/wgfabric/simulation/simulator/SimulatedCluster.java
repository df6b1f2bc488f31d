package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.RaftCore;
import io.wgfabric.raft.consensus.RaftEntry;
import io.wgfabric.raft.consensus.VoterConfiguration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The members, network, clock and invariant checkers of one simulation run. Not thread-safe. */
final class SimulatedCluster {
    private static final int MAX_MEMBERS = 8;

    final RandomSimulationSettings profile;
    private final SplittableRandom random;
    final SimulationTraceHasher trace = new SimulationTraceHasher();
    final SimulatedNetwork network = new SimulatedNetwork(trace);
    final RaftSafetyChecker raftChecker;
    private final TreeMap<String, SimulatedRaftMember> members = new TreeMap<>();
    private final Set<String> ids = new TreeSet<>();
    final VoterConfiguration initialVoters;
    final StateMachineWorkload workload;
    final SimulatedClients clients;
    private long now;
    private int crashes;

    SimulatedCluster(SimulationScenario scenario) {
        profile = scenario.profile();
        random = new SplittableRandom(scenario.seed() ^ 0x5bd1e995L);
        List<String> voters = new ArrayList<>();
        for (int i = 0; i < profile.initialVoters(); i++) {
            voters.add("m" + i);
        }
        initialVoters = VoterConfiguration.of(voters);
        raftChecker = new RaftSafetyChecker(RaftEntry.configuration(1, 1, initialVoters));
        workload = new StateMachineWorkload(() -> SimulatedManagerClock.trueTime(this), raftChecker::hadSingleVoter);
        clients = new SimulatedClients(this);
        for (int i = 0; i < profile.members(); i++) {
            addMember();
        }
        for (SimulatedRaftMember member : members.values()) {
            member.start(0, random);
        }
        notifyConnectivity();
    }

    private SimulatedRaftMember addMember() {
        String id = "m" + members.size();
        SimulatedRaftMember member = new SimulatedRaftMember(id, this, initialVoters.contains(id), random.nextLong());
        members.put(id, member);
        ids.add(id);
        network.add(id);
        return member;
    }

    Collection<SimulatedRaftMember> members() {
        return members.values();
    }

    Set<String> ids() {
        return ids;
    }

    @Nullable SimulatedRaftMember member(String id) {
        return members.get(id);
    }

    SimulatedReplica newReplica(String member) {
        return profile.fullStack()
                ? new StateMachineReplica(member, workload, raftChecker)
                : new ChecksumStateMachine(member, raftChecker);
    }

    long now() {
        return now;
    }

    int crashes() {
        return crashes;
    }

    void advanceTime(long millis) {
        now += millis;
    }

    void onCrash(SimulatedRaftMember member) {
        crashes++;
        trace.add("end " + member.id());
        clients.onCrash(member.id());
    }

    /**
     * Returns the Raft members that have ever stored the given log entry. This includes members that are down or have
     * lost their disk.
     */
    Set<String> holders(long index, long term) {
        Set<String> holders = new TreeSet<>();
        for (SimulatedRaftMember member : members.values()) {
            if (member.everStored(index, term)) {
                holders.add(member.id());
            }
        }
        return holders;
    }

    SimulatedRaftMember randomMember(SplittableRandom actionRandom) {
        return Objects.requireNonNull(members.get("m" + actionRandom.nextInt(members.size())));
    }

    /** Returns a random running member. Null if a few random picks all hit stopped members. */
    @Nullable SimulatedRaftMember randomLiveMember(SplittableRandom actionRandom) {
        SimulatedRaftMember member = randomMember(actionRandom);
        for (int i = 0; i < 3 && !member.isUp(); i++) {
            member = randomMember(actionRandom);
        }
        return member.isUp() ? member : null;
    }

    @Nullable SimulatedRaftMember leader() {
        SimulatedRaftMember leader = null;
        for (SimulatedRaftMember member : members.values()) {
            SimulatedProcess process = member.process();
            if (process != null
                    && process.core.role() == RaftCore.Role.LEADER
                    && (leader == null || process.core.term() > term(leader))) {
                leader = member;
            }
        }
        return leader;
    }

    private static long term(SimulatedRaftMember member) {
        SimulatedProcess process = member.process();
        return process == null ? 0 : process.core.term();
    }

    /**
     * Runs one step of each thread of a Raft member. The apply and snapshot threads are skipped at random so that they
     * lag.
     */
    void step(SimulatedRaftMember member, int crashPoint, SplittableRandom actionRandom) {
        member.run(crashPoint, actionRandom, process -> {
            process.step();
            if (actionRandom.nextInt(8) != 0) {
                process.apply();
            }
            if (actionRandom.nextInt(4) != 0) {
                process.writeSnapshot();
            }
        });
        clients.runPendingChecks();
    }

    void notifyConnectivity() {
        for (SimulatedRaftMember member : members.values()) {
            TreeSet<String> reachable = new TreeSet<>();
            for (SimulatedRaftMember other : members.values()) {
                if (other.isUp()
                        && !network.isBlocked(member.id(), other.id())
                        && !network.isBlocked(other.id(), member.id())) {
                    reachable.add(other.id());
                }
            }
            SimulatedProcess process = member.process();
            if (process != null) {
                process.setConnected(reachable);
            }
        }
    }

    /**
     * Replaces a member with one that has a new ID. Destroys the old member's disk. Does nothing unless the others
     * still form a quorum.
     */
    void replace(SimulatedRaftMember victim, SplittableRandom actionRandom) {
        if (members.size() >= MAX_MEMBERS || !canLose(victim)) {
            return;
        }
        trace.add("lose " + victim.id());
        victim.destroyDisk(actionRandom);
        addMember().start(0, actionRandom);
        notifyConnectivity();
    }

    /** Erases a member's disk but keeps its ID. Does nothing unless the other intact members form a quorum. */
    void wipe(SimulatedRaftMember victim, SplittableRandom actionRandom) {
        if (canLose(victim)) {
            trace.add("wipe " + victim.id());
            victim.wipe(actionRandom);
        }
    }

    private boolean canLose(SimulatedRaftMember victim) {
        return !victim.isLost() && isQuorum(id -> !id.equals(victim.id()) && isIntact(id));
    }

    /**
     * Returns whether the selected members form a Raft quorum. They must do so in every current or pending voter
     * configuration.
     */
    boolean isQuorum(Predicate<String> included) {
        for (SimulatedRaftMember member : members.values()) {
            VoterConfiguration voters = member.durable().configuration();
            long count = voters.voters().stream().filter(included).count();
            if (!voters.isEmpty() && count < voters.quorumSize()) {
                return false;
            }
        }
        return true;
    }

    boolean isIntact(String id) {
        SimulatedRaftMember member = members.get(id);
        return member != null && member.isIntact();
    }

    /** Returns whether the members with intact disks form a quorum. A voter removal plus a disk loss can prevent it. */
    boolean canRecover() {
        return isQuorum(this::isIntact);
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        for (SimulatedRaftMember member : members.values()) {
            text.append('\n');
            SimulatedProcess process = member.process();
            text.append(process == null ? member.id() + (member.isLost() ? " lost" : " down") : process.toString());
        }
        return text.toString();
    }
}
