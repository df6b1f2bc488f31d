package io.wgfabric.simulation.simulator;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.replica.StateView;
import io.wgfabric.core.state.model.FabricState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates agents that receive netmap updates from the managers. Like {@code NetmapPublisher}, a manager signs a new
 * netmap when its content changes. Like {@code NetmapStream}, it places the netmap in each stream's single slot. A keyed
 * hash replaces the EdDSA signature, which would dominate the run time and guards against attacks that are not
 * simulated.
 */
final class AgentSimulator {
    private static final int MAX_AGENTS = 3;

    private final FabricWorkload workload;
    private final List<SimulatedAgent> agents = new ArrayList<>();
    /** The last netmap that each manager has published since it started. */
    private final Map<String, Netmap> published = new HashMap<>();
    /** The expected netmap for each revision. */
    private final Map<Long, Netmap> expectedNetmaps = new HashMap<>();

    AgentSimulator(FabricWorkload workload) {
        this.workload = workload;
    }

    void add(NodeId node) {
        for (SimulatedAgent agent : agents) {
            if (agent.node().equals(node)) {
                return;
            }
        }
        if (agents.size() < MAX_AGENTS) {
            agents.add(new SimulatedAgent(node));
        }
    }

    /**
     * Returns the netmap derived from the committed state at a revision, or null if the cluster was not yet
     * bootstrapped.
     */
    @Nullable Netmap expectedNetmap(long revision) {
        return expectedNetmaps.computeIfAbsent(
                revision, number -> netmap(workload.checker().stateAt(number)));
    }

    private static @Nullable Netmap netmap(FabricState state) {
        return Netmap.of(new StateView(state)).orElse(null);
    }

    /** Runs a random action on one agent. */
    void runRandomAction(SimulatedCluster cluster, SplittableRandom random) {
        if (agents.isEmpty()) {
            return;
        }
        SimulatedAgent agent = agents.get(random.nextInt(agents.size()));
        int roll = random.nextInt(10);
        if (roll == 0) {
            agent.restart();
        } else {
            if (roll < 5) {
                agent.watch(cluster.randomMember(random).id());
            }
            publish(cluster, agent);
            if (roll < 9) {
                receive(agent);
            }
        }
    }

    /** Reconnects each agent whose manager is down, and delivers pending updates. */
    void runRound(SimulatedCluster cluster, SplittableRandom random) {
        for (SimulatedAgent agent : List.copyOf(agents)) {
            SimulatedRaftMember manager = cluster.member(agent.manager());
            if (manager == null || !manager.isUp()) {
                agent.watch(cluster.randomMember(random).id());
            }
            publish(cluster, agent);
            receive(agent);
        }
    }

    private void receive(SimulatedAgent agent) {
        agent.receive(this);
        if (agent.isRemoved()) {
            agents.remove(agent);
        }
    }

    /** Makes the agent's manager publish the netmap for the state that it has applied. */
    private void publish(SimulatedCluster cluster, SimulatedAgent agent) {
        SimulatedRaftMember member = cluster.member(agent.manager());
        SimulatedProcess process = member == null ? null : member.process();
        if (process == null) {
            return;
        }
        FabricState state = process.replica().state();
        Node node = state.nodes().get(agent.node());
        if (state.cluster() != null && (node == null || !node.isActive())) {
            agent.offerEviction(node == null, state.revision());
            return;
        }
        Netmap current = netmap(state);
        if (current != null) {
            Netmap lastPublished = published.get(agent.manager());
            if (lastPublished == null
                    || !lastPublished.contentEquals(current)
                    || current.stateVersion().isBefore(lastPublished.stateVersion())) {
                lastPublished = current;
                published.put(agent.manager(), current);
            }
            agent.offer(SimulatedAgent.SignedNetmap.of(lastPublished));
        }
    }

    /** Discards a crashed manager's published netmap and disconnects its agents. */
    void onManagerCrash(String manager) {
        published.remove(manager);
        for (SimulatedAgent agent : agents) {
            if (agent.manager().equals(manager)) {
                agent.resetStream();
            }
        }
    }

    boolean areUpToDate() {
        Netmap latest = agents.isEmpty()
                ? null
                : expectedNetmap(workload.checker().latestState().revision().number());
        for (SimulatedAgent agent : agents) {
            if (latest != null && !agent.isUpToDate(latest)) {
                return false;
            }
        }
        return true;
    }
}
