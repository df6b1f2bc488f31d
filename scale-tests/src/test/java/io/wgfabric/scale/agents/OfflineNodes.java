package io.wgfabric.scale.agents;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/** Fills a cluster with nodes that have joined, but do not run. They are named member-0, member-1 and so on. */
final class OfflineNodes {
    private static final int CONCURRENT_JOINS = 16;

    private final ClusterDriver cluster;
    private final String token;
    private int registered;

    OfflineNodes(ClusterDriver cluster) {
        NativeCryptoInstaller.install();
        this.cluster = cluster;
        token = cluster.createToken(NodeRole.PEER, 0).text();
    }

    /** Registers nodes until the cluster has this size, including its real nodes. */
    void growClusterTo(int size) {
        int end = size - cluster.nodes().size();
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_JOINS);
        try {
            IntStream.range(registered, end)
                    .mapToObj(index -> CompletableFuture.runAsync(() -> join(index), threads))
                    .toList()
                    .forEach(CompletableFuture::join);
        } finally {
            threads.shutdownNow();
        }
        registered = end;
    }

    private void join(int index) {
        cluster.restClient()
                .sendWithRetry(
                        "POST",
                        "/v1/join",
                        SimulatedNodeCredentials.request(
                                "member-" + index,
                                token,
                                SimulatedNodeCredentials.endpoints(index, 51_820),
                                KeyPairs.generateP256()));
        if (index % 1_000 == 999) {
            System.out.println("Registered " + (index + 1) + " nodes");
        }
    }
}
