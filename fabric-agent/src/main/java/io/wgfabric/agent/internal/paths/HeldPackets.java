package io.wgfabric.agent.internal.paths;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.wireguard.WireGuardMessageType;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The packets that WireGuard has sent to a peer while the connection has no path yet. Not thread-safe. */
final class HeldPackets {
    /** As many as WireGuard holds during a handshake. */
    private static final int MAX_PACKETS = 128;

    private final Semaphore budget;
    private final BiConsumer<NetworkPath, ByteBuf> sender;
    private final List<byte[]> packets = new ArrayList<>();
    /** The path on which the latest handshake response has already been sent. */
    private @Nullable NetworkPath respondedOn;

    private int sentUnverified;

    /** @param budget one permit for each packet that all connections together may hold */
    HeldPackets(Semaphore budget, BiConsumer<NetworkPath, ByteBuf> sender) {
        this.budget = budget;
        this.sender = sender;
    }

    /** Keeps a copy of a packet, and returns false if there is no room for it. */
    boolean tryHold(ByteBuf packet) {
        if (packets.size() == MAX_PACKETS || !budget.tryAcquire()) {
            return false;
        }
        packets.add(ByteBufUtil.getBytes(packet));
        return true;
    }

    /**
     * Sends a held handshake response ahead, because a busy initiator may not answer a check before its handshake expires.
     *
     * @param path the path of the initiation; the response stays behind unless that is direct
     */
    void sendResponse(ByteBuf response, @Nullable NetworkPath path) {
        respondedOn = path instanceof NetworkPath.Direct ? path : null;
        if (respondedOn != null) {
            sender.accept(respondedOn, response);
        }
    }

    /** Sends each packet once, and keeps it for a verified path. WireGuard discards duplicates. */
    void sendUnverified(NetworkPath path) {
        for (; sentUnverified < packets.size(); sentUnverified++) {
            sender.accept(path, Unpooled.wrappedBuffer(packets.get(sentUnverified)));
        }
    }

    boolean hasSentUnverified() {
        return sentUnverified > 0;
    }

    /** Sends the packets on a verified path, or discards them if that is null. */
    void release(@Nullable NetworkPath path) {
        if (path != null) {
            boolean responded = path.equals(respondedOn);
            packets.stream()
                    .map(Unpooled::wrappedBuffer)
                    .filter(packet -> !responded || WireGuardMessageType.of(packet) != WireGuardMessageType.RESPONSE)
                    .forEach(packet -> sender.accept(path, packet));
        }
        budget.release(packets.size());
        packets.clear();
        respondedOn = null;
        sentUnverified = 0;
    }
}
