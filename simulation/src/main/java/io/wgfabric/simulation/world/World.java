package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.RaftCore;
import io.wgfabric.jgroups.raft.RaftEntry;
import io.wgfabric.jgroups.raft.VoterConfiguration;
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

/**
 * The members, the network, the clock and the checkers of one run. Not thread-safe, but several worlds may run at once.
 */
final class World {
    private static final int MOST_MEMBERS = 8;

    private final Profile profile;
    private final SplittableRandom random;
    private final Trace trace = new Trace();
    private final SimulatedNetwork network = new SimulatedNetwork(trace);
    private final RaftChecker raft;
    private final TreeMap<String, SimulatedMember> members = new TreeMap<>();
    private final Set<String> ids = new TreeSet<>();
    private final VoterConfiguration founders;
    private final FabricCallers fabric;
    private final Clients clients;
    private long now;
    private int crashes;

    World(Scenario scenario) {
        profile = scenario.profile();
        random = new SplittableRandom(scenario.seed() ^ 0x5bd1e995L);
        List<String> voters = new ArrayList<>();
        for (int i = 0; i < profile.founders(); i++) {
            voters.add("m" + i);
        }
        founders = VoterConfiguration.of(voters);
        raft = new RaftChecker(RaftEntry.configuration(1, 1, founders));
        fabric = new FabricCallers(() -> WorldClock.truth(this), raft::hadOneVoter);
        clients = new Clients(this);
        for (int i = 0; i < profile.members(); i++) {
            add();
        }
        for (SimulatedMember member : members.values()) {
            member.start(0, random);
        }
        tellConnected();
    }

    private SimulatedMember add() {
        String id = "m" + members.size();
        SimulatedMember member = new SimulatedMember(id, this, founders.contains(id), random.nextLong());
        members.put(id, member);
        ids.add(id);
        network.add(id);
        return member;
    }

    Profile profile() {
        return profile;
    }

    VoterConfiguration founders() {
        return founders;
    }

    SimulatedNetwork network() {
        return network;
    }

    RaftChecker raft() {
        return raft;
    }

    FabricCallers fabric() {
        return fabric;
    }

    Clients clients() {
        return clients;
    }

    Trace trace() {
        return trace;
    }

    Collection<SimulatedMember> members() {
        return members.values();
    }

    Set<String> ids() {
        return ids;
    }

    @Nullable SimulatedMember member(String id) {
        return members.get(id);
    }

    WorldReplica newReplica(String member) {
        return profile.whole() ? new FabricReplica(member, fabric, raft) : new OpaqueReplica(member, raft);
    }

    long now() {
        return now;
    }

    int crashes() {
        return crashes;
    }

    void pass(long millis) {
        now += millis;
    }

    /** Notes that a member's process has ended. */
    void ended(SimulatedMember member) {
        crashes++;
        trace.add("end " + member.id());
        clients.ended(member.id());
    }

    /**
     * Returns the members that have this entry on disk, whether they are up or not. A lost disk counts with what it
     * had.
     */
    Set<String> holders(long index, long term) {
        Set<String> holders = new TreeSet<>();
        for (SimulatedMember member : members.values()) {
            if (member.had(index, term)) {
                holders.add(member.id());
            }
        }
        return holders;
    }

    SimulatedMember pick(SplittableRandom dice) {
        return Objects.requireNonNull(members.get("m" + dice.nextInt(members.size())));
    }

    /** Returns a member that runs, if a few tries find one. */
    @Nullable SimulatedMember pickUp(SplittableRandom dice) {
        SimulatedMember found = pick(dice);
        for (int i = 0; i < 3 && !found.isUp(); i++) {
            found = pick(dice);
        }
        return found.isUp() ? found : null;
    }

    @Nullable SimulatedMember leader() {
        SimulatedMember found = null;
        for (SimulatedMember member : members.values()) {
            SimulatedProcess process = member.process();
            if (process != null
                    && process.core().role() == RaftCore.Role.LEADER
                    && (found == null || process.core().term() > term(found))) {
                found = member;
            }
        }
        return found;
    }

    private static long term(SimulatedMember member) {
        SimulatedProcess process = member.process();
        return process == null ? 0 : process.core().term();
    }

    /** Lets the threads of a process run; the slower ones may lag behind. */
    void step(SimulatedMember member, int fuse, SplittableRandom dice) {
        member.run(fuse, dice, process -> {
            process.step();
            if (dice.nextInt(8) != 0) {
                process.apply();
            }
            if (dice.nextInt(4) != 0) {
                process.write();
            }
        });
        clients.settle();
    }

    void tellConnected() {
        for (SimulatedMember member : members.values()) {
            TreeSet<String> reachable = new TreeSet<>();
            for (SimulatedMember other : members.values()) {
                if (other.isUp()
                        && !network.isCut(member.id(), other.id())
                        && !network.isCut(other.id(), member.id())) {
                    reachable.add(other.id());
                }
            }
            SimulatedProcess process = member.process();
            if (process != null) {
                process.connected(reachable);
            }
        }
    }

    /**
     * Loses a member's disk for good, if the others can still be a majority in every configuration that is or may yet
     * be in force. A new member comes, with an id of its own.
     */
    void replace(SimulatedMember victim, SplittableRandom dice) {
        if (members.size() >= MOST_MEMBERS || victim.isLost()) {
            return;
        }
        if (!suffice(id -> !id.equals(victim.id()) && isIntact(id))) {
            return;
        }
        trace.add("lose " + victim.id());
        victim.lose(dice);
        add().start(0, dice);
        tellConnected();
    }

    /** Loses a disk under the same condition, but the member comes back with an empty one and its old id. */
    void wipe(SimulatedMember victim, SplittableRandom dice) {
        if (!victim.isLost() && suffice(id -> !id.equals(victim.id()) && isIntact(id))) {
            trace.add("wipe " + victim.id());
            victim.wipe(dice);
        }
    }

    /** Returns whether these are a majority in every configuration that is or may yet be in force. */
    boolean suffice(Predicate<String> some) {
        for (SimulatedMember member : members.values()) {
            VoterConfiguration voters = member.holding().configuration();
            long count = voters.voters().stream().filter(some).count();
            if (!voters.isEmpty() && count < voters.quorumSize()) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether others may count on what this member says. */
    boolean isIntact(String id) {
        SimulatedMember member = members.get(id);
        return member != null && member.isIntact();
    }

    /**
     * Returns whether the members with intact disks are still a majority. They may not be, if a removal of a voter that
     * was long on its way met a lost disk.
     */
    boolean canRecover() {
        return suffice(this::isIntact);
    }

    String describe() {
        StringBuilder text = new StringBuilder();
        for (SimulatedMember member : members.values()) {
            text.append('\n');
            SimulatedProcess process = member.process();
            text.append(process == null ? member.id() + (member.isLost() ? " lost" : " down") : process.toString());
        }
        return text.toString();
    }
}
