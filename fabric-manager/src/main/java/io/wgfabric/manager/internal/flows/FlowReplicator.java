package io.wgfabric.manager.internal.flows;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.manager.internal.flows.SegmentStore.Range;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the managers' flow histories equal, over datagrams that may be lost or reordered. A manager broadcasts what it
 * accepts, and the others respond with their new position. One that has missed something fetches it a page at a time,
 * so that catching up cannot crowd out Raft. Managers that agree send nothing. Not thread-safe.
 */
final class FlowReplicator {
    private static final int PAGE_WEIGHT = 4_000;
    private static final int PAGE_BYTES = 128 << 10;

    /** An encoded {@link Range}. {@code requester} is null if the sender has just accepted it. */
    private record Transfer(
            FlowCursor after,
            Bytes batches,
            FlowCursor next,
            FlowLosses losses,
            @Nullable String requester) {}

    /**
     * The only message.
     *
     * @param head the position up to which the sender's history is synced
     * @param unavailable whether the sender cannot write or is far behind, so that no acknowledgment should wait for it
     * @param damaged whether the sender's history is damaged
     * @param poll whether all receivers should respond
     * @param fetchFrom the manager that should send the page after {@code head}
     */
    private record Update(
            FlowCursor head,
            boolean unavailable,
            boolean damaged,
            boolean poll,
            @Nullable String fetchFrom,
            @Nullable Transfer transfer) {
        Update {
            Objects.requireNonNull(head);
        }
    }

    private record Peer(FlowCursor head, boolean unavailable, boolean damaged) {}

    private final SegmentStore store;
    private final String self;
    private final Supplier<Set<String>> connected;
    private final Consumer<byte[]> broadcast;
    private final Map<String, Peer> peers = new HashMap<>();
    private final IdentityHashMap<CompletableFuture<Void>, FlowCursor> unacknowledged = new IdentityHashMap<>();
    private boolean fetching;

    /** Whether the last fetched page left this manager behind. */
    private boolean farBehind;

    private FlowCursor announcedAtTick = FlowCursor.START;

    /** What other managers had when they connected or a tick ago, and therefore is not merely in transit. */
    private volatile FlowCursor expected = FlowCursor.START;

    private volatile @Nullable IOException writeFailure;

    FlowReplicator(SegmentStore store, String self, Supplier<Set<String>> connected, Consumer<byte[]> broadcast) {
        this.store = store;
        this.self = self;
        this.connected = connected;
        this.broadcast = broadcast;
    }

    /** Returns the response of a manager whose store is not open. */
    static byte[] unavailableNotice() {
        return Json.write(new Update(FlowCursor.START, true, false, false, null, null));
    }

    SegmentStore store() {
        return store;
    }

    /** Returns whether this manager still lacks older records that another one has. Thread-safe. */
    boolean isCatchingUp() {
        return !store.head().covers(expected);
    }

    /** Returns why the latest write failed, if it did. Thread-safe. */
    @Nullable IOException writeFailure() {
        return writeFailure;
    }

    /** Stores reports. The future completes when a second manager has them too, or none is available. */
    CompletableFuture<Void> accept(List<FlowBatch> reports) {
        Range accepted;
        try {
            accepted = store.accept(reports);
            writeFailure = null;
        } catch (IOException e) {
            writeFailure = e;
            return CompletableFuture.failedFuture(e);
        }
        var acknowledgment = new CompletableFuture<Void>();
        unacknowledged.put(acknowledgment, store.head());
        if (!accepted.batches().isEmpty() && !others().isEmpty()) {
            send(accepted, null);
        }
        acknowledge();
        return acknowledgment;
    }

