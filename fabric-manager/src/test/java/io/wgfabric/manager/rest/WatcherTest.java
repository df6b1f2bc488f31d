package io.wgfabric.manager.rest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.ClusterId;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Revision;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapSigner;
import io.wgfabric.core.netmap.PublishedNetmap;
import io.wgfabric.manager.http.RestResponse;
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

/** Tests one stream and a client that reads when the test says so; all run on the test's thread. */
class WatcherTest {
    private static final ClusterId CLUSTER = ClusterId.of(1);
    private static final NetmapSigner SIGNER = signer();

    private final Deque<Consumer<@Nullable Throwable>> writes = new ArrayDeque<>();
    private final List<String> received = new ArrayList<>();
    private final StringBuilder partial = new StringBuilder();
    private boolean over;
    private int timed;

    private static NetmapSigner signer() {
        CertificateAuthority authority = CertificateAuthority.create(CLUSTER, KeyPairs.generateP256(), Instant.now());
        KeyPair pair = KeyPairs.generateEd25519();
        return new NetmapSigner(
                pair.getPrivate(),
                authority.issueNetmapSigner(CLUSTER, 1, pair.getPublic(), Instant.now()),
                authority.certificate());
    }

    /**
     * Makes a configuration for a revision. Each revision has another header, with so many pools that a full
     * configuration is long.
     */
    private static Netmap netmap(long revision) {
        List<Prefix> pools = IntStream.range(0, 40)
                .mapToObj(i -> Prefix.parse("10." + i + "." + revision % 256 + ".0/24"))
                .toList();
        return new Netmap(CLUSTER, 1, new Revision(revision), 1420, pools, List.of());
    }

    private static Announcement.Told told(long revision) {
        return new Announcement.Told(new StateVersion(1, new Revision(revision)), SIGNER.id());
    }

    private Watcher watcher(Announcement.Told told) {
        RestResponse.StreamOutput output = new RestResponse.StreamOutput() {
            @Override
            public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> done) {
                receive(bytes);
                writes.add(done);
            }

            @Override
            public void end(@Nullable Throwable failure) {
                over = true;
            }
        };
        return new Watcher(NodeId.of(1), told, Instant.MAX, 1, output, Runnable::run, nanos -> timed++, ended -> {});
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

    /** Lets the client read all that there is. */
    private void drain() {
        for (var write = writes.poll(); write != null; write = writes.poll()) {
            write.accept(null);
        }
    }

    private List<PublishedNetmap> history(int changes) {
        List<PublishedNetmap> all = new ArrayList<>(List.of(PublishedNetmap.of(netmap(1), SIGNER)));
        for (int revision = 2; revision <= changes + 1; revision++) {
            all.add(all.get(all.size() - 1).next(netmap(revision), SIGNER));
        }
        return all;
    }

    @Test
    void aSlowClientGetsWhatItMissedOnceItReads() {
        List<PublishedNetmap> history = history(3);
        Watcher watcher = watcher(told(1));
        watcher.announce(new Announcement(history.get(1)));
        assertEquals(1, writes.size());
        watcher.announce(new Announcement(history.get(2)));
        watcher.announce(new Announcement(history.get(3)));
        assertEquals(1, writes.size(), "one write at a time");
        PublishedNetmap newest = history.get(3);
        StateVersion second = new StateVersion(1, new Revision(2));
        boolean kept = newest.nextDelta(second) != null;

        drain();

        assertTrue(received.get(0).startsWith("{\"signature\""));
        assertEquals(kept ? 3 : 2, received.size());
        assertEquals(new StateVersion(1, new Revision(4)), watcher.told().seen());
        assertFalse(watcher.isStalled(0));
    }

    @Test
    void aClientThatIsFarBehindGetsOneFullConfigurationAndNotWhatItMissed() {
        List<PublishedNetmap> history = history(60);
        Watcher watcher = watcher(told(1));
        watcher.announce(new Announcement(history.get(1)));
        for (PublishedNetmap published : history.subList(2, history.size())) {
            watcher.announce(new Announcement(published));
        }

        drain();

        assertEquals(2, received.size(), "the line that was on its way, and one for all the rest");
        assertTrue(received.get(1).startsWith("{\"netmap\""));
        assertEquals(new StateVersion(1, new Revision(61)), watcher.told().seen());
    }

