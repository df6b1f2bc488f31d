package io.wgfabric.manager.internal.client;

import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.storage.OperatorCredentialFile;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Holds an API client that is configured from a credential file. It picks up changes to the file's credential, CA and
 * manager addresses. Thread-safe.
 */
final class OperatorApiConnection {
    private final Path file;
    private OperatorCredentialFile contents;
    private ControlPlaneClient client;

    OperatorApiConnection(Path file) throws IOException {
        this.file = file;
        contents = OperatorCredentialFile.read(file);
        client = ManagerApiClientFactory.forOperator(file);
    }

    /** Returns the API client, recreating it if the operator credential file has changed. */
    synchronized ControlPlaneClient client() {
        try {
            OperatorCredentialFile current = OperatorCredentialFile.read(file);
            if (!current.equals(contents)) {
                client = ManagerApiClientFactory.forOperator(file);
                contents = current;
            }
            return client;
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }

    synchronized void saveManagers(List<String> addresses) {
        ManagerApiClientFactory.updateManagerAddresses(file, addresses);
    }
}
