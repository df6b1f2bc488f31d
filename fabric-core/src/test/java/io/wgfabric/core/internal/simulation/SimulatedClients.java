package io.wgfabric.core.internal.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.api.Actor;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.state.FabricState;
import java.util.ArrayList;
import java.util.List;

/**
 * Clients that bootstrap the cluster and then submit random commands. They retry through any
 * manager with the same request ID, possibly while an earlier attempt is still in flight.
 */
final class SimulatedClients {
    private record Request(Actor actor, RequestId id, Command command) {}

    private final SimulatedCluster cluster;
    private final SimulatedAgents agents;
    private final RandomStateCommandGenerator generator = new RandomStateCommandGenerator();
    private final List<Request> requests = new ArrayList<>();

    /** The requests that have not received a response. */
    private final List<Request> pending = new ArrayList<>();

    SimulatedClients(SimulatedCluster cluster, SimulatedAgents agents) {
        this.cluster = cluster;
        this.agents = agents;
    }

    void submitNewRequest() {
        FabricState state = cluster.checker.latestState();
        if (state.cluster() == null) {
            submit(RandomStateCommandGenerator.SYSTEM, RandomStateCommandGenerator.bootstrap());
        } else {
            RandomStateCommandGenerator.GeneratedCommand generated = generator.next(state, cluster.random);
            submit(generated.actor(), generated.command());
        }
    }

    private void submit(Actor actor, Command command) {
        Request request = new Request(actor, new RequestId("r" + requests.size()), command);
        requests.add(request);
        pending.add(request);
        send(request);
    }

    /** Retries a pending request. Sometimes retries any earlier one instead, as a client with a long timeout would. */
    void retryRandomRequest() {
        List<Request> candidates = cluster.random.nextInt(3) == 0 ? requests : pending;
        if (!candidates.isEmpty()) {
            send(candidates.get(cluster.random.nextInt(candidates.size())));
        }
    }

    void retryPendingRequests() {
        pending.forEach(this::send);
    }

    private void send(Request request) {
        cluster.randomManager()
                .propose(
                        request.actor(),
                        request.id(),
                        request.command(),
                        response -> receive(request, StateCodec.decodeOutcome(response)));
    }

    private void receive(Request request, CommandOutcome outcome) {
        cluster.checker.checkResponse(request.actor(), request.id(), outcome);
        if (pending.remove(request)
                && outcome instanceof CommandOutcome.Accepted
                && request.command() instanceof JoinNode join) {
            agents.add(join.node(), outcome.revision());
        }
    }

    void checkNoRequestIsPending() {
        assertEquals(List.of(), pending, "requests received no response after the faults ended");
    }
}
