package io.wgfabric.jgroups;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jgroups.Address;
import org.jgroups.protocols.TCP;
import org.jgroups.util.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/**
 * TCP with a bounded queue and a thread per destination. JGroups connects and writes on a thread that serves all
 * destinations, so one unreachable member would stall the rest. The protocols above retransmit what is dropped here.
 */
final class QueuedTcp extends TCP {
    private static final int MAX_QUEUED_BYTES = 16 << 20;

    private static final class SendQueue {
        final ArrayDeque<byte[]> packets = new ArrayDeque<>();
        long bytes;
    }

    /** A destination has a queue exactly as long as a thread serves it. */
    private final Map<Address, SendQueue> queues = new HashMap<>();

    private final ExecutorService senders =
            Executors.newCachedThreadPool(new DefaultThreadFactory("fabric-jgroups-sender", true, true));

    @Override
    public void send(Address destination, byte[] data, int offset, int length) {
        byte[] packet = Arrays.copyOfRange(data, offset, offset + length);
        synchronized (queues) {
            SendQueue queue = queues.get(destination);
            if (queue == null) {
                senders.execute(() -> drain(destination));
                queue = new SendQueue();
                queues.put(destination, queue);
            }
            if (queue.bytes < MAX_QUEUED_BYTES) {
                queue.packets.add(packet);
                queue.bytes += length;
            }
        }
    }

    private void drain(Address destination) {
        for (byte[] packet; (packet = next(destination)) != null; ) {
            try {
                super.send(destination, packet, 0, packet.length);
            } catch (Exception e) {
                log.trace("Cannot send to %s: %s", destination, e);
                synchronized (queues) {
                    queues.remove(destination);
                }
                return;
            }
        }
    }

    private byte @Nullable [] next(Address destination) {
        synchronized (queues) {
            SendQueue queue = queues.get(destination);
            if (queue == null || queue.packets.isEmpty()) {
                queues.remove(destination);
                return null;
            }
            byte[] packet = queue.packets.remove();
            queue.bytes -= packet.length;
            return packet;
        }
    }

    /** Keeps connections across views. Closing one can block the view change, and silent ones time out anyway. */
    @Override
    public void retainAll(Collection<Address> members) {}

    /** Skips JGroups' closing message, which blocks behind a stalled write. */
    @Override
    protected void handleDisconnect() {
        connected = false;
        clearConnections(false);
        super.handleDisconnect();
    }

    @Override
    public void destroy() {
        super.destroy();
        senders.shutdownNow();
    }
}
