package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.RootCommand;
import io.wgfabric.javalin.internal.RestServer;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.manager.internal.server.ManagerDependencies;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.ReplicatedLogFactory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Fails if a generated reference page differs from the code. With {@code -Ddocs.update}, it rewrites the pages. */
final class GeneratedReferenceTest {
    private static final Path REFERENCE = RepositoryFiles.ROOT.resolve("docs/reference");
    private static final String UPDATE_COMMAND = "mvn -pl scale-tests -am package -Dtest=GeneratedReferenceTest"
            + " -Dsurefire.failIfNoSpecifiedTests=false -Ddocs.update";
    private static final String HEADER =
            "<!-- Generated from the code; do not edit. To update, run:\n" + UPDATE_COMMAND + " -->\n";

    @Test
    void cliPagesAreCurrent() throws IOException {
        Path directory = REFERENCE.resolve("cli");
        Map<Path, String> pages = new TreeMap<>();
        CliReferenceGenerator.pages(RootCommand.commandLine().getCommandSpec())
                .forEach((name, page) -> pages.put(directory.resolve(name), HEADER + page));

        assertCurrent(pages, RepositoryFiles.list(directory));
    }

    @Test
    @Timeout(120)
    void metricsPageIsCurrent(@TempDir Path temp) throws IOException {
        Path data = temp.resolve("manager");
        ManagerServer manager = startManager(data);
        try (manager) {
            ControlPlaneClient client = ManagerApiClientFactory.forDataDirectory(data);
            // Some series appear only after a request has been recorded, or after the manager's first heartbeat.
            String metrics = Await.value(
                    "all metrics to have series",
                    () -> Optional.of(get(client, "/metrics"))
                            .filter(text -> text.contains("fabric_http_requests_seconds_count")
                                    && text.contains("fabric_node_up{")));
            assertCurrent(
                    Map.of(REFERENCE.resolve("metrics.md"), HEADER + MetricsReferenceGenerator.page(metrics)),
                    List.of());
        }
    }

    /** Compares files with their expected text. An existing file without an expected text is obsolete. */
    private static void assertCurrent(Map<Path, String> expected, List<Path> existing) throws IOException {
        List<Path> stale = Stream.concat(expected.keySet().stream(), existing.stream())
                .distinct()
                .filter(file ->
                        !Files.exists(file) || !RepositoryFiles.read(file).equals(expected.get(file)))
                .toList();
        if (!Boolean.getBoolean("docs.update")) {
            assertTrue(stale.isEmpty(), stale + " are out of date. Regenerate them with: " + UPDATE_COMMAND);
            return;
        }
        for (Path file : stale) {
            if (expected.containsKey(file)) {
                Files.writeString(file, expected.get(file));
            } else {
                Files.delete(file);
            }
        }
    }

    private static ManagerServer startManager(Path data) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        String host = loopback.getHostAddress();
        ServerSettings settings;
        try (ServerSocket api = new ServerSocket(0, 1, loopback);
                ServerSocket raft = new ServerSocket(0, 1, loopback)) {
            int port = api.getLocalPort();
            settings = new ServerSettings(
                    "m1", host, port, host, port, raft.getLocalPort(), 51_820, 51_821, "wgf0", false);
        }
        ManagerDependencies dependencies = new ManagerDependencies(
                RestServer.FRONTEND,
                ReplicatedLogFactory::overTcp,
                AgentLauncher::load,
                InstantSource.system(),
                progress -> {});
        return ManagerServer.init(data, settings, List.of(Prefix.parse("10.120.0.0/16")), dependencies);
    }

    private static String get(ControlPlaneClient client, String path) {
        try (InputStream body = client.openStream(path)) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