    void receive(String sender, byte[] message) throws IOException {
        Update update = Json.readTolerant(message, Update.class);
        if (peers.put(sender, new Peer(update.head, update.unavailable, update.damaged)) == null) {
            announcedAtTick = announcedAtTick.merge(update.head);
            expected = announcedAtTick;
        }
        acknowledge();
        boolean respond = update.poll;
        // Otherwise what the sender has in addition is probably about to arrive from a third manager.
        boolean mayFetch = update.poll;
        Transfer transfer = update.transfer;
        if (transfer != null && !store.head().covers(transfer.after)) {
            mayFetch = true;
        } else if (transfer != null && !store.head().covers(transfer.next) && !isIntactElsewhere(update, transfer)) {
            copy(transfer);
            respond = true;
            if (transfer.requester != null) {
                farBehind = isCatchingUp();
                fetching &= !transfer.requester.equals(self);
                mayFetch = true;
            }
        }
        if (self.equals(update.fetchFrom)) {
            send(store.read(update.head, PAGE_WEIGHT), sender);
        }
        boolean fetch =
                mayFetch && !fetching && writeFailure == null && !store.head().covers(update.head);
        fetching |= fetch;
        if (respond || fetch) {
            send(false, fetch ? sender : null, null);
        }
    }

    /** Returns whether a transfer lacks damaged batches that another manager may still have. */
    private boolean isIntactElsewhere(Update update, Transfer transfer) {
        return update.damaged
                && transfer.losses.damaged() > 0
                && others().stream()
                        .anyMatch(other -> !peers.containsKey(other)
                                || (!peer(other).damaged && peer(other).head.covers(transfer.losses.end())));
    }

    private void copy(Transfer transfer) {
        List<FlowBatch> batches = new ArrayList<>();
        byte[] series = transfer.batches.toArray();
        try {
            if (FlowCodec.decode(series, header -> true, batches::add) < series.length) {
                throw new IOException("another manager uses an unknown format; upgrade this one");
            }
            store.copy(new Range(transfer.after, batches, transfer.next), transfer.losses, transfer.requester != null);
            writeFailure = null;
        } catch (IOException e) {
            writeFailure = e;
        }
    }

    /** Makes up for lost messages, and notices managers that have come or gone. */
    void tick() {
        List<String> others = others();
        peers.keySet().retainAll(others);
        acknowledge();
        FlowCursor head = store.head();
        List<String> ahead =
                others.stream().filter(other -> !head.covers(peer(other).head)).toList();
        List<String> intact =
                ahead.stream().filter(other -> !peer(other).damaged).toList();
        List<String> sources = intact.isEmpty() ? ahead : intact;
        fetching = !ahead.isEmpty();
        expected = fetching ? announcedAtTick : head;
        announcedAtTick = peers.values().stream().map(Peer::head).reduce(head, FlowCursor::merge);
        if (others.stream()
                .anyMatch(
                        other -> !peers.containsKey(other) || !peer(other).head.equals(head))) {
            send(true, fetching ? sources.get(ThreadLocalRandom.current().nextInt(sources.size())) : null, null);
        }
    }

    private void acknowledge() {
        List<Peer> available = others().stream()
                .map(this::peer)
                .filter(peer -> !peer.unavailable)
                .toList();
        unacknowledged.forEach((acknowledgment, position) -> {
            if (available.isEmpty() || available.stream().anyMatch(peer -> peer.head.covers(position))) {
                acknowledgment.complete(null);
            }
        });
        unacknowledged.keySet().removeIf(CompletableFuture::isDone);
    }

    private List<String> others() {
        return connected.get().stream().filter(member -> !member.equals(self)).toList();
    }

    private Peer peer(String member) {
        return peers.getOrDefault(member, new Peer(FlowCursor.START, false, false));
    }

    /** Sends as much of a range as fits in a page. The receivers fetch the rest. */
    private void send(Range range, @Nullable String requester) {
        var codec = new FlowCodec();
        var series = new ByteArrayOutputStream();
        int count = 0;
        while (count < range.batches().size() && series.size() < PAGE_BYTES) {
            series.writeBytes(codec.encode(range.batches().get(count++)));
        }
        boolean partial = count < range.batches().size();
        Range sent = partial ? Range.of(range.after(), range.batches().subList(0, count)) : range;
        send(
                partial,
                null,
                new Transfer(
                        sent.after(), Bytes.of(series.toByteArray()), sent.next(), store.lossesIn(sent), requester));
    }

    private void send(boolean poll, @Nullable String fetchFrom, @Nullable Transfer transfer) {
        broadcast.accept(Json.write(new Update(
                store.head(),
                writeFailure != null || (farBehind && isCatchingUp()),
                store.isDamaged(),
                poll,
                fetchFrom,
                transfer)));
    }
}
