package io.wgfabric.manager.internal.mesh;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeResult;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Delivers probe instructions to nodes and collects their results. The operator, the node's watch stream and the result
 * may each reach a different manager, so both messages are broadcast. Thread-safe.
 */
final class ProbeDispatcher {
    static final int MAX_PENDING = 64;

    /** Longer than a node's pings take, and shorter than a client waits for the response. */
    private static final long TIMEOUT_SECONDS = 10;

    /** Datagrams and lines on a watch stream can be dropped, so instructions are repeated. */
    private static final Executor REPEAT_TIMER = CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);

    static final String TOPIC = "probe";

    /** A datagram between managers: an instruction for a node, or a result from it. */
    record Message(
            NodeId node,
            @Nullable ProbeInstruction instruction,
            @Nullable ProbeResult result) {
        Message {
            Objects.requireNonNull(node);
        }
    }

    /** Includes the node, so that no other node can supply the result. */
    private record Key(NodeId node, long id) {}

    private final Consumer<byte[]> broadcast;
    private final BiConsumer<NodeId, ProbeInstruction> streams;
    private final Map<Key, CompletableFuture<Optional<ProbeResult>>> pending = new ConcurrentHashMap<>();

    /** @param streams sends an instruction to a node if it has a watch stream to this manager */
    ProbeDispatcher(Consumer<byte[]> broadcast, BiConsumer<NodeId, ProbeInstruction> streams) {
        this.broadcast = broadcast;
        this.streams = streams;
    }

    /** Makes a node ping a peer. The result is empty if the node does not report in time. */
    synchronized CompletableFuture<Optional<ProbeResult>> probe(NodeId node, NodeId peer, Address address) {
        if (pending.size() >= MAX_PENDING) {
            throw ProblemDetailsException.rateLimited("too many probes are running; retry later");
        }
        Key key = new Key(node, ThreadLocalRandom.current().nextLong());
        CompletableFuture<Optional<ProbeResult>> result = new CompletableFuture<>();
        pending.put(key, result);
        var finished = result.completeOnTimeout(Optional.empty(), TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .whenComplete((value, failure) -> pending.remove(key));
        sendWhilePending(key, new Message(node, new ProbeInstruction(key.id(), peer, address), null));
        return finished;
    }

    private void sendWhilePending(Key key, Message message) {
        if (pending.containsKey(key)) {
            send(message);
            REPEAT_TIMER.execute(() -> sendWhilePending(key, message));
        }
    }

    void onResult(NodeId node, ProbeResult result) {
        send(new Message(node, null, result));
    }

    private void send(Message message) {
        deliver(message);
        broadcast.accept(Json.write(message));
    }

    /** Handles a datagram from another manager. Ignores malformed ones. */
    void onDatagram(byte[] datagram) {
        Message message;
        try {
            message = Json.readTolerant(datagram, Message.class);
        } catch (JacksonException | IllegalArgumentException e) {
            return;
        }
        deliver(message);
    }

    private void deliver(Message message) {
        ProbeInstruction instruction = message.instruction();
        if (instruction != null) {
            streams.accept(message.node(), instruction);
        }
        ProbeResult result = message.result();
        var waiting = result == null ? null : pending.get(new Key(message.node(), result.id()));
        if (waiting != null) {
            waiting.complete(Optional.ofNullable(result));
        }
    }
}
