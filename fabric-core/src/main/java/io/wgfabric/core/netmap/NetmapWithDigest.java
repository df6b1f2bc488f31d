package io.wgfabric.core.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.core.codec.JsonRecordCodec;
import io.wgfabric.core.netmap.Netmap.Member;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/**
 * A netmap with a digest of its content. The digest excludes the revision. It is the SHA-256 of the header hash
 * followed by the member hashes. Member hashes are cached, so that an update rehashes only the changed members.
 * Immutable.
 */
public final class NetmapWithDigest {
    private final Netmap netmap;
    /** The hash of each node in the netmap, in the netmap's order. */
    private final List<byte[]> hashes;

    private final Bytes digest;

    private NetmapWithDigest(Netmap netmap, List<byte[]> hashes) {
        this.netmap = netmap;
        this.hashes = hashes;
        MessageDigest sha = sha256();
        sha.update(hash(netmap.header()));
        hashes.forEach(sha::update);
        digest = Bytes.of(sha.digest());
    }

    public static NetmapWithDigest of(Netmap netmap) {
        return new NetmapWithDigest(
                netmap, netmap.members().stream().map(NetmapWithDigest::hash).toList());
    }

    public Netmap netmap() {
        return netmap;
    }

    public Bytes digest() {
        return digest;
    }

    /** Computes the digest of a newer netmap. The hashes of unchanged node entries are reused. */
    public NetmapWithDigest next(Netmap newer) {
        List<byte[]> nextHashes = new ArrayList<>(newer.members().size());
        int index = 0;
        for (Member member : newer.members()) {
            while (index < hashes.size() && netmap.members().get(index).id().compareTo(member.id()) < 0) {
                index++;
            }
            boolean unchanged =
                    index < hashes.size() && netmap.members().get(index).equals(member);
            nextHashes.add(unchanged ? hashes.get(index) : hash(member));
        }
        return new NetmapWithDigest(newer, nextHashes);
    }

    /** Applies a delta. The caller must check that the delta is applicable and that the resulting digest matches. */
    public NetmapWithDigest apply(NetmapDelta delta) {
        Set<NodeId> removed = new HashSet<>(delta.removed());
        TreeMap<NodeId, Member> changed = new TreeMap<>();
        delta.changed().forEach(member -> changed.put(member.id(), member));
        List<Member> members = new ArrayList<>(hashes.size() + changed.size());
        List<byte[]> nextHashes = new ArrayList<>(hashes.size() + changed.size());
        for (int i = 0; i < hashes.size(); i++) {
            Member member = netmap.members().get(i);
            while (!changed.isEmpty() && changed.firstKey().compareTo(member.id()) <= 0) {
                add(changed.pollFirstEntry().getValue(), members, nextHashes);
            }
            boolean replaced =
                    !members.isEmpty() && members.get(members.size() - 1).id().equals(member.id());
            if (!replaced && !removed.contains(member.id())) {
                members.add(member);
                nextHashes.add(hashes.get(i));
            }
        }
        changed.values().forEach(member -> add(member, members, nextHashes));
        Netmap header = delta.header() == null ? netmap : delta.header();
        return new NetmapWithDigest(header.with(delta.revision(), members), nextHashes);
    }

    private static void add(Member member, List<Member> members, List<byte[]> nextHashes) {
        members.add(member);
        nextHashes.add(hash(member));
    }

    private static byte[] hash(Object value) {
        return sha256().digest(JsonRecordCodec.write(value));
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is unavailable", e);
        }
    }
}
