package io.wgfabric.client.internal.identity;

import io.wgfabric.client.internal.rest.HttpTransport;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Connects with a credential file, and follows changes of its credential, CA and manager addresses. Thread-safe. */
public final class CredentialFileConnection implements HttpTransport.Connection {
    private static final Logger LOGGER = System.getLogger(CredentialFileConnection.class.getName());

    private final Path file;
    private OperatorCredentialFile contents;
    private ControlPlaneClient client;

    /** @throws UncheckedIOException if the file cannot be read */
    public CredentialFileConnection(Path file) {
        this.file = file;
        contents = read(file);
        client = contents.connect(contents.trustFollowingRotations(file));
    }

    private static OperatorCredentialFile read(Path file) {
        try {
            return OperatorCredentialFile.read(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    @Override
    public synchronized ControlPlaneClient client() {
        OperatorCredentialFile current = read(file);
        if (!current.equals(contents)) {
            // The previous client is not closed, because other threads may still be using it.
            client = current.connect(current.trustFollowingRotations(file));
            contents = current;
        }
        return client;
    }

    /** Saves the addresses, because the original managers may disappear. */
    @Override
    public synchronized void onManagers(List<String> addresses) {
        if (addresses.isEmpty() || Set.copyOf(addresses).equals(Set.copyOf(contents.managers()))) {
            return;
        }
        try {
            OperatorCredentialFile.update(file, current -> current.withManagers(addresses));
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Failed to update the manager addresses in {0}: {1}", file, e.getMessage());
        }
    }

    @Override
    public synchronized void close() {
        client.close();
    }
}
