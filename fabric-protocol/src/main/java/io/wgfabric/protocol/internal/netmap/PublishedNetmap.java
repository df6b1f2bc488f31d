package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A manager's latest signed netmap, stored as a full base netmap followed by deltas. Immutable; signed data is shared
 * between instances.
 *
 * <p>Each change is signed as a delta, and a new base is signed once the deltas outgrow the old one or become too
 * many. A new node thus downloads at most twice the netmap's size. Deltas older than the base
 * are retained for lagging nodes while all deltas together are no larger than the base.
 *
 * <p>A netmap for a single node keeps no base and few deltas, because there can be one for every node of the cluster.
 */
public final class PublishedNetmap {
    private static final int MAX_UNSHARED_DELTA_BYTES = 2 << 10;

    /** A new node verifies each delta after the base, and computes a digest over all members for each. */
    private static final int MAX_DELTAS_SINCE_BASE = 64;

    /** The most catch-up deltas that are cached. Nodes that lag have mostly missed the same changes. */
    private static final int MAX_CATCH_UP_DELTAS = 8;

    /** The most members that a node is sent again, so that it can share a catch-up delta with other nodes. */
    private static final int MAX_REDUNDANT_MEMBERS = 100;

    /**
     * A signed incremental netmap update, serialized for sending.
     * @param baseDigest the digest of the netmap from which it was computed; null if that is unknown
     *
     * @param text the {@link SignedNetmapDelta#line}
     * @param line the text and a newline in UTF-8; must not be modified
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record PublishedDelta(
            NetmapDelta content, @Nullable Bytes baseDigest, String text, byte[] line) {
        static PublishedDelta of(NetmapDelta delta, @Nullable Bytes baseDigest, NetmapSigner signer) {
            String text = signer.sign(delta).line();
            return new PublishedDelta(delta, baseDigest, text, (text + "\n").getBytes(StandardCharsets.UTF_8));
        }

        public Revision previous() {
            return content.previous();
        }

        public Revision revision() {
            return content.revision();
        }
    }

    private final NetmapWithDigest latest;
    private final NetmapSigner signer;

    /** Null if the netmap is for a single node. */
    private final @Nullable String base;

    private final Revision baseRevision;
    /** The recent incremental netmap updates, in order and without gaps. */
    private final List<PublishedDelta> deltas;

    /** The deltas that were signed for lagging nodes, by the netmap that those nodes have. */
    private final Map<Origin, PublishedDelta> catchUpDeltas = new ConcurrentHashMap<>();

    private record Origin(Revision revision, @Nullable Bytes digest) {}

    private PublishedNetmap(
            NetmapWithDigest latest,
            NetmapSigner signer,
            @Nullable String base,
            Revision baseRevision,
            List<PublishedDelta> deltas) {
        this.latest = latest;
        this.signer = signer;
        this.base = base;
        this.baseRevision = baseRevision;
        this.deltas = deltas;
    }

    /** Signs a full netmap. Later incremental updates (deltas) build on it. */
    public static PublishedNetmap of(Netmap netmap, NetmapSigner signer) {
        return rebase(NetmapWithDigest.of(netmap), signer, List.of());
    }

    /** Like {@link #of}, for a netmap that only one node receives. */
    public static PublishedNetmap unshared(Netmap netmap, NetmapSigner signer) {
        return new PublishedNetmap(NetmapWithDigest.of(netmap), signer, null, netmap.revision(), List.of());
    }

    private static PublishedNetmap rebase(NetmapWithDigest latest, NetmapSigner signer, List<PublishedDelta> retained) {
        String base = signer.sign(latest.netmap());
        return new PublishedNetmap(
                latest, signer, base, latest.netmap().revision(), newestWithin(retained, base.length()));
    }

    private static List<PublishedDelta> newestWithin(List<PublishedDelta> deltas, int maxBytes) {
        int from = deltas.size();
        long total = 0;
        while (from > 0 && total + deltas.get(from - 1).line().length <= maxBytes) {
            from--;
            total += deltas.get(from).line().length;
        }
        return List.copyOf(deltas.subList(from, deltas.size()));
    }

