package io.wgfabric.simulation.simulator;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.state.model.CommandEnvelope;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The client workload for simulations that run the real state machine. A client that gets no response retries through
 * any member with the same request ID. Commands pass through the real codec and are decoded only once.
 */
final class StateMachineWorkload {
    private static final Duration TIMEOUT = Duration.ofMillis(800);

    record DecodedCommand(CommandEnvelope envelope, Bytes fingerprint) {}

    private static final class ClientRequest {
        final Actor actor;
        final RequestId id;
        final Command command;
        int attempts;

        @Nullable CommandOutcome outcome;

        ClientRequest(Actor actor, RequestId id, Command command) {
            this.actor = actor;
            this.id = id;
            this.command = command;
        }
    }

    final StateMachineInvariantChecker checker;
    private final RandomStateCommandGenerator generator = new RandomStateCommandGenerator();
    final AgentSimulator agents = new AgentSimulator(this);
    private final Map<ByteBuffer, DecodedCommand> decodeCache = new HashMap<>();
    private final Map<String, List<ClientRequest>> inFlight = new HashMap<>();
    private final ArrayDeque<ClientRequest> retryQueue = new ArrayDeque<>();
    private final List<ClientRequest> completed = new ArrayList<>();
    private final Map<ClientRequest, String> notApplied = new LinkedHashMap<>();
    private final ClientRequest bootstrapRequest;
    private long requestCount;
    private long acknowledgedRevision;

    StateMachineWorkload(InstantSource trueTime, BooleanSupplier hadSingleVoter) {
        checker = new StateMachineInvariantChecker(trueTime, hadSingleVoter);
        bootstrapRequest = new ClientRequest(
                RandomStateCommandGenerator.SYSTEM, new RequestId("founding"), RandomStateCommandGenerator.bootstrap());
    }

    /**
     * Returns whether command timestamps use the time agreed by the managers. Otherwise they use the proposer's clock.
     */
    boolean usesClusterTime() {
        Cluster cluster = checker.latestState().cluster();
        return cluster != null && cluster.level() >= FeatureLevels.CLUSTER_TIME;
    }

    long acknowledgedRevision() {
        return acknowledgedRevision;
    }

    DecodedCommand decode(byte[] command) {
        return decodeCache.computeIfAbsent(ByteBuffer.wrap(command), bytes -> {
            CommandEnvelope envelope = StateCodec.decodeEnvelope(command);
            return new DecodedCommand(envelope, StateCodec.fingerprint(envelope));
        });
    }

    void submit(
            SimulatedProcess process,
            String member,
            SplittableRandom random,
            ArrayDeque<Runnable> pendingChecks,
            Runnable onAcknowledged) {
        ClientRequest request = nextRequest(random);
        request.attempts++;
        CommandEnvelope envelope = process.clock.createEnvelope(request.actor, request.id, request.command);
        inFlight.computeIfAbsent(member, id -> new ArrayList<>()).add(request);
        CompletableFuture<byte[]> unused = process.requests
                .append(StateCodec.encode(envelope), TIMEOUT)
                .whenComplete((response, failure) -> {
                    pendingChecks.add(() -> onResponse(member, request, response, failure));
                    if (response != null) {
                        pendingChecks.add(onAcknowledged);
                    }
                });
    }

    private void onResponse(
            String member, ClientRequest request, byte @Nullable [] response, @Nullable Throwable failure) {
        if (!Objects.requireNonNull(inFlight.get(member)).remove(request)) {
            return; // the process crashed, so the outcome is unknown and a retry is queued
        }
        if (response != null) {
            checkOutcome(request, StateCodec.decodeOutcome(response));
        } else if (failure != null) {
            onFailure(request, failure);
        }
    }

    private ClientRequest nextRequest(SplittableRandom random) {
        ClientRequest retry = retryQueue.poll();
        if (retry != null) {
            return retry;
        }
        Cluster cluster = checker.latestState().cluster();
        if (cluster == null) {
            return bootstrapRequest;
        }
        if (cluster.level() < FeatureLevels.LATEST) {
            return newRequest(RandomStateCommandGenerator.SYSTEM, new InternalCommand.RaiseLevel(FeatureLevels.LATEST));
        }
        if (!completed.isEmpty() && random.nextInt(8) == 0) {
            return completed.get(random.nextInt(completed.size())); // retry as if the response had been lost
        }
        RandomStateCommandGenerator.GeneratedCommand generated = generator.next(checker.latestState(), random);
        return newRequest(generated.actor(), generated.command());
    }

    private ClientRequest newRequest(Actor actor, Command command) {
        return new ClientRequest(actor, new RequestId("r" + ++requestCount), command);
    }

    private void checkOutcome(ClientRequest request, CommandOutcome outcome) {
        CommandOutcome previous = request.outcome;
        if (previous != null && !previous.equals(outcome)) {
            throw new InvariantViolationException("request " + request.id + " received two different responses");
        }
        if (!outcome.equals(checker.outcomeOf(request.actor, request.id))) {
            throw new InvariantViolationException("request " + request.id + " was acknowledged but not applied");
        }
        request.outcome = outcome;
        completed.add(request);
        acknowledgedRevision = Math.max(acknowledgedRevision, outcome.revision().number());
        if (outcome instanceof CommandOutcome.Accepted && request.command instanceof InternalCommand.JoinNode join) {
            agents.add(join.node());
        }
    }

    private void onFailure(ClientRequest request, Throwable failure) {
        if (failure instanceof ReplicatedLogException logException
                && logException.outcome() == ReplicatedLogException.Outcome.NOT_APPLIED) {
            if (request.attempts == 1 && request != bootstrapRequest) {
                notApplied.put(request, String.valueOf(logException.getMessage()));
            }
        } else {
            retryQueue.add(request);
        }
    }

    /** Queues a crashed member's in-flight requests for retry. Their outcome is unknown. */
    void onCrash(String member) {
        List<ClientRequest> orphaned = inFlight.remove(member);
        if (orphaned != null) {
            retryQueue.addAll(orphaned);
        }
        inFlight.put(member, new ArrayList<>());
    }

    /** Checks that every request for which a client was told "not applied" is indeed absent from the state. */
    void checkFinalState(SimulatedCluster cluster) {
        notApplied.forEach((request, reason) -> {
            if (checker.outcomeOf(request.actor, request.id) != null) {
                throw new InvariantViolationException(
                        "request " + request.id + " was applied although it was reported as not applied: " + reason);
            }
        });
        checker.checkFinalState(cluster);
    }
}
