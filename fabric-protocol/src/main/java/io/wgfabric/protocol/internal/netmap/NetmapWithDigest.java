package io.wgfabric.protocol.internal.netmap;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntConsumer;

/**
 * A netmap with a digest of its content. The digest excludes the revision. It is the SHA-256 of the header hash
 * followed by the member hashes. Member hashes are cached, so that an update rehashes only the changed members.
 * Immutable.
 */
public final class NetmapWithDigest {
    private static final int HASHES_PER_UPDATE = 64;

    private final Netmap netmap;
    /** The hash of each node in the netmap, in the netmap's order. */
    private final List<byte[]> hashes;

    private final byte[] headerHash;
    private final Bytes digest;

    private NetmapWithDigest(Netmap netmap, byte[] headerHash, List<byte[]> hashes) {
        this.netmap = netmap;
        this.headerHash = headerHash;
        this.hashes = hashes;
        MessageDigest sha = NetmapHashes.sha256();
        // One large update costs a native provider much less than many small ones.
        ByteBuffer input = ByteBuffer.allocate(Math.min(hashes.size() + 1, HASHES_PER_UPDATE) * headerHash.length)
                .put(headerHash);
        for (byte[] hash : hashes) {
            if (!input.hasRemaining()) {
                sha.update(input.flip());
                input.clear();
            }
            input.put(hash);
        }
        sha.update(input.flip());
        digest = Bytes.of(sha.digest());
    }

    public static NetmapWithDigest of(Netmap netmap) {
        return new NetmapWithDigest(
                netmap,
                hashHeader(netmap),
                netmap.members().stream().map(NetmapHashes::ofMember).toList());
    }

    /** Parses a netmap. Fields that this build does not know are ignored, but count toward the digest. */
    static NetmapWithDigest parse(byte[] json) {
        Netmap netmap = NetmapReader.readNetmap(json);
        NetmapHashes parts = NetmapHashes.ofNetmap(json);
        return new NetmapWithDigest(netmap, Objects.requireNonNull(parts.header()), parts.members());
    }

    public Netmap netmap() {
        return netmap;
    }

    public Bytes digest() {
        return digest;
    }

    /** Computes the digest of a newer netmap. The hashes of unchanged node entries are reused. */
    @SuppressWarnings("ReferenceEquality") // Netmaps share their unchanged members.
    public NetmapWithDigest next(Netmap newer) {
        List<byte[]> nextHashes = new ArrayList<>(newer.members().size());
        int index = 0;
        for (Member member : newer.members()) {
            if (index < hashes.size() && netmap.members().get(index) == member) {
                nextHashes.add(hashes.get(index++));
                continue;
            }
            while (index < hashes.size() && netmap.members().get(index).id().compareTo(member.id()) < 0) {
                index++;
            }
            boolean unchanged =
                    index < hashes.size() && netmap.members().get(index).equals(member);
            nextHashes.add(unchanged ? hashes.get(index) : NetmapHashes.ofMember(member));
        }
        return new NetmapWithDigest(newer, hashHeader(newer), nextHashes);
    }

    /** Applies a delta. The caller must check that the delta is applicable and that the resulting digest matches. */
    public NetmapWithDigest apply(NetmapDelta delta) {
        return apply(delta, Json.write(delta));
    }

    /** Applies a delta that was parsed from the given JSON, which may have fields that this build does not know. */
    NetmapWithDigest apply(NetmapDelta delta, byte[] json) {
        NetmapHashes parts = NetmapHashes.ofDelta(json);
        Set<NodeId> removed = new HashSet<>(delta.removed());
        TreeMap<NodeId, Integer> changed = new TreeMap<>();
        for (int i = 0; i < delta.changed().size(); i++) {
            changed.put(delta.changed().get(i).id(), i);
        }
        List<Member> members = new ArrayList<>(hashes.size() + changed.size());
        List<byte[]> nextHashes = new ArrayList<>(hashes.size() + changed.size());
        IntConsumer addChanged = index -> {
            members.add(delta.changed().get(index));
            nextHashes.add(parts.members().get(index));
        };
        for (int i = 0; i < hashes.size(); i++) {
            Member member = netmap.members().get(i);
            while (!changed.isEmpty() && changed.firstKey().compareTo(member.id()) <= 0) {
                addChanged.accept(changed.pollFirstEntry().getValue());
            }
            boolean replaced =
                    !members.isEmpty() && members.get(members.size() - 1).id().equals(member.id());
            if (!replaced && !removed.contains(member.id())) {
                members.add(member);
                nextHashes.add(hashes.get(i));
            }
        }
        changed.values().forEach(addChanged::accept);
        Netmap header = delta.header() == null ? netmap : delta.header();
        return new NetmapWithDigest(
                header.with(delta.revision(), members),
                Objects.requireNonNullElse(parts.header(), headerHash),
                nextHashes);
    }

    private static byte[] hashHeader(Netmap netmap) {
        return Objects.requireNonNull(
                NetmapHashes.ofNetmap(Json.write(netmap.header())).header());
    }
}
