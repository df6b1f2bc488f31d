package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;

/**
 * The fixed members of a Raft cluster, and the local member's ID. A member's JGroups address carries its ID and a
 * fingerprint of the member list, so members with different lists never count each other toward a quorum.
 */
final class Membership {
    static final int MAX_MEMBERS = 9;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._:\\[\\]-]{1,128}");
    private static final String FINGERPRINT_KEY = "wgf";

    private final String cluster;
    private final String self;
    private final SortedSet<String> members;
    private final byte[] fingerprint;

    Membership(String cluster, String self, List<String> members) {
        this.cluster = requireName("cluster name", cluster);
        this.self = self;
        this.members = Collections.unmodifiableSortedSet(new TreeSet<>(members));
        members.forEach(member -> requireName("Raft ID", member));
        if (this.members.size() != members.size() || members.size() > MAX_MEMBERS || !members.contains(self)) {
            throw new IllegalArgumentException("members must be at most " + MAX_MEMBERS
                    + " distinct Raft IDs that include '" + self + "', but is " + members);
        }
        long hash =
                UUID.nameUUIDFromBytes((cluster + this.members).getBytes(UTF_8)).getLeastSignificantBits();
        this.fingerprint = ByteBuffer.allocate(Long.BYTES).putLong(hash).array();
    }

    private static String requireName(String kind, String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("invalid " + kind + " '" + name + "': it must match " + NAME);
        }
        return name;
    }

    String cluster() {
        return cluster;
    }

    String self() {
        return self;
    }

    SortedSet<String> members() {
        return members;
    }

    int majority() {
        return members.size() / 2 + 1;
    }

    /** Returns a new JGroups address for the local member. */
    Address newAddress() {
        return ExtendedUUID.randomUUID()
                .put(RAFT.raft_id_key, self.getBytes(UTF_8))
                .put(FINGERPRINT_KEY, fingerprint);
    }

    /** Returns the Raft ID in an address, or null if the address does not belong to a member of this cluster. */
    @Nullable String idOf(@Nullable Address address) {
        if (!(address instanceof ExtendedUUID uuid) || !MessageDigest.isEqual(fingerprint, uuid.get(FINGERPRINT_KEY))) {
            return null;
        }
        byte[] bytes = uuid.get(RAFT.raft_id_key);
        String id = bytes == null ? "" : new String(bytes, UTF_8);
        return members.contains(id) ? id : null;
    }

    /** Returns whether an address belongs to an engine with another cluster name or member list. */
    boolean isMisconfigured(Address address) {
        return address instanceof ExtendedUUID uuid && uuid.keyExists(FINGERPRINT_KEY) && idOf(address) == null;
    }

    /** Returns the text that identifies the owner of a data directory. It is stored there, so it must not change. */
    String owner() {
        return "member '" + self + "' of cluster '" + cluster + "' with members " + members;
    }
}
