package io.wgfabric.client;

import io.wgfabric.api.Fabric;
import io.wgfabric.client.internal.RestFabric;
import io.wgfabric.client.internal.identity.CredentialFileConnection;
import io.wgfabric.client.internal.rest.HttpTransport;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/** Connects to a cluster that runs elsewhere, through the REST API of its managers. */
public final class FabricClient {
    private FabricClient() {}

    /**
     * Returns the API of a cluster. The calls fail over between the managers, and share their connections, so open it
     * once. This method does not contact a manager.
     *
     * @param credentialFile a file that {@code fabric operator create} has written. It is read again for each call. If it
     *     is writable, new manager addresses and CAs are saved in it
     * @throws UncheckedIOException if the file is missing or malformed, now or in a later call
     */
    public static Fabric open(Path credentialFile) {
        return RestFabric.forApplication(new HttpTransport(new CredentialFileConnection(credentialFile)));
    }
}
