package io.wgfabric.raft.scenario;

import io.wgfabric.raft.scenario.RaftScenarioNetwork.Envelope;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A running Raft member under the control of a scenario test. Any method may throw {@link SimulatedCrash}, after which
 * the process is gone but its written data remains.
 */
interface RaftScenarioMember {

    /** Sets the members that this member can reach. The list includes this member and is ordered oldest first. */
    void connect(List<String> reachable);

    void receive(Envelope envelope);

    void tick(long millis);

    /** Makes this member stop assuming that the leader is alive. Simulates one election timeout of silence. */
    void expireLeaderLease();

    /**
     * Runs one election attempt.
     *
     * @param deliver delivers the messages among the participants that match a filter
     * @param whileCollectingVotes runs after votes have been requested and before any arrives
     */
    void campaign(Consumer<Predicate<Envelope>> deliver, Runnable whileCollectingVotes);

    boolean isLeader();

    long term();

    /** Submits a command to this Raft member only. */
    void propose(ScenarioClientRequest request);

    void read(ScenarioClientRequest request, Consumer<List<String>> onResult);

    void changeMembership(ScenarioClientRequest request, String member, boolean add);

    /** Removes this member from the Raft voters. Follows the documented procedure of the implementation under test. */
    void leave(ScenarioClientRequest request);

    void snapshot();

    List<String> appliedCommands();

    /** Returns the commands on this member's disk. */
    Set<String> storedCommands();

    Collection<String> voters();

    /** Makes this member crash after the given number of further disk writes. */
    void crashAt(int operation);

    /** Sets a one-time hook that runs just before this member writes the next entries to its log. */
    void beforeAppend(Runnable hook);

    /** Kills the process, like {@code kill -9}. */
    void crash();
}
