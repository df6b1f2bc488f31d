package io.wgfabric.lab;

import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import java.io.IOException;

/** Creates API clients with the credential of a test cluster's first admin. */
public final class AdminClientFactory {
    private AdminClientFactory() {}

    /** Returns a client that runs in this JVM, which must be able to reach the managers. Not for containers. */
    public static ControlPlaneClient forCluster(ClusterDriver cluster) {
        try {
            ControlPlaneClient client = ManagerApiClientFactory.forOperator(
                    DataDirectory.operatorFile(cluster.node("m1").local().dataDirectory()));
            client.setManagers(cluster.apiAddresses());
            return client;
        } catch (IOException e) {
            throw new TestClusterException("cannot read the operator credential file: " + e.getMessage(), e);
        }
    }
}
