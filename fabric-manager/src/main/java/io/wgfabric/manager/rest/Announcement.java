package io.wgfabric.manager.rest;

import io.wgfabric.api.NodeId;
import io.wgfabric.api.Revision;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.PublishedNetmap;
import io.wgfabric.core.netmap.SignedNetmap;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The newest configuration as lines of watch streams, shared by all of them. Thread-safe. */
final class Announcement {
    /**
     * The configuration that a watcher's node has.
     *
     * @param seen the newest edition that its node was ever told
     * @param signer the thumbprint of the key that signed the configuration of that edition, if the node has it; null
     *     for a node that needs a full one
     */
    record Told(StateVersion seen, @Nullable String signer) {
        static final Told NOTHING = new Told(StateVersion.NONE, null);
    }

    /**
     * One line, or several that follow each other.
     *
     * @param bytes the lines with their line ends; not to be changed
     * @param then what a watcher has once it was sent them
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Lines(byte[] bytes, Told then) {}

    /** All deltas that follow a revision, as they are sent together. */
    @SuppressWarnings("ArrayRecordComponent")
    private record Joined(Revision previous, byte[] bytes) {}

    /** A line with a full configuration and the deltas that follow it. */
    private record Full(String netmap, List<String> deltas) {}

    private final PublishedNetmap published;
    private volatile @Nullable Lines full;

    /** The deltas that were joined last; most watchers have missed the same ones. */
    private volatile @Nullable Joined joined;

    Announcement(PublishedNetmap published) {
        this.published = published;
    }

    PublishedNetmap published() {
        return published;
    }

    /** Returns whether both are for all nodes, or both for the same single node. */
    boolean isOfTheSame(Announcement other) {
        return Objects.equals(receiver(), other.receiver());
    }

    private @Nullable NodeId receiver() {
        Netmap.SpokeConfig spoke = published.netmap().spoke();
        return spoke == null ? null : spoke.receiver();
    }

    /**
     * Returns what to send next: the deltas that lead to this configuration, or else the full one. A node that has seen
     * a newer one than this manager is sent nothing.
     */
    @Nullable Lines after(Told told) {
        StateVersion newest = published.stateVersion();
        boolean follows = published.signer().id().equals(told.signer());
        if (newest.isBefore(told.seen()) || (follows && newest.equals(told.seen()))) {
            return null;
        }
        List<PublishedNetmap.PublishedDelta> missed = follows ? published.deltasSince(told.seen()) : List.of();
        return missed.isEmpty() ? full() : new Lines(join(missed), new Told(newest, told.signer()));
    }

    private byte[] join(List<PublishedNetmap.PublishedDelta> missed) {
        PublishedNetmap.PublishedDelta first = missed.get(0);
        if (missed.size() == 1) {
            return first.line();
        }
        Joined known = joined;
        if (known == null || !known.previous().equals(first.previous())) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            missed.forEach(delta -> all.writeBytes(delta.line()));
            known = new Joined(first.previous(), all.toByteArray());
            joined = known;
        }
        return known.bytes();
    }

    /** Returns the full configuration, which is encoded when it is first needed. */
    private Lines full() {
        Lines line = full;
        if (line == null) {
            synchronized (this) {
                line = full;
                if (line == null) {
                    SignedNetmap signed = published.signed();
                    String text = Json.mapper().writeValueAsString(new Full(signed.base(), signed.deltas())) + "\n";
                    line = new Lines(
                            text.getBytes(StandardCharsets.UTF_8),
                            new Told(
                                    published.stateVersion(), published.signer().id()));
                    full = line;
                }
            }
        }
        return line;
    }
}