    /**
     * Returns a copy of this object updated to a newer netmap. The change is published as a delta, or in full if the
     * signer or the trust settings have changed.
     */
    public PublishedNetmap next(Netmap netmap, NetmapSigner currentSigner) {
        if (currentSigner != signer || !netmap.trustFields().equals(netmap().trustFields())) {
            return isShared() ? of(netmap, currentSigner) : unshared(netmap, currentSigner);
        }
        NetmapWithDigest next = latest.next(netmap);
        NetmapDelta delta = NetmapDelta.between(latest, next);
        List<PublishedDelta> appended = new ArrayList<>(deltas);
        appended.add(PublishedDelta.of(delta, digest(), signer));
        if (base == null) {
            return new PublishedNetmap(
                    next, signer, null, netmap.revision(), newestWithin(appended, MAX_UNSHARED_DELTA_BYTES));
        }
        LongSummaryStatistics sinceBase = appended.stream()
                .filter(entry -> baseRevision.isBefore(entry.revision()))
                .mapToLong(entry -> entry.line().length)
                .summaryStatistics();
        return sinceBase.getSum() > base.length() || sinceBase.getCount() > MAX_DELTAS_SINCE_BASE
                ? rebase(next, signer, appended)
                : new PublishedNetmap(next, signer, base, baseRevision, newestWithin(appended, base.length()));
    }

    /** Returns a copy that uses the latest netmap as the base for future deltas. The new base is signed in full. */
    public PublishedNetmap rebase() {
        return baseRevision.equals(netmap().revision()) ? this : rebase(latest, signer, deltas);
    }

    public boolean isShared() {
        return base != null;
    }

    public Netmap netmap() {
        return latest.netmap();
    }

    public StateVersion stateVersion() {
        return netmap().stateVersion();
    }

    public Bytes digest() {
        return latest.digest();
    }

    public NetmapSigner signer() {
        return signer;
    }

    /**
     * Returns the signed base netmap and the deltas that follow it, for a node without a netmap. Under a policy, a base
     * that lists a former member is not reused, because that node may be hidden from the receiver.
     */
    public SignedNetmap signed() {
        List<PublishedDelta> sinceBase = deltas.stream()
                .filter(delta -> baseRevision.isBefore(delta.revision()))
                .toList();
        return base == null || sinceBase.stream().map(PublishedDelta::content).anyMatch(this::mayHideNodes)
                ? SignedNetmap.of(signer.sign(netmap()))
                : new SignedNetmap(
                        base, sinceBase.stream().map(PublishedDelta::text).toList());
    }

    private boolean mayHideNodes(NetmapDelta delta) {
        return netmap().rules() != null && !delta.removed().isEmpty();
    }

    /**
     * Returns one delta that brings a node to the latest version. Null if its version is current or too old. Several
     * changes are signed again as one, because each delta costs a node a signature check, a digest and a disk sync.
     */
    public @Nullable PublishedDelta deltaSince(StateVersion nodeVersion) {
        List<PublishedDelta> missed = deltasSince(nodeVersion);
        if (missed.size() < 2) {
            return missed.isEmpty() ? null : missed.get(0);
        }
        return findCovering(missed)
                .orElseGet(() -> catchUp(new Origin(missed.get(0).previous(), null), () -> combine(missed)));
    }

    /**
     * Finds a delta that was signed for nodes that lag further, which applies to later netmaps as well. In a burst of joins,
     * each new node has another revision, and would otherwise need a signature of its own.
     */
    private Optional<PublishedDelta> findCovering(List<PublishedDelta> missed) {
        Revision start = missed.get(0).previous();
        int maxMembers = MAX_REDUNDANT_MEMBERS
                + missed.stream()
                        .mapToInt(delta -> delta.content().changed().size())
                        .sum();
        return catchUpDeltas.values().stream()
                // A delta between audiences spans no history, so it applies only to the netmap with that digest.
                .filter(delta -> delta.baseDigest() == null)
                .filter(delta -> !start.isBefore(delta.previous()) && !mayHideNodes(delta.content()))
                .filter(delta -> delta.content().changed().size() <= maxMembers)
                .min(Comparator.comparingInt(delta -> delta.line().length));
    }

