package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two netmaps of the same cluster. Both must have the same epoch.
 *
 * <p>Members are absolute values, so a delta applies to any netmap from revision {@code previous} on, and deltas from
 * different managers may overlap. A change that was reverted in between appears in no delta, yet a node may have
 * received it from another manager. The digest detects this, and the node then requests a full netmap.
 *
 * @param previous the oldest revision to which the delta applies
 * @param digest the {@link NetmapWithDigest#digest} of the resulting netmap
 * @param header the {@link Netmap#header} of the resulting netmap; null if unchanged
 * @param changed the added or modified members, sorted by ID
 * @param removed the IDs of removed members, sorted
 */
public record NetmapDelta(
        ClusterId cluster,
        long epoch,
        Revision revision,
        Revision previous,
        Bytes digest,
        @Nullable Netmap header,
        @Nullable List<Member> changed,
        @Nullable List<NodeId> removed) {

    public NetmapDelta {
        Objects.requireNonNull(cluster);
        Objects.requireNonNull(digest);
        var unused = new StateVersion(epoch, revision); // validates the epoch and revision
        if (!previous.isBefore(revision)) {
            throw new IllegalArgumentException(
                    "the revision of a netmap delta must be newer than the revision that it is based on");
        }
        // Empty lists are omitted from the JSON.
        changed = changed == null || changed.isEmpty() ? null : List.copyOf(changed);
        removed = removed == null || removed.isEmpty() ? null : List.copyOf(removed);
    }

    @Override
    public List<Member> changed() {
        return changed == null ? List.of() : changed;
    }

    @Override
    public List<NodeId> removed() {
        return removed == null ? List.of() : removed;
    }

    public StateVersion stateVersion() {
        return new StateVersion(epoch, revision);
    }

    /** Computes the delta from a netmap to a newer one of the same cluster. Both must have the same epoch. */
    @SuppressWarnings("ReferenceEquality") // Netmaps share their unchanged members.
    public static NetmapDelta between(NetmapWithDigest older, NetmapWithDigest newer) {
        Netmap from = older.netmap();
        Netmap to = newer.netmap();
        List<Member> changed = new ArrayList<>();
        List<NodeId> removed = new ArrayList<>();
        int index = 0;
        for (Member member : to.members()) {
            if (index < from.members().size() && from.members().get(index) == member) {
                index++;
                continue;
            }
            index = skipRemoved(from.members(), index, member.id(), removed);
            boolean exists = index < from.members().size()
                    && from.members().get(index).id().equals(member.id());
            if (!exists || !from.members().get(index).equals(member)) {
                changed.add(member);
            }
            index += exists ? 1 : 0;
        }
        from.members().subList(index, from.members().size()).forEach(member -> removed.add(member.id()));
        Netmap header = to.header();
        return new NetmapDelta(
                to.cluster(),
                to.epoch(),
                to.revision(),
                from.revision(),
                newer.digest(),
                header.equals(from.header()) ? null : header,
                changed,
                removed);
    }

    /** Returns one delta with the effect of several consecutive ones, which must be in order. */
    public static NetmapDelta combine(List<NetmapDelta> deltas) {
        Netmap header = null;
        Map<NodeId, Member> changed = new TreeMap<>();
        Set<NodeId> removed = new TreeSet<>();
        for (NetmapDelta delta : deltas) {
            header = delta.header() == null ? header : delta.header();
            for (NodeId id : delta.removed()) {
                changed.remove(id);
                removed.add(id);
            }
            for (Member member : delta.changed()) {
                removed.remove(member.id());
                changed.put(member.id(), member);
            }
        }
        NetmapDelta last = deltas.get(deltas.size() - 1);
        return new NetmapDelta(
                last.cluster(),
                last.epoch(),
                last.revision(),
                deltas.get(0).previous(),
                last.digest(),
                header,
                List.copyOf(changed.values()),
                List.copyOf(removed));
    }

    private static int skipRemoved(List<Member> members, int start, NodeId id, List<NodeId> removed) {
        int index = start;
        while (index < members.size() && members.get(index).id().compareTo(id) < 0) {
            removed.add(members.get(index).id());
            index++;
        }
        return index;
    }
}