    @Test
    void whoKnowsItAlreadyIsToldNothing() {
        PublishedNetmap published = history(1).get(1);
        Watcher watcher = watcher(told(2));
        watcher.announce(new Announcement(published));
        drain();
        assertEquals(List.of(), received);
        Watcher ahead = watcher(told(7));
        ahead.announce(new Announcement(published));
        drain();
        assertEquals(List.of(), received);
    }

    @Test
    void whatHappenedMeanwhileIsSentAtOnceAndSharedByThoseWhoMissedTheSame() {
        List<PublishedNetmap> history = history(3);
        Announcement newest = new Announcement(history.get(3));
        Announcement.Lines missed = newest.after(told(2));

        assertSame(bytes(missed), bytes(newest.after(told(2))));
        assertEquals(
                2, new String(bytes(missed), StandardCharsets.UTF_8).lines().count());
        assertEquals(told(4), Objects.requireNonNull(missed).then());
    }

    @Test
    void aStreamThatHasNothingToTellBeginsWithASignOfLife() {
        Watcher watcher = watcher(told(2));
        watcher.announce(new Announcement(history(1).get(1)));
        assertEquals(List.of(), received);

        watcher.greet("{\"ping\":1}\n".getBytes(StandardCharsets.UTF_8));
        watcher.greet("{\"ping\":2}\n".getBytes(StandardCharsets.UTF_8));
        drain();

        assertEquals(List.of("{\"ping\":1}"), received);
    }

    @Test
    void newsAreSignOfLifeEnough() {
        Watcher watcher = watcher(told(1));
        watcher.announce(new Announcement(history(1).get(1)));
        watcher.greet("{\"ping\":1}\n".getBytes(StandardCharsets.UTF_8));
        drain();
        assertEquals(1, received.size());
        assertTrue(received.get(0).startsWith("{\"signature\""));
    }

    @Test
    void changesAreGatheredLongerWhereManyListenOrNobody() {
        assertEquals(WatchHub.UNHEARD, WatchHub.together(0));
        assertEquals(WatchHub.TOGETHER, WatchHub.together(1));
        assertEquals(WatchHub.TOGETHER, WatchHub.together(30));
        assertEquals(Duration.ofMillis(150), WatchHub.together(300));
        assertEquals(Duration.ofMillis(500), WatchHub.together(20_000));
    }

    @Test
    void anotherSignerShowsItsCertificate() {
        Watcher watcher = watcher(new Announcement.Told(new StateVersion(1, new Revision(1)), "another"));
        watcher.announce(new Announcement(history(1).get(1)));
        drain();
        assertTrue(received.get(0).startsWith("{\"netmap\""));
    }

    @Test
    void whatIsNotSentYetIsNotToldToWhoIsShutOut() {
        List<PublishedNetmap> history = history(2);
        Watcher watcher = watcher(told(1));
        watcher.announce(new Announcement(history.get(1)));
        watcher.announce(new Announcement(history.get(2)));
        watcher.finish("{\"gone\":\"removed\"}\n".getBytes(StandardCharsets.UTF_8));
        watcher.announce(new Announcement(history.get(2)));
        drain();
        assertEquals(2, received.size());
        assertEquals("{\"gone\":\"removed\"}", received.get(1));
        assertTrue(over);
    }

    @Test
    void aPingAndAnotherLineDoNotHoldTheConfigurationUp() {
        List<PublishedNetmap> history = history(1);
        Watcher watcher = watcher(told(1));
        watcher.ping("{\"ping\":1}\n".getBytes(StandardCharsets.UTF_8), 0);
        watcher.announce(new Announcement(history.get(1)));
        watcher.ping("{\"ping\":2}\n".getBytes(StandardCharsets.UTF_8), 0);
        drain();
        assertEquals(2, received.size(), "no ping while there is something to say: " + received);
        assertEquals("{\"ping\":1}", received.get(0));
        assertEquals(1, timed, "a ping tells no change");
    }

    @Test
    void theLinesAreSharedByAllStreams() {
        Announcement announcement = new Announcement(history(1).get(1));
        Announcement.Lines one = announcement.after(told(1));
        Announcement.Lines other = announcement.after(told(1));
        Announcement.Lines full = announcement.after(Announcement.Told.NOTHING);
        assertSame(bytes(one), bytes(other));
        assertSame(bytes(full), bytes(announcement.after(Announcement.Told.NOTHING)));
    }

    private static byte[] bytes(Announcement.@Nullable Lines line) {
        return Objects.requireNonNull(line).bytes();
    }
}
