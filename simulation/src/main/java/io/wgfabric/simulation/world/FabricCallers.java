package io.wgfabric.simulation.world;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RequestId;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.log.LogException;
import io.wgfabric.core.state.CommandEnvelope;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.InternalCommand;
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
 * The callers of a fabric. They ask for commands, and a caller that did not hear an answer asks again under the same
 * request id, through any member. The real codec encodes and decodes, each command once.
 */
final class FabricCallers {
    private static final Duration PATIENCE = Duration.ofMillis(800);

    /** @param fingerprint the result of {@link StateCodec#fingerprint} */
    record Decoded(CommandEnvelope envelope, Bytes fingerprint) {}

    /** An intention of a caller. */
    private static final class Wish {
        final Actor actor;
        final RequestId request;
        final Command command;
        int tries;

        @Nullable Outcome answer;

        Wish(Actor actor, RequestId request, Command command) {
            this.actor = actor;
            this.request = request;
            this.command = command;
        }
    }

    private final FabricChecker checker;
    private final FabricCommands commands = new FabricCommands();
    private final Agents agents = new Agents(this);
    private final Map<ByteBuffer, Decoded> decoded = new HashMap<>();
    private final Map<String, List<Wish>> waiting = new HashMap<>();
    private final ArrayDeque<Wish> unknown = new ArrayDeque<>();
    private final List<Wish> answered = new ArrayList<>();
    private final Map<Wish, String> denied = new LinkedHashMap<>();
    private final Wish founding;
    private long requests;
    private long acknowledged;

    /**
     * @param truth the correct time
     * @param single whether there was only one voter at any time
     */
    FabricCallers(InstantSource truth, BooleanSupplier single) {
        checker = new FabricChecker(truth, single);
        founding = new Wish(FabricCommands.SYSTEM, new RequestId("founding"), FabricCommands.bootstrap());
    }

    FabricChecker checker() {
        return checker;
    }

    Agents agents() {
        return agents;
    }

    /** Returns whether the state goes by agreed time, and no longer by the proposer's alone. */
    boolean goesByAgreedTime() {
        Cluster cluster = checker.newest().cluster();
        return cluster != null && cluster.level() >= FeatureLevels.CLUSTER_TIME;
    }

    /** Returns the highest revision that any caller was told. */
    long acknowledged() {
        return acknowledged;
    }

    Decoded decode(byte[] command) {
        return decoded.computeIfAbsent(ByteBuffer.wrap(command), bytes -> {
            CommandEnvelope envelope = StateCodec.decodeEnvelope(command);
            return new Decoded(envelope, StateCodec.fingerprint(envelope));
        });
    }

    /** Sends a command to a member; the answer is checked later. */
    void submit(
            World world,
            SimulatedProcess process,
            SimulatedMember member,
            SplittableRandom dice,
            ArrayDeque<Runnable> told,
            Runnable acknowledged) {
        Wish wish = choose(dice);
        wish.tries++;
        CommandEnvelope envelope = process.clock().stamp(wish.actor, wish.request, wish.command);
        waiting.computeIfAbsent(member.id(), id -> new ArrayList<>()).add(wish);
        CompletableFuture<byte[]> unused = process.requests()
                .append(StateCodec.encode(envelope), PATIENCE)
                .whenComplete((answer, failure) -> {
                    told.add(() -> heard(member.id(), wish, answer, failure));
                    if (answer != null) {
                        told.add(acknowledged);
                    }
                });
    }

    private void heard(String member, Wish wish, byte @Nullable [] answer, @Nullable Throwable failure) {
        if (!Objects.requireNonNull(waiting.get(member)).remove(wish)) {
            return; // the caller has ended with its process, and the wish is one of unknown outcome
        }
        if (answer != null) {
            told(wish, StateCodec.decodeOutcome(answer));
        } else if (failure != null) {
            failed(wish, failure);
        }
    }

    private Wish choose(SplittableRandom dice) {
        Wish again = unknown.poll();
        if (again != null) {
            return again;
        }
        Cluster cluster = checker.newest().cluster();
        if (cluster == null) {
            return founding;
        }
        if (cluster.level() < FeatureLevels.LATEST) {
            return new Wish(
                    FabricCommands.SYSTEM,
                    new RequestId("r" + ++requests),
                    new InternalCommand.RaiseLevel(FeatureLevels.LATEST));
        }
        if (!answered.isEmpty() && dice.nextInt(8) == 0) {
            return answered.get(dice.nextInt(answered.size())); // this caller has lost its answer
        }
        FabricCommands.Asked asked = commands.next(checker.newest(), dice);
        return new Wish(asked.actor(), new RequestId("r" + ++requests), asked.command());
    }

    private void told(Wish wish, Outcome outcome) {
        Outcome before = wish.answer;
        if (before != null && !before.equals(outcome)) {
            throw new Violation("request " + wish.request + " was answered twice and differently");
        }
        if (!outcome.equals(checker.answerTo(wish.actor, wish.request))) {
            throw new Violation("request " + wish.request + " was acknowledged but is not applied");
        }
        wish.answer = outcome;
        answered.add(wish);
        acknowledged = Math.max(acknowledged, outcome.revision().number());
        if (outcome instanceof Outcome.Accepted && wish.command instanceof InternalCommand.JoinNode join) {
            agents.add(join.node());
        }
    }

    private void failed(Wish wish, Throwable failure) {
        if (failure instanceof LogException log && log.outcome() == LogException.Outcome.NOT_APPLIED) {
            if (wish.tries == 1 && wish != founding) {
                denied.put(wish, String.valueOf(log.getMessage()));
            }
        } else {
            unknown.add(wish);
        }
    }

    /** Keeps the requests to a process that has ended for another try, since their callers do not know the outcome. */
    void ended(String member) {
        List<Wish> left = waiting.remove(member);
        if (left != null) {
            unknown.addAll(left);
        }
        waiting.put(member, new ArrayList<>());
    }

    /** Checks at the end that no command is applied of which a caller was told that it is not. */
    void finish(World world) {
        denied.forEach((wish, why) -> {
            if (checker.answerTo(wish.actor, wish.request) != null) {
                throw new Violation("request " + wish.request + " was said not to be applied, but is: " + why);
            }
        });
        checker.finish(world);
    }
}
