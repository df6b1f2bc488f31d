package io.wgfabric.cli.ipam;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.local.LocalNodeStatus;
import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.cli.PeerCommand;
import io.wgfabric.manager.internal.server.ManagerServer;
import io.wgfabric.manager.internal.server.TestCluster;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;

class IpamCommandTest {
    @TempDir
    private static Path root;

    private static TestCluster cluster;

    /** The manager's overlay address. The tests use the addresses that follow it. */
    private static Address managerAddress = Address.parse("0.0.0.0");

    @BeforeAll
    static void start() throws Exception {
        cluster = new TestCluster(root);
        ManagerServer server = cluster.init("m1");
        managerAddress = server.self().addresses().get(0);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static CapturedCliResult run(String... arguments) {
        Path file = cluster.dataDirectory("m1").resolve("operator.json");
        String[] command = CapturedCliResult.concat(new String[] {"ipam"}, arguments);
        return CapturedCliResult.execute(CapturedCliResult.concat(command, "--context", file.toString()));
    }

    @Test
    void reservesAndReleasesAddress() {
        String address = managerAddress.next().next().toString();
        CapturedCliResult reserved = run("reserve", address, "--for", "db-1");
        assertExitCode(0, reserved);
        assertEquals("Reserved address " + address + " for node db-1.\n", reserved.out());

        List<String> lines = run("list").out().lines().toList();
        assertTrue(lines.get(0).startsWith("POOL "), lines.get(0));
        assertTrue(
                lines.stream().anyMatch(line -> line.matches("ADDRESS +STATE +NODE +RESERVED FOR +AVAILABLE")),
                lines.toString());
        assertTrue(
                lines.stream().anyMatch(line -> line.matches(address.replace(".", "\\.") + " +reserved +- +db-1 +-")),
                lines.toString());
        assertTrue(lines.stream().anyMatch(line -> line.matches(".* leased +m1 +- +-")), lines.toString());
        assertEquals(
                "Released address " + address + "; it is now free.\n",
                run("release", address).out());
        assertExitCode(1, run("release", address));
    }

    @Test
    void addsAndListsPool() {
        CapturedCliResult added = run("add-pool", "172.31.0.0/24");

        assertEquals("Added pool 172.31.0.0/24 with 254 addresses.\n", added.out(), added.err());
        JsonNode pools = run("list", "-o", "json").json().path("pools");
        JsonNode last = pools.path(pools.size() - 1);
        assertEquals("172.31.0.0/24", last.path("pool").asString());
        assertEquals(0, last.path("leased").asInt());
        String yaml = run("list", "-o", "yaml").out();
        assertTrue(yaml.startsWith("pools:\n") && yaml.contains("172.31.0.0/24"), yaml);
    }

    @ParameterizedTest
    @CsvSource({
        "reserve 10.0.0.1, 2",
        "reserve here --for db-1, 2",
        "reserve 10.0.0.1 --for '', 2",
        "add-pool 10.0.0.1/8, 2",
        "reserve 192.0.2.1 --for db-1, 1",
        "release 192.0.2.1, 1",
        "add-pool 8.8.8.0/24, 1",
    })
    void invalidRequestPrintsOneLineError(String arguments, int exit) {
        CapturedCliResult result = run(arguments.split(" ", -1));

        assertEquals(exit, result.exitCode(), result.err());
        assertEquals(1, result.err().lines().count(), result.err());
    }

    @Test
    void peerStatusShowsWarnings() {
        LocalNodeStatus status = new LocalNodeStatus(
                ClusterId.of(1),
                NodeId.of(1),
                new NodeName("p1"),
                NodeRole.PEER,
                List.of(managerAddress),
                new Revision(1),
                "wgf0",
                "kernel",
                true,
                List.of(),
                null,
                List.of("the cluster's pool overlaps"),
                List.of(),
                List.of(),
                List.of(),
                null,
                null);

        assertTrue(PeerCommand.StatusCommand.format(status, Instant.EPOCH)
                .endsWith("\nWARNING: the cluster's pool overlaps\n"));
    }
}
