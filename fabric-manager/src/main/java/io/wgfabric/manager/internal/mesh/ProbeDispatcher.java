package io.wgfabric.manager.internal.mesh;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.manager.internal.rest.routing.ProblemDetailsException;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeResult;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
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

    /** Datagrams and lines on a watch stream can be dropped, so an instruction is repeated at this interval. */
    private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(1);

    /** These take longer than a node's pings, and less time than a client waits for the response. */
    private static final int ATTEMPTS = 10;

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
    private final Map<Key, BlockingQueue<ProbeResult>> pending = new ConcurrentHashMap<>();

    /** @param streams sends an instruction to a node if it has a watch stream to this manager */
    ProbeDispatcher(Consumer<byte[]> broadcast, BiConsumer<NodeId, ProbeInstruction> streams) {
        this.broadcast = broadcast;
        this.streams = streams;
    }

    /** Makes a node ping a peer, and waits for the result. It is empty if the node does not report in time. */
    Optional<ProbeResult> probe(NodeId node, NodeId peer, Address address) {
        Key key = new Key(node, ThreadLocalRandom.current().nextLong());
        BlockingQueue<ProbeResult> inbox = register(key);
        try {
            ProbeResult result = null;
            for (int attempt = 0; attempt < ATTEMPTS && result == null; attempt++) {
                send(new Message(node, new ProbeInstruction(key.id(), peer, address), null));
                result = inbox.poll(REPEAT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
            }
            return Optional.ofNullable(result);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } finally {
            pending.remove(key);
        }
    }

    private synchronized BlockingQueue<ProbeResult> register(Key key) {
        if (pending.size() >= MAX_PENDING) {
            throw ProblemDetailsException.rateLimited("too many probes are running; retry later");
        }
        return pending.computeIfAbsent(key, _ -> new ArrayBlockingQueue<>(1));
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
        var inbox = result == null ? null : pending.get(new Key(message.node(), result.id()));
        if (result != null && inbox != null) {
            inbox.offer(result);
        }
    }
}
