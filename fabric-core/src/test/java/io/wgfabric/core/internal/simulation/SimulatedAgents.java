package io.wgfabric.core.internal.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.netmap.Netmap;
import java.util.ArrayList;
import java.util.List;

/**
 * Agents that receive netmaps from random managers, which may be outdated. An agent must never roll back, must accept
 * only committed netmaps, and must be up to date once the faults end. Netmaps are not signed, because signing is slow.
 */
final class SimulatedAgents {
    private static final int MAX_AGENTS = 3;

    private final SimulatedCluster cluster;
    private final List<Agent> agents = new ArrayList<>();

    SimulatedAgents(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    /** Starts an agent with the netmap of the revision at which its node joined, unless enough agents are running. */
    void add(NodeId node, Revision joined) {
        if (agents.size() < MAX_AGENTS) {
            agents.add(new Agent(node, committedNetmap(joined)));
        }
    }

    /** Restarts a random agent, or sends it an update. A restart keeps the netmap, which is stored on disk. */
    void runRandomAction() {
        if (agents.isEmpty()) {
            return;
        }
        Agent agent = agents.get(cluster.random.nextInt(agents.size()));
        if (cluster.random.nextInt(10) == 0) {
            agent.quarantined = false;
        } else {
            sendUpdate(agent);
        }
    }

    void sendUpdates() {
        agents.forEach(this::sendUpdate);
    }

    private void sendUpdate(Agent agent) {
        SimulatedManager manager = cluster.randomManager();
        Netmap netmap = manager.publishNetmap(agent.netmap.stateVersion());
        if (netmap == null) {
            return;
        }
        FabricState state = manager.state();
        Node node = state.nodes().get(agent.node);
        if (node != null && node.isActive()) {
            cluster.network.send(() -> agent.receiveNetmap(netmap));
        } else {
            cluster.network.send(() -> agent.receiveEviction(node == null, state.revision()));
        }
    }

    /** Checks that each agent has the latest netmap or, if its node is not in that netmap, knows of its quarantine. */
    void checkUpToDate() {
        for (Agent agent : agents) {
            Netmap latest = committedNetmap(cluster.checker.latestState().revision());
            // Avoids contentEquals, because the managers rely on it to decide whether to publish.
            boolean hasLatest = agent.netmap.header().equals(latest.header())
                    && agent.netmap.members().equals(latest.members());
            assertTrue(
                    latest.member(agent.node).isEmpty() ? agent.quarantined : hasLatest && !agent.quarantined,
                    "agent " + agent.node + " is outdated after the faults ended");
        }
    }

    private Netmap committedNetmap(Revision revision) {
        return Netmap.of(new ReplicatedStateView(cluster.checker.stateAt(revision)))
                .orElseThrow();
    }

    /** One agent. It must accept the same updates as the real {@code Agent}. */
    private final class Agent {
        private final NodeId node;
        private Netmap netmap;
        private boolean quarantined;

        Agent(NodeId node, Netmap netmap) {
            this.node = node;
            this.netmap = netmap;
        }

        void receiveNetmap(Netmap received) {
            if (received.stateVersion().isBefore(netmap.stateVersion())
                    || received.member(node).isEmpty()) {
                return;
            }
            // Compares plain numbers, so that the check does not depend on the code under test.
            assertTrue(
                    received.revision().number() >= netmap.revision().number(),
                    "agent " + node + " rolled back from revision " + netmap.revision() + " to " + received.revision());
            assertEquals(
                    committedNetmap(received.revision()), received, "agent accepted a netmap that was not committed");
            netmap = received;
            quarantined = false;
        }

        /** Handles the notice that the node was removed or quarantined. An outdated manager's notice is ignored. */
        void receiveEviction(boolean removed, Revision revision) {
            if (revision.isBefore(netmap.revision())) {
                return;
            }
            if (removed) {
                agents.remove(this);
            } else {
                quarantined = true;
            }
        }
    }
}
