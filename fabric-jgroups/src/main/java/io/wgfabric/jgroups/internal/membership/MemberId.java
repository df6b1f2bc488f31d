package io.wgfabric.jgroups.internal.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.UUID;
import java.util.regex.Pattern;
import org.jgroups.Address;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.ExtendedUUID;
import org.jspecify.annotations.Nullable;

/**
 * The identity under which a member votes and acknowledges entries: its name and the random ID of its disk.
 *
 * <p>Raft assumes that a voter never forgets a vote or an entry. A member that restarts with an empty data directory
 * has forgotten both, so it gets a new disk ID and no longer counts as the voter that it was. Immutable.
 */
public final class MemberId {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}");
    private static final char SEPARATOR = '/';

    private final String name;
    private final String raftId;
    private final Address address;

    /** @throws IllegalArgumentException if the name is {@linkplain #requireName invalid} */
    public MemberId(String name, long diskId) {
        this.name = requireName(name);
        raftId = name + SEPARATOR + Long.toHexString(diskId);
        byte[] bytes = raftId.getBytes(UTF_8);
        UUID hash = UUID.nameUUIDFromBytes(bytes);
        address = new ExtendedUUID(hash.getMostSignificantBits(), hash.getLeastSignificantBits())
                .put(RAFT.raft_id_key, bytes);
    }

    /** Parses the result of {@link #raftId}, or throws {@link IllegalArgumentException}. */
    public static MemberId parse(String raftId) {
        int separator = raftId.indexOf(SEPARATOR);
        return new MemberId(
                raftId.substring(0, Math.max(0, separator)),
                Long.parseUnsignedLong(raftId.substring(separator + 1), 16));
    }

    /** Returns the name of a member or cluster if it has 1 to 64 letters, digits, dots, dashes or underscores. */
    public static String requireName(String name) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "invalid name '" + name + "': must be 1 to 64 characters from A-Z a-z 0-9 . _ -");
        }
        return name;
    }

    /** Returns the name that the member's certificate proves. */
    public String name() {
        return name;
    }

    /** Returns the text by which jgroups-raft counts the member, such as {@code m1/9f3c2a71d04b86e5}. */
    public String raftId() {
        return raftId;
    }

    /** Returns the member's JGroups address. It is derived from the Raft ID, so it is known before any contact. */
    public Address address() {
        return address;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MemberId id && raftId.equals(id.raftId);
    }

    @Override
    public int hashCode() {
        return raftId.hashCode();
    }

    @Override
    public String toString() {
        return raftId;
    }
}
