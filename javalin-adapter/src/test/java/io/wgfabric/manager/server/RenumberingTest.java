package io.wgfabric.manager.server;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.Role;
import io.wgfabric.javalin.http.RestServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Changes the addresses of managers. Each has an address of its own in 127.0.0.0/8, and all have the same ports. */
@Tag("integration")
final class RenumberingTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path root;

    /** The ports of all managers, as on machines of their own. */
    private final Settings ports = TestCluster.settings("any");

    private final int site = ThreadLocalRandom.current().nextInt(1, 200);

    /** The lines that the managers printed while they waited. */
    private final ConcurrentLinkedQueue<String> said = new ConcurrentLinkedQueue<>();

    private final Environment environment = new Environment(
            RestServer.FRONT,
            LogOpener::jgroups,
            TestCluster.environment().mesh(),
            TestCluster.environment().clock(),
            said::add);

    private Settings settings(int manager, int net) {
        String host = "127." + site + "." + net + "." + manager;
        return new Settings(
                "m" + manager,
                host,
                ports.port(),
                host,
                ports.port(),
                ports.replicationPort(),
                ports.wireguardPort(),
                ports.sparePort(),
                0,
                "wgf0",
                false);
    }

    private Path data(int manager) {
        return root.resolve("m" + manager);
    }

    /** Starts all three managers at once, and returns once all of them serve. */
    private List<FabricServer> runAll(int net, List<HostPort> managers) {
        List<CompletableFuture<FabricServer>> starting = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            int manager = i;
            starting.add(CompletableFuture.supplyAsync(
                    () -> {
                        try {
                            return FabricServer.run(data(manager), settings(manager, net), managers, environment);
                        } catch (IOException e) {
                            throw new UncheckedIOException(e);
                        }
                    },
                    task -> new Thread(task, "start-m" + manager).start()));
        }
        return starting.stream().map(CompletableFuture::join).toList();
    }

    private static List<String> apis(FabricServer server) {
        return server.fabric().view().managers().stream()
                .map(Node::services)
                .filter(Objects::nonNull)
                .map(ManagerServices::api)
                .sorted()
                .toList();
    }

    private List<HostPort> places(int net) {
        return List.of(
                settings(1, net).api(), settings(2, net).api(), settings(3, net).api());
    }

    @Test
    void managersThatAllMovedAtOnceFindEachOtherWithOneCommandEach() throws Exception {
        List<FabricServer> before = new ArrayList<>();
        before.add(FabricServer.init(data(1), settings(1, 1), TestCluster.pools(), environment));
        String token = TestCluster.token(before.get(0), Role.MGMT, 2);
        before.add(FabricServer.join(data(2), settings(2, 1), token, environment));
        before.add(FabricServer.join(data(3), settings(3, 1), token, environment));
        before.forEach(FabricServer::close);
        List<HostPort> moved = places(2);

        List<FabricServer> after = runAll(2, moved);

        List<String> expected = moved.stream().map(HostPort::toString).toList();
        for (FabricServer server : after) {
            await().atMost(PATIENCE).until(() -> apis(server).equals(expected));
        }
        for (int i = 1; i <= 3; i++) {
            Path known = data(i).resolve("managers.json");
            await().atMost(PATIENCE).until(() -> !Files.readString(known).contains("127." + site + ".1."));
        }
        after.forEach(FabricServer::close);

        List<FabricServer> again = runAll(2, List.of());

        assertEquals(expected, apis(again.get(0)), "they were told once");
        again.forEach(FabricServer::close);
    }

    @Test
    void managerThatWaitsSaysForWhomAndWhereAndWhatToDo() throws Exception {
        FabricServer first = FabricServer.init(data(1), settings(1, 1), TestCluster.pools(), environment);
        FabricServer second =
                FabricServer.join(data(2), settings(2, 1), TestCluster.token(first, Role.MGMT, 1), environment);
        second.close();
        first.close();

        CompletableFuture<FabricServer> starting = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return FabricServer.run(data(1), settings(1, 1), environment);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> new Thread(task, "start-m1").start());
        String line = "waiting for a majority of the managers: m2 at "
                + new HostPort(settings(2, 1).advertise(), ports.replicationPort())
                + "; start them, or say where they are now: fabric server run --manager HOST";
        await().atMost(PATIENCE).until(() -> said.contains(line));

        FabricServer back = FabricServer.run(data(2), settings(2, 1), environment);
        starting.join().close();
        back.close();
    }

    @Test
    void joinWaitsForAManagerAndIsToldWhereItIsNow() throws Exception {
        FabricServer first = FabricServer.init(data(1), settings(1, 1), TestCluster.pools(), environment);
        String token = TestCluster.token(first, Role.MGMT, 1);
        first.close();

        CompletableFuture<FabricServer> joining = CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return FabricServer.join(
                                data(2),
                                settings(2, 2),
                                token,
                                List.of(settings(1, 2).api()),
                                environment);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> new Thread(task, "join-m2").start());
        await().atMost(PATIENCE)
                .until(() -> said.stream()
                        .anyMatch(line -> line.startsWith("waiting for a manager at "
                                + settings(1, 2).api() + ", " + settings(1, 1).api())));
        FabricServer moved = FabricServer.run(data(1), settings(1, 2), environment);

        try (FabricServer second = joining.join()) {
            assertEquals("m2", second.self().name().text());
        }
        moved.close();
    }

    /** The manager is a process, since Java reads host names from another file only if it is told so when it starts. */
    @Test
    void nameWithoutAddressIsWaitedForAndFollowedWhenItChanges() throws Exception {
        try (ManagerProcess manager = new ManagerProcess(root, "m1")) {
            manager.init(Map.of());
            manager.kill();
            Path hosts = Files.writeString(root.resolve("hosts"), "127.0.0.1 localhost\n");
            Map<String, String> java = Map.of(
                    "JAVA_TOOL_OPTIONS",
                    "-Djdk.net.hosts.file=" + hosts + " -Dsun.net.inetaddr.ttl=0 -Dsun.net.inetaddr.negative.ttl=0");

            manager.run(java, "waiting for an address of m1.example.net", "--advertise=m1.example.net");
            Files.writeString(hosts, "127.0.0.1 localhost\n192.0.2.1 m1.example.net\n");
            manager.awaitPrinted("serves again");

            ControlClient operator = Access.operator(DataFolder.operatorFile(manager.data()));
            operator.setManagers(List.of(manager.api()));
            awaitEndpoint(operator, "192.0.2.1");
            Files.writeString(hosts, "127.0.0.1 localhost\n192.0.2.7 m1.example.net\n");
            awaitEndpoint(operator, "192.0.2.7");
        }
    }

    private static void awaitEndpoint(ControlClient operator, String address) {
        await().atMost(PATIENCE)
                .until(() -> operator.call("GET", "/v1/nodes/m1", null, JsonNode.class)
                        .toString()
                        .contains("\"" + address + "\""));
    }
}
