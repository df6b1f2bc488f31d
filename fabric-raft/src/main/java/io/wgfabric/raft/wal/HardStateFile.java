package io.wgfabric.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The file that stores a Raft member's term and vote. It also records the cluster and member names. Term and vote are
 * written atomically and synced before any response is sent (dissertation section 3.8). The term never decreases, and a
 * vote never changes within a term. A new file marks the member as on probation, because it started without data.
 */
final class HardStateFile {
    private static final int MAGIC = 0x57_47_56_31; // "WGV1"

    private static final int VOTED = 1;
    private static final int PROBATION = 2;

    private final RaftFileSystem disk;
    private final String file;
    private final String owner;
    private long term;
    private @Nullable String vote;
    private boolean probation;

    private HardStateFile(RaftFileSystem disk, String file, String owner) {
        this.disk = disk;
        this.file = file;
        this.owner = owner;
    }

    /**
     * Opens or creates the file that stores the Raft term and vote. The owner (cluster and member ID) must match the
     * one stored in it.
     */
    static HardStateFile open(RaftFileSystem disk, String file, String owner) throws IOException {
        HardStateFile hardState = new HardStateFile(disk, file, owner);
        if (disk.exists(file)) {
            hardState.read();
        } else {
            hardState.write(0, null, true);
        }
        return hardState;
    }

    long term() {
        return term;
    }

    @Nullable String vote() {
        return vote;
    }

    boolean probation() {
        return probation;
    }

    void write(long newTerm, @Nullable String newVote) throws IOException {
        write(newTerm, newVote, false);
    }

    /** Durably writes the Raft term, the vote and a "must not vote" flag. A member that lost its disk sets the flag. */
    void write(long newTerm, @Nullable String newVote, boolean onProbation) throws IOException {
        if (newTerm < term) {
            throw new IllegalArgumentException("term cannot decrease from " + term + " to " + newTerm);
        }
        if (newTerm == term && vote != null && !vote.equals(newVote)) {
            throw new IllegalArgumentException("already voted for " + vote + " in term " + term);
        }
        byte[] ownerBytes = owner.getBytes(StandardCharsets.UTF_8);
        byte[] voteBytes = newVote == null ? new byte[0] : newVote.getBytes(StandardCharsets.UTF_8);
        ByteBuffer out = ByteBuffer.allocate(4 + 8 + 4 + ownerBytes.length + 1 + 4 + voteBytes.length + 4);
        out.putInt(MAGIC).putLong(newTerm);
        out.putInt(ownerBytes.length).put(ownerBytes);
        out.put((byte) ((newVote == null ? 0 : VOTED) | (onProbation ? PROBATION : 0)));
        out.putInt(voteBytes.length).put(voteBytes);
        out.putInt(DurableFiles.crc(out.array(), 0, out.position()));
        DurableFiles.replace(disk, file, out.flip());
        term = newTerm;
        vote = newVote;
        probation = onProbation;
    }

    private void read() throws IOException {
        byte[] bytes = disk.read(file);
        ByteBuffer in = ByteBuffer.wrap(bytes);
        if (bytes.length < 25
                || in.getInt() != MAGIC
                || in.getInt(bytes.length - 4) != DurableFiles.crc(bytes, 0, bytes.length - 4)) {
            throw new CorruptDataException(disk + "/" + file + ": term and vote file is corrupt");
        }
        term = in.getLong();
        String storedOwner = readString(in);
        byte flags = in.get();
        String votedFor = readString(in);
        vote = (flags & VOTED) != 0 ? votedFor : null;
        probation = (flags & PROBATION) != 0;
        if (!storedOwner.equals(owner)) {
            throw new IOException(disk + "/" + file + " belongs to Raft member '" + storedOwner + "', not '" + owner
                    + "'; give each member its own data directory");
        }
    }

    private static String readString(ByteBuffer in) {
        byte[] utf8 = new byte[in.getInt()];
        in.get(utf8);
        return new String(utf8, StandardCharsets.UTF_8);
    }
}
