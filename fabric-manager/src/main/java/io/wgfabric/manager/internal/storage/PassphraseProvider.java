package io.wgfabric.manager.internal.storage;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Supplies the passphrase for a manager's key file. The key in that file encrypts the cluster's secrets. */
public interface PassphraseProvider {
    /** A provider that has no passphrase. */
    PassphraseProvider NONE = required -> null;

    /**
     * Reads the passphrase.
     *
     * @param required whether the file is encrypted, so that prompting the user is appropriate
     * @return the passphrase, which the caller must wipe, or null if there is none
     */
    byte @Nullable [] read(boolean required) throws IOException;
}