    /**
     * Like {@link #deltaSince(StateVersion)}, but also recognizes the node's netmap by its digest. A netmap keeps its
     * revision while it is unchanged, so after a restart this manager knows the same content under a later revision.
     */
    public @Nullable PublishedDelta deltaSince(StateVersion nodeVersion, @Nullable Bytes nodeDigest) {
        PublishedDelta delta = deltaSince(nodeVersion);
        Bytes oldestDigest = deltas.isEmpty() ? digest() : deltas.get(0).baseDigest();
        if (delta != null
                || !Objects.equals(oldestDigest, nodeDigest)
                || nodeVersion.epoch() != netmap().epoch()
                || !nodeVersion.isBefore(stateVersion())) {
            return delta;
        }
        var unchanged = new NetmapDelta(
                netmap().cluster(),
                netmap().epoch(),
                netmap().revision(),
                nodeVersion.revision(),
                digest(),
                null,
                null,
                null);
        return catchUp(
                new Origin(nodeVersion.revision(), nodeDigest),
                () -> deltas.isEmpty() ? unchanged : NetmapDelta.combine(List.of(unchanged, combine(deltas))));
    }

    /**
     * Returns the delta from the netmap of another audience, which a node has left. Null if there is none, or if the node
     * now sees fewer nodes. A full netmap then replaces the one on its disk.
     */
    public @Nullable PublishedDelta deltaFrom(PublishedNetmap other) {
        NetmapDelta delta = changesSince(other);
        return delta == null || mayHideNodes(delta)
                ? null
                : catchUp(new Origin(delta.previous(), other.digest()), () -> delta);
    }

    private static NetmapDelta combine(List<PublishedDelta> consecutive) {
        return NetmapDelta.combine(
                consecutive.stream().map(PublishedDelta::content).toList());
    }

    private PublishedDelta catchUp(Origin origin, Supplier<NetmapDelta> delta) {
        if (!isShared()) {
            return PublishedDelta.of(delta.get(), origin.digest(), signer);
        }
        if (catchUpDeltas.size() > MAX_CATCH_UP_DELTAS) {
            catchUpDeltas.clear();
        }
        return catchUpDeltas.computeIfAbsent(origin, key -> PublishedDelta.of(delta.get(), key.digest(), signer));
    }

    /** Returns the difference from an older netmap. Null if it is not older, or has another signer or trust. */
    public @Nullable NetmapDelta changesSince(PublishedNetmap older) {
        boolean follows = older.signer == signer
                && older.netmap().trustFields().equals(netmap().trustFields())
                && older.stateVersion().isBefore(stateVersion());
        return follows ? NetmapDelta.between(older.latest, latest) : null;
    }

    /**
     * Returns the deltas that update a node's netmap to the latest version. The list is empty if the node's version is
     * current or too old. Unless there is only one delta, they are together no larger than the full netmap.
     */
    private List<PublishedDelta> deltasSince(StateVersion nodeVersion) {
        if (nodeVersion.epoch() != netmap().epoch()) {
            return List.of();
        }
        int low = 0;
        int high = deltas.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (nodeVersion.revision().isBefore(deltas.get(middle).revision())) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        boolean applies = low < deltas.size()
                && !nodeVersion.revision().isBefore(deltas.get(low).previous());
        return applies ? deltas.subList(low, deltas.size()) : List.of();
    }

    /** Returns the digest of the netmap at the given revision, if known. The revision refers to the current epoch. */
    public Optional<Bytes> digestAt(Revision revision) {
        if (!revision.isBefore(netmap().revision())) {
            return Optional.of(digest());
        }
        StateVersion before = new StateVersion(netmap().epoch(), new Revision(Math.max(0, revision.number() - 1)));
        return deltasSince(before).stream()
                .findFirst()
                .filter(next -> next.revision().equals(revision))
                .map(next -> next.content().digest());
    }

    @Override
    public String toString() {
        return "PublishedNetmap[" + stateVersion() + ", " + deltas.size() + " deltas]";
    }
}
