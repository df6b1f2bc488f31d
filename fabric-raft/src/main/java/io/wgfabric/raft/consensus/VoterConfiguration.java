package io.wgfabric.raft.consensus;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * An immutable Raft configuration: the set of voters. Any other connected member is a learner.
 *
 * <p>Quorums are always computed from this set, never from a cached count or the connected members.
 */
public record VoterConfiguration(SortedSet<String> voters) {
    public static final int MAX_VOTERS = 64;

    /** The empty configuration of a member that has not received one yet. */
    public static final VoterConfiguration NONE = new VoterConfiguration(new TreeSet<>());

    private static final int VERSION = 1;

    public VoterConfiguration {
        if (voters.size() > MAX_VOTERS) {
            throw new IllegalArgumentException("a Raft cluster can have at most " + MAX_VOTERS + " voters");
        }
        voters = Collections.unmodifiableSortedSet(new TreeSet<>(voters));
    }

    public static VoterConfiguration of(Collection<String> voters) {
        return new VoterConfiguration(new TreeSet<>(voters));
    }

    public boolean contains(String id) {
        return voters.contains(id);
    }

    public boolean isEmpty() {
        return voters.isEmpty();
    }

    /** Returns the number of voters that form a quorum. An empty configuration can never reach one. */
    public int quorumSize() {
        return voters.size() / 2 + 1;
    }

    /** Returns whether these members include a majority of the voters. Non-voters are ignored. */
    public boolean hasQuorum(Collection<String> members) {
        int count = 0;
        for (String voter : voters) {
            if (members.contains(voter)) {
                count++;
            }
        }
        return count >= quorumSize();
    }

    public VoterConfiguration with(String id) {
        TreeSet<String> updated = new TreeSet<>(voters);
        updated.add(id);
        return of(updated);
    }

    public VoterConfiguration without(String id) {
        TreeSet<String> updated = new TreeSet<>(voters);
        updated.remove(id);
        return new VoterConfiguration(updated);
    }

    /**
     * Serializes this configuration. The format is the version (1 byte), the voter count (1 byte), and for each voter
     * the ID's length (2 bytes) and the ID in UTF-8.
     */
    public byte[] encode() {
        int size = 2;
        for (String voter : voters) {
            size += 2 + voter.getBytes(StandardCharsets.UTF_8).length;
        }
        ByteBuffer out = ByteBuffer.allocate(size);
        out.put((byte) VERSION).put((byte) voters.size());
        for (String voter : voters) {
            byte[] utf8 = voter.getBytes(StandardCharsets.UTF_8);
            out.putShort((short) utf8.length).put(utf8);
        }
        return out.array();
    }

    /** Decodes the output of {@link #encode}. Throws an unchecked exception for malformed input. */
    public static VoterConfiguration decode(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        int version = in.get();
        if (version != VERSION) {
            throw new IllegalArgumentException(
                    "unsupported format version " + version + " of the Raft voter configuration");
        }
        int count = in.get();
        TreeSet<String> voters = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            byte[] utf8 = new byte[in.getShort() & 0xffff];
            in.get(utf8);
            voters.add(new String(utf8, StandardCharsets.UTF_8));
        }
        return of(voters);
    }

    @Override
    public String toString() {
        return voters.toString();
    }
}
