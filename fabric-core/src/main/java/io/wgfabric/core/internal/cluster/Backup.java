package io.wgfabric.core.internal.cluster;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Objects;
import tools.jackson.core.JacksonException;

/**
 * An encrypted copy of the cluster state at one revision. Immutable.
 *
 * <p>The file contains the magic bytes, the format version, a length-prefixed plaintext header and a length-prefixed
 * snapshot, encrypted with a key derived from the sealing key. The header is authenticated as associated data. The
 * sealing key itself is not included.
 */
public final class Backup {
    /** The maximum size of a backup, in bytes. */
    public static final int MAX_BYTES = 512 << 20;

    private static final byte[] MAGIC = "WGFBACKUP".getBytes(StandardCharsets.US_ASCII);
    private static final byte FIRST_RELEASED_VERSION = 3;
    private static final byte VERSION = FIRST_RELEASED_VERSION;
    private static final int MAX_HEADER_BYTES = 4096;
    private static final String PURPOSE = "backup";

    /**
     * The plaintext header of a backup. It can be trusted only after the backup has been decrypted.
     *
     * @param created the creation time, by the clock of the manager that made the backup
     * @param digest the SHA-256 of the state
     * @param featureLevel the feature level required to restore the backup
     * @param sealingKeyFingerprint the {@link SecretCipher#fingerprint} of the sealing key
     */
    public record Header(
            ClusterId cluster,
            long epoch,
            Revision revision,
            Instant created,
            Bytes digest,
            int featureLevel,
            String sealingKeyFingerprint) {
        public Header {
            Objects.requireNonNull(cluster);
            Objects.requireNonNull(revision);
            Objects.requireNonNull(created);
            Objects.requireNonNull(digest);
            Objects.requireNonNull(sealingKeyFingerprint);
        }
    }

    private final Header header;
    private final String headerText;
    private final Bytes sealed;

    private Backup(Header header, String headerText, Bytes sealed) {
        this.header = header;
        this.headerText = headerText;
        this.sealed = sealed;
    }

    /** Encodes and encrypts the cluster state as a backup file. Throws {@link BackupException} if it is too large. */
    public static byte[] seal(FabricState state, SecretCipher sealer, Instant now) {
        Cluster cluster = state.cluster();
        if (cluster == null) {
            throw new BackupException("cluster is not bootstrapped yet");
        }
        byte[] snapshot = StateCodec.encode(state);
        Header header = new Header(
                cluster.id(),
                cluster.epoch(),
                state.revision(),
                now,
                Bytes.sha256(snapshot),
                cluster.featureLevel(),
                sealer.fingerprint());
        byte[] headerBytes = Json.mapper().writeValueAsBytes(header);
        byte[] sealed = sealer.derive(PURPOSE)
                .seal(new String(headerBytes, StandardCharsets.UTF_8), snapshot)
                .toArray();
        long size = MAGIC.length + 1L + Integer.BYTES + headerBytes.length + Integer.BYTES + sealed.length;
        if (size > MAX_BYTES) {
            throw new BackupException(
                    "state is too large to back up: " + size + " bytes exceeds the limit of " + MAX_BYTES);
        }
        ByteBuffer out = ByteBuffer.allocate((int) size);
        out.put(MAGIC).put(VERSION).putInt(headerBytes.length).put(headerBytes);
        return out.putInt(sealed.length).put(sealed).array();
    }

    /** Parses a backup file without decrypting it. Throws {@link BackupException} if it is malformed. */
    public static Backup parse(byte[] file) {
        if (file.length < MAGIC.length + 1 || !Arrays.equals(MAGIC, 0, MAGIC.length, file, 0, MAGIC.length)) {
            throw new BackupException("not a WireGuard Fabric backup file");
        }
        ByteBuffer in = ByteBuffer.wrap(file).position(MAGIC.length);
        int version = Byte.toUnsignedInt(in.get());
        if (version < FIRST_RELEASED_VERSION) {
            throw new BackupException(
                    "the backup was written by an unreleased build, whose data cannot be converted; create a new cluster");
        }
        if (version != VERSION) {
            throw new BackupException(
                    "unsupported backup format version " + version + "; this program reads version " + VERSION);
        }
        String text = new String(readSection(in, MAX_HEADER_BYTES), StandardCharsets.UTF_8);
        Bytes sealed = Bytes.of(readSection(in, MAX_BYTES));
        if (in.hasRemaining()) {
            throw new BackupException("backup is corrupt: " + in.remaining() + " trailing bytes");
        }
        try {
            return new Backup(Json.mapper().readValue(text, Header.class), text, sealed);
        } catch (JacksonException | IllegalArgumentException e) {
            throw new BackupException("backup is corrupt: cannot parse its header", e);
        }
    }

    private static byte[] readSection(ByteBuffer in, int limit) {
        int length = in.remaining() < Integer.BYTES ? -1 : in.getInt();
        if (length > limit) {
            throw new BackupException("backup is corrupt: invalid section length of " + length + " bytes");
        }
        if (length < 0 || length > in.remaining()) {
            throw new BackupException("backup is truncated after " + in.limit() + " bytes");
        }
        byte[] section = new byte[length];
        in.get(section);
        return section;
    }

    /** Returns the backup's plaintext header, which is unauthenticated until {@link #open} succeeds. */
    public Header header() {
        return header;
    }

    /**
     * Decrypts and verifies the backup. Throws {@link BackupException} if it is corrupt, too new or for another key.
     */
    public FabricState open(SecretCipher sealer) {
        if (!sealer.fingerprint().equals(header.sealingKeyFingerprint())) {
            throw new BackupException("wrong sealing key: the backup requires key " + header.sealingKeyFingerprint()
                    + " of cluster " + header.cluster() + ", but got " + sealer.fingerprint());
        }
        FeatureLevels.findIncompatibility(header.featureLevel(), FeatureLevels.LATEST)
                .ifPresent(reason -> {
                    throw new BackupException("cannot restore the backup, because " + reason);
                });
        byte[] snapshot;
        try {
            snapshot = sealer.derive(PURPOSE).unseal(headerText, sealed);
        } catch (CryptoException e) {
            throw new BackupException("cannot decrypt the backup: it was modified or is corrupt", e);
        }
        FabricState state;
        try {
            state = StateCodec.decodeState(snapshot);
        } catch (CodecException e) {
            throw new BackupException("cannot decode the state in the backup: " + e.getMessage(), e);
        }
        verify(state, snapshot);
        return state;
    }

    private void verify(FabricState state, byte[] snapshot) {
        if (!Bytes.sha256(snapshot).equals(header.digest())
                || !StateCodec.digest(state).equals(header.digest())) {
            throw new BackupException("state in the backup does not match the digest in its header");
        }
        Cluster cluster = state.cluster();
        boolean matchesHeader = cluster != null
                && cluster.id().equals(header.cluster())
                && cluster.epoch() == header.epoch()
                && cluster.featureLevel() == header.featureLevel()
                && state.revision().equals(header.revision());
        if (!matchesHeader) {
            throw new BackupException("backup is corrupt: its cluster state does not match its header");
        }
        if (!state.audit().isIntact() || !state.nodeAudit().isIntact()) {
            throw new BackupException("audit log in the backup has a broken hash chain");
        }
    }
}
