package io.wgfabric.examples;

import static io.wgfabric.examples.EmbeddingGuideTest.codeBlocks;
import static io.wgfabric.examples.EmbeddingGuideTest.onlyBlock;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/** The cluster of the Java peer tutorial. Its replicas run without privileges or a TUN device; other nodes need root. */
final class OrdersDeployment implements AutoCloseable {
    static final String SERVICE = "orders.fabric.internal";

    private static final String PAGE = "docs/tutorials/java-peer.md";
    private static final String JAR = "examples/orders/target/orders.jar";
    private static final String PASSWORD = "tutorial";

    record Replica(String name, String address, NamespaceTestHost host, Process process) {}

    private final ClusterDriver cluster =
            ClusterDriver.of(1, 0).withRoutedNetwork().start();
    private final Path project;
    private String token = "";
    private int hosts;

    OrdersDeployment(Path project) {
        this.project = project;
    }

    ClusterDriver cluster() {
        return cluster;
    }

    NodeDriver addPeer(String name, String tag) {
        return cluster.addPeer(addHost(name), cluster.createToken(NodeRole.PEER, 1, "--name", name, "--tag", tag));
    }

    private NamespaceTestHost addHost(String name) {
        hosts++;
        return cluster.network().add(name, NodeRole.PEER, hosts);
    }

    /** Starts the database, and runs the tutorial's commands on the manager. Add other peers before the policy. */
    void prepare() throws IOException {
        // Two users write here.
        Files.setAttribute(project, "unix:mode", 01777);
        Files.createDirectories(project.resolve(JAR).getParent());
        Files.write(project.resolve(JAR), Files.readAllBytes(Path.of("..", JAR)));
        startPostgres(addPeer("db-1", "db"));
        Path policy = Files.writeString(project.resolve("policy.yaml"), onlyBlock(PAGE, "yaml"));
        for (String line : command("fabric ").lines().toList()) {
            String arguments = line.substring("fabric ".length()).replace("policy.yaml", policy.toString());
            JsonNode output = cluster.runCliJson(arguments.split(" ", -1));
            if (arguments.startsWith("token")) {
                token = JoinToken.of(output).text();
            }
        }
    }

    /** Makes later replicas join with a token like the tutorial's, but with another grace period. */
    void setGrace(Duration grace) {
        token = cluster.createToken(
                        NodeRole.PEER, 0, "--tag", "orders", "--ephemeral", "--grace", grace.toSeconds() + "s")
                .text();
    }

    boolean isMember(Replica replica) {
        return get("/v1/nodes").findValuesAsString("name").contains(replica.name());
    }

    /** Returns the tutorial's shell block that starts with the prefix. */
    static String command(String prefix) throws IOException {
        return codeBlocks(PAGE, "sh").stream()
                .filter(block -> block.startsWith(prefix))
                .findFirst()
                .orElseThrow()
                .strip();
    }

    /** Starts the jar on a new host, and waits until the service lists it. */
    Replica startReplica() throws IOException {
        return startReplica(command("java "));
    }

    /** Like {@link #startReplica()}, with another command that runs in the project's directory. */
    Replica startReplica(String java) {
        Set<String> others = listedReplicas();
        NamespaceTestHost host = addHost("app" + hosts);
        Process process = host.spawn(
                Map.of(
                        "FABRIC_PEER_TOKEN",
                        token,
                        "SPRING_DATASOURCE_PASSWORD",
                        PASSWORD,
                        "JDK_JAVA_OPTIONS",
                        String.join(" ", JavaCommandLineBuilder.FAST_STARTUP) + " -Djava.io.tmpdir=" + project),
                host.logFile(),
                as("nobody", "exec " + java));
        String name = Await.value("a new replica; see " + host.logFile(), () -> {
            assertTrue(process.isAlive(), "the replica has exited; see " + host.logFile());
            return listedReplicas().stream()
                    .filter(each -> !others.contains(each))
                    .findFirst();
        });
        return new Replica(name, get("/v1/nodes/" + name).at("/addresses/0").asString(), host, process);
    }

    Set<String> listedReplicas() {
        return get("/v1/services")
                .findPath("replicas")
                .valueStream()
                .map(JsonNode::asString)
                .collect(Collectors.toSet());
    }

    private JsonNode get(String path) {
        return cluster.restClient().get(path);
    }

    /** Returns the rows of an SQL query. */
    List<String> query(String sql) {
        NodeDriver database = cluster.node("db-1");
        return database.runChecked(
                        "env",
                        "PGPASSWORD=" + PASSWORD,
                        "psql",
                        "-AtXh",
                        database.v4().toString(),
                        "-c",
                        sql,
                        "shop",
                        "shop")
                .out()
                .lines()
                .toList();
    }

    @Override
    public void close() {
        cluster.close();
    }

    private void startPostgres(NodeDriver node) {
        var result = node.host().run(as("postgres", """
                PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
                initdb --no-sync --no-locale postgres
                echo 'host shop shop all scram-sha-256' >postgres/pg_hba.conf
                echo 'CREATE DATABASE shop' | postgres --single -D postgres
                postgres --single -D postgres shop <<SQL
                CREATE USER shop PASSWORD '%s'
                ALTER DATABASE shop OWNER TO shop
                SQL
                """.formatted(PASSWORD)));
        assertTrue(result.ok(), result.err());
        node.host()
                .spawn(
                        Map.of(),
                        node.host().logFile().resolveSibling("postgres.log"),
                        as(
                                "postgres",
                                "exec /usr/lib/postgresql/$(cat postgres/PG_VERSION)/bin/postgres -D postgres -F -k '' -h "
                                        + node.v4()));
        Await.until(
                "PostgreSQL to start",
                () -> node.run("pg_isready", "-h", node.v4().toString()).ok());
    }

    /** Returns a command that runs a script in the project as a user, with this test's Java and an empty /dev/net. */
    List<String> as(String user, String script) {
        return ExternalCommandRunner.args(
                List.of(
                        "unshare",
                        "--mount",
                        "--ipc",
                        "sh",
                        "-ec",
                        "for path in net shm; do mount -t tmpfs none /dev/$path; done; exec \"$@\"",
                        "-"),
                List.of("setpriv", "--reuid", user, "--regid", "nogroup", "--clear-groups", "--no-new-privs"),
                List.of(
                        "env",
                        "-C",
                        project.toString(),
                        "LC_ALL=C",
                        "PATH=" + System.getProperty("java.home") + "/bin:/usr/bin"),
                List.of("sh", "-ec", script));
    }
}
