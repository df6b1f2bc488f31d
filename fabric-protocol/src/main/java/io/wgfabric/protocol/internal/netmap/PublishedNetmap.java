package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A manager's latest signed netmap, stored as a full base netmap followed by deltas. Immutable; signed data is shared
 * between instances.
 *
 * <p>Each change is signed as a delta, and a new base is signed once the deltas outgrow the old one. Signing cost is
 * thus proportional to the change, and a new node downloads at most twice the netmap's size. Deltas older than the base
 * are retained for lagging nodes while all deltas together are no larger than the base.
 */
public final class PublishedNetmap {

    /**
     * A signed incremental netmap update, serialized for sending.
     *
     * @param text the {@link SignedNetmapDelta#line}
     * @param line the text and a newline in UTF-8; must not be modified
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record PublishedDelta(NetmapDelta content, String text, byte[] line) {
        static PublishedDelta of(NetmapDelta delta, NetmapSigner signer) {
            String text = signer.sign(delta).line();
            return new PublishedDelta(delta, text, (text + "\n").getBytes(StandardCharsets.UTF_8));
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
    private final String base;
    private final Revision baseRevision;
    /** The recent incremental netmap updates, in order and without gaps. */
    private final List<PublishedDelta> deltas;

    /** The last delta that {@link #deltaSince} has combined. Most nodes that lag have missed the same deltas. */
    private volatile @Nullable PublishedDelta combined;

    private PublishedNetmap(
            NetmapWithDigest latest,
            NetmapSigner signer,
            String base,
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
            return of(netmap, currentSigner);
        }
        NetmapWithDigest next = latest.next(netmap);
        NetmapDelta delta = NetmapDelta.between(latest, next);
        List<PublishedDelta> appended = new ArrayList<>(deltas);
        appended.add(PublishedDelta.of(delta, signer));
        long bytesSinceBase = appended.stream()
                .filter(entry -> baseRevision.isBefore(entry.revision()))
                .mapToLong(entry -> entry.line().length)
                .sum();
        return bytesSinceBase > base.length()
                ? rebase(next, signer, appended)
                : new PublishedNetmap(next, signer, base, baseRevision, newestWithin(appended, base.length()));
    }

    /** Returns a copy that uses the latest netmap as the base for future deltas. The new base is signed in full. */
    public PublishedNetmap rebase() {
        return baseRevision.equals(netmap().revision()) ? this : rebase(latest, signer, deltas);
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

    /** Returns the signed base netmap and the list of deltas that follow it. Sent to nodes without a netmap. */
    public SignedNetmap signed() {
        Stream<PublishedDelta> sinceBase = deltas.stream().filter(delta -> baseRevision.isBefore(delta.revision()));
        return new SignedNetmap(base, sinceBase.map(PublishedDelta::text).toList());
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
        PublishedDelta cached = combined;
        if (cached == null || !cached.previous().equals(missed.get(0).previous())) {
            cached = PublishedDelta.of(
                    NetmapDelta.combine(
                            missed.stream().map(PublishedDelta::content).toList()),
                    signer);
            combined = cached;
        }
        return cached;
    }

    /** Returns the difference from an older netmap. Null if it is not older, or it has a different signer or epoch. */
    public @Nullable NetmapDelta changesSince(PublishedNetmap older) {
        boolean follows = older.signer == signer
                && older.netmap().epoch() == netmap().epoch()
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
