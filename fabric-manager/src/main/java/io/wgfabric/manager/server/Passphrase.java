package io.wgfabric.manager.server;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The source of the passphrase for the file with the sealing key. */
public interface Passphrase {
    /** The source that has no passphrase. */
    Passphrase NONE = needed -> null;

    /**
     * @param needed whether the file is locked, so that it is worth asking a person
     * @return the passphrase, which the caller wipes; null if there is none
     * @throws IOException if the passphrase cannot be read; the message says what to do
     */
    byte @Nullable [] read(boolean needed) throws IOException;
}
