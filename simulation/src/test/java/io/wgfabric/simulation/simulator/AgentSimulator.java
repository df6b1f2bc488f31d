package io.wgfabric.simulation.simulator;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.node.Node;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.replica.ReplicatedStateView;
import io.wgfabric.core.state.model.FabricState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Simulates agents that receive their network configuration (netmap) from the managers. It mirrors {@code
 * NetmapPublisher} and {@code NetmapStream}, but a keyed hash replaces the slow EdDSA signature.
 */
final class AgentSimulator {
    private static final int MAX_AGENTS = 3;

    private final StateMachineWorkload workload;
    private final List<SimulatedAgent> agents = new ArrayList<>();
    /** The last netmap that each manager has published. Only netmaps since the manager's last start count. */
    private final Map<String, Netmap> published = new HashMap<>();

    private final Map<Long, Netmap> expectedNetmaps = new HashMap<>();

    AgentSimulator(StateMachineWorkload workload) {
        this.workload = workload;
    }

    void add(NodeId node) {
        if (agents.size() < MAX_AGENTS
                && agents.stream().noneMatch(agent -> agent.node().equals(node))) {
            agents.add(new SimulatedAgent(node));
        }
    }

    /** Returns the expected netmap at a committed state revision. Null before bootstrap. */
    @Nullable Netmap expectedNetmap(long revision) {
        return expectedNetmaps.computeIfAbsent(revision, number -> netmap(workload.checker.stateAt(number)));
    }

    private static @Nullable Netmap netmap(FabricState state) {
        return Netmap.of(new ReplicatedStateView(state)).orElse(null);
    }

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

    private void publish(SimulatedCluster cluster, SimulatedAgent agent) {
        SimulatedRaftMember member = cluster.member(agent.manager());
        SimulatedProcess process = member == null ? null : member.process();
        if (process == null) {
            return;
        }
        FabricState state = process.replica.state();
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

    /** Disconnects the agents of a crashed manager. Also forgets the netmaps that the manager published. */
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
                : expectedNetmap(workload.checker.latestState().revision().number());
        return latest == null || agents.stream().allMatch(agent -> agent.isUpToDate(latest));
    }
}
