package io.wgfabric.manager.internal.configs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapFactory.Audience;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a netmap update stream on a single thread, with a fake client that reads only when told to. */
class NetmapStreamTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    static final NetmapSigner SIGNER = signer();

    private final Deque<Consumer<@Nullable Throwable>> writes = new ArrayDeque<>();
    private final List<String> received = new ArrayList<>();
    private final StringBuilder partial = new StringBuilder();
    private boolean ended;
    private int timedUpdates;

    private static NetmapSigner signer() {
        CertificateAuthority ca = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
        KeyPair pair = KeyPairs.generateEd25519();
        return new NetmapSigner(
                pair.getPrivate(), ca.issueNetmapSigner(CLUSTER, 1, pair.getPublic(), Instant.now()), ca.certificate());
    }

    /** Creates a large netmap whose address pools differ in each revision. */
    private static Netmap netmap(long revision) {
        List<Prefix> pools = IntStream.range(0, 40)
                .mapToObj(i -> Prefix.parse("10." + i + "." + revision % 256 + ".0/24"))
                .toList();
        return new Netmap(CLUSTER, 1, new Revision(revision), 1420, pools, List.of());
    }

    private static NetmapUpdate.WatchPosition position(long revision) {
        return new NetmapUpdate.WatchPosition(new StateVersion(1, new Revision(revision)), SIGNER.id(), null);
    }

    /** Returns a stream whose client has read the first line. */
    private NetmapStream newStream(NetmapUpdate.WatchPosition position) {
        NetmapStream stream = unstartedStream(position);
        stream.start();
        drain();
        assertEquals(NetmapStreamClient.KEEPALIVE, received.remove(received.size() - 1));
        return stream;
    }

    private NetmapStream unstartedStream(NetmapUpdate.WatchPosition position) {
        RestResponse.StreamOutput output = new RestResponse.StreamOutput() {
            @Override
            public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> callback) {
                receive(bytes);
                writes.add(callback);
            }

            @Override
            public void end(@Nullable Throwable failure) {
                ended = true;
            }
        };
        return new NetmapStream(
                NodeId.of(1), position, Instant.MAX, 1, output, Runnable::run, nanos -> timedUpdates++, closed -> {});
    }

    private void receive(ByteBuffer bytes) {
        partial.append(StandardCharsets.UTF_8.decode(bytes));
        int end = partial.indexOf("\n");
        while (end >= 0) {
            received.add(partial.substring(0, end));
            partial.delete(0, end + 1);
            end = partial.indexOf("\n");
        }
    }

    /** Completes all pending writes, as if the client had read them. */
    private void drain() {
        for (var write = writes.poll(); write != null; write = writes.poll()) {
            write.accept(null);
        }
    }

    private List<PublishedNetmap> history(int changes) {
        List<PublishedNetmap> netmaps = new ArrayList<>(List.of(PublishedNetmap.of(netmap(1), SIGNER)));
        for (int revision = 2; revision <= changes + 1; revision++) {
            netmaps.add(netmaps.get(netmaps.size() - 1).next(netmap(revision), SIGNER));
        }
        return netmaps;
    }

    @Test
    void slowClientReceivesMissedUpdates() {
        List<PublishedNetmap> history = history(3);
        NetmapStream stream = newStream(position(1));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(1)));
        assertEquals(1, writes.size());
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(2)));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(3)));
        assertEquals(1, writes.size(), "only one write may be in progress");

        drain();

        assertTrue(received.get(0).startsWith("{\"signature\""));
        assertEquals(2, received.size());
        assertEquals(new StateVersion(1, new Revision(4)), stream.position().version());
        assertFalse(stream.isStalled(0));
    }

    @Test
    void clientFarBehindReceivesOneFullNetmap() {
        List<PublishedNetmap> history = history(60);
        NetmapStream stream = newStream(position(1));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(1)));
        for (PublishedNetmap published : history.subList(2, history.size())) {
            stream.publish(new NetmapUpdate(Audience.ALL, published));
        }

        drain();

        assertEquals(2, received.size(), "expected the in-flight delta followed by one full netmap");
        assertTrue(received.get(1).startsWith("{\"netmap\""));
        assertEquals(new StateVersion(1, new Revision(61)), stream.position().version());
    }

    @Test
    void upToDateClientReceivesNothing() {
        PublishedNetmap published = history(1).get(1);
        NetmapStream stream = newStream(position(2));
        stream.publish(new NetmapUpdate(Audience.ALL, published));
        drain();
        assertEquals(List.of(), received);
        NetmapStream ahead = newStream(position(7));
        ahead.publish(new NetmapUpdate(Audience.ALL, published));
        drain();
        assertEquals(List.of(), received);
    }

    @Test
    void missedDeltasAreCombinedAndShared() {
        List<PublishedNetmap> history = history(3);
        NetmapUpdate latest = new NetmapUpdate(Audience.ALL, history.get(3));
        NetmapUpdate.EncodedUpdate missed = latest.encodeAfter(position(2), null);

        assertSame(bytes(missed), bytes(latest.encodeAfter(position(2), null)));
        assertEquals(
                1, new String(bytes(missed), StandardCharsets.UTF_8).lines().count());
        assertEquals(latest.position(), Objects.requireNonNull(missed).position());
    }

    @Test
    void firstKeepaliveIsSentOnceAndPrecedesPendingUpdate() {
        NetmapStream stream = unstartedStream(position(1));
        stream.publish(new NetmapUpdate(Audience.ALL, history(1).get(1)));
        stream.start();
        drain();
        stream.start();
        assertEquals(2, received.size());
        assertEquals(NetmapStreamClient.KEEPALIVE, received.get(0));
        assertTrue(received.get(1).startsWith("{\"signature\""));
    }

    @Test
    void batchDelayIsLongerWithManyStreamsOrNone() {
        assertEquals(NetmapUpdateSender.IDLE_BATCH_DELAY, NetmapUpdateSender.batchDelay(0));
        assertEquals(NetmapUpdateSender.MIN_BATCH_DELAY, NetmapUpdateSender.batchDelay(1));
        assertEquals(NetmapUpdateSender.MIN_BATCH_DELAY, NetmapUpdateSender.batchDelay(30));
        assertEquals(Duration.ofMillis(150), NetmapUpdateSender.batchDelay(300));
        assertEquals(Duration.ofMillis(500), NetmapUpdateSender.batchDelay(20_000));
    }

    @Test
    void signerChangeSendsFullNetmap() {
        NetmapStream stream =
                newStream(new NetmapUpdate.WatchPosition(new StateVersion(1, new Revision(1)), "another", null));
        stream.publish(new NetmapUpdate(Audience.ALL, history(1).get(1)));
        drain();
        assertTrue(received.get(0).startsWith("{\"netmap\""));
    }

    @Test
    void removedNodeDoesNotReceiveUnsentUpdates() {
        List<PublishedNetmap> history = history(2);
        NetmapStream stream = newStream(position(1));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(1)));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(2)));
        stream.finish("{\"excluded\":\"removed\"}\n".getBytes(StandardCharsets.UTF_8));
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(2)));
        drain();
        assertEquals(2, received.size());
        assertEquals("{\"excluded\":\"removed\"}", received.get(1));
        assertTrue(ended);
    }

    /** Runs the keepalive timer as if the stream had been silent for this long. */
    private static void keepAlive(NetmapStream stream, int silentSeconds) {
        stream.keepAlive(System.nanoTime() + silentSeconds * 1_000_000_000L, NetmapStreamClient.KEEPALIVE_INTERVAL);
    }

    @Test
    void sendsKeepaliveOnlyAfterSilence() {
        NetmapStream stream = newStream(position(1));
        keepAlive(stream, 30);
        assertEquals(List.of(), received);
        keepAlive(stream, 45);
        assertEquals(List.of(NetmapStreamClient.KEEPALIVE), received);
    }

    @Test
    void keepaliveDoesNotDelayNetmapUpdate() {
        List<PublishedNetmap> history = history(1);
        NetmapStream stream = newStream(position(1));
        keepAlive(stream, 45);
        stream.publish(new NetmapUpdate(Audience.ALL, history.get(1)));
        keepAlive(stream, 45);
        drain();
        assertEquals(2, received.size(), "no keepalive should be sent while an update is pending: " + received);
        assertEquals(NetmapStreamClient.KEEPALIVE, received.get(0));
        assertEquals(1, timedUpdates, "keepalives must not count toward update latency");
    }

    @Test
    void encodedUpdatesAreSharedAcrossStreams() {
        NetmapUpdate update = new NetmapUpdate(Audience.ALL, history(1).get(1));
        NetmapUpdate.EncodedUpdate first = update.encodeAfter(position(1), null);
        NetmapUpdate.EncodedUpdate second = update.encodeAfter(position(1), null);
        NetmapUpdate.EncodedUpdate full = update.encodeAfter(NetmapUpdate.WatchPosition.NONE, null);
        assertSame(bytes(first), bytes(second));
        assertSame(bytes(full), bytes(update.encodeAfter(NetmapUpdate.WatchPosition.NONE, null)));
    }

    private static byte[] bytes(NetmapUpdate.@Nullable EncodedUpdate line) {
        return Objects.requireNonNull(line).bytes();
    }
}
