package io.wgfabric.manager;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.manager.EmbeddedManager.Phase;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs embedded managers, each mounted in a JDK HTTPS server on its own loopback address. */
@Timeout(180)
abstract class EmbeddedManagerTestBase {
    static final String SECRET = "0123456789abcdef".repeat(2);
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The first three octets of this test's loopback addresses. The third is random, to allow parallel runs. */
    final String network = "127.78." + ThreadLocalRandom.current().nextInt(256) + ".";

    final List<String> allMembers = List.of(network + 1, network + 2, network + 3);
    private final Map<EmbeddedManager, HttpsServer> running = new HashMap<>();

    @TempDir
    Path directory;

    EmbeddedManager.Builder member(int number, String directoryPrefix, List<String> members, String secret) {
        return EmbeddedManager.builder(directory.resolve(directoryPrefix + number))
                .members(members, secret)
                .withoutListener()
                .self(network + number);
    }

    EmbeddedManager start(EmbeddedManager.Builder builder) throws IOException {
        EmbeddedManager manager = builder.start();
        HttpsServer server = HttpsServer.create(manager.address(), 0);
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.setExecutor(task -> new Thread(task).start());
        server.start();
        running.put(manager, server);
        return manager;
    }

    void stop(EmbeddedManager manager) {
        manager.close();
        Objects.requireNonNull(running.remove(manager)).stop(0);
    }

    @AfterEach
    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    static void awaitStartingDetail(EmbeddedManager manager, String expectedText) {
        await().atMost(TIMEOUT).until(() -> manager.status().detail(), detail -> detail.contains(expectedText));
        assertEquals(Phase.STARTING, manager.status().phase());
        assertThrows(FabricException.class, () -> manager.awaitReady(Duration.ZERO));
    }

    static Fabric awaitReady(EmbeddedManager manager) {
        manager.awaitReady(TIMEOUT);
        return manager.as("test");
    }

    static ClusterId clusterOf(EmbeddedManager manager) {
        return awaitReady(manager).cluster().status().cluster();
    }
}
