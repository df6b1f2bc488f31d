package io.wgfabric.core.internal.audit;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import org.jspecify.annotations.Nullable;

/**
 * Verifies exported audit log entries offline, in order. Each entry must follow the previous one, and its hash must
 * cover the previous hash and its own fields. Not thread-safe.
 *
 * <p>The hashes are not keyed: they prove only that nothing between two entries was modified, removed or inserted. To
 * prove that an export is authentic and current, compare its last hash with the cluster's.
 */
public final class AuditVerifier {
    private @Nullable AuditEntry first;
    private @Nullable AuditEntry last;

    /** Creates a verifier that has not seen an entry. */
    public AuditVerifier() {}

    /**
     * Verifies the next audit log entry. Returns an error message, or null if the entry is valid. Do not call after an
     * error.
     */
    public @Nullable String check(Bytes previousHash, AuditEntry entry) {
        AuditEntry previous = last;
        if (previous != null && entry.number() != previous.number() + 1) {
            return "audit log has a gap: entry " + entry.number() + " follows entry " + previous.number();
        }
        if (previous != null && !previousHash.equals(previous.hash())) {
            return "entry " + entry.number() + " does not chain to entry " + previous.number()
                    + ": one of them was modified";
        }
        if (entry.number() == 1 && !previousHash.equals(AuditLogHashChain.INITIAL_HASH)) {
            return "entry 1 was modified: it refers to a previous entry, but it is the first in the audit log";
        }
        if (!AuditLogHashChain.verify(previousHash, entry)) {
            return "entry " + entry.number() + " was modified: its hash does not match its contents";
        }
        first = previous == null ? entry : first;
        last = entry;
        return null;
    }

    public @Nullable AuditEntry first() {
        return first;
    }

    public @Nullable AuditEntry last() {
        return last;
    }
}
