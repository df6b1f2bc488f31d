package io.wgfabric.examples;

import static io.wgfabric.examples.EmbeddingGuideTest.codeBlocks;
import static io.wgfabric.examples.EmbeddingGuideTest.onlyBlock;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the code of the Java peer tutorial without privileges or a TUN device. The other nodes require root. */
@Tag("peertutorial")
final class PeerTutorialTest {
    private static final String PAGE = "docs/tutorials/java-peer.md";
    private static final String PASSWORD = "tutorial";

    private Path project;

    @BeforeEach
    void createProject(@TempDir Path directory) throws IOException {
        project = directory;
        // Two users write here. A peer accepts that only in a sticky directory.
        Files.setAttribute(project, "unix:mode", 01777);
        Path jars = Files.createDirectories(project.resolve("target/dependency"));
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (entry.endsWith(".jar")) {
                Files.write(jars.resolve(Path.of(entry).getFileName()), Files.readAllBytes(Path.of(entry)));
            }
        }
        Pattern.compile("<artifactId>(.+?)</artifactId>\\s*<version>(.+?)<")
                .matcher(onlyBlock(PAGE, "xml"))
                .results()
                .map(match -> match.group(1) + "-" + match.group(2) + ".jar")
                .forEach(jar -> assertTrue(Files.exists(jars.resolve(jar)), jar + " is not the tested version"));
    }

    @Test
    void programQueriesPostgresAndGreetsCurl() throws IOException {
        Files.writeString(
                project.resolve("Orders.java"), codeBlocks(PAGE, "java").get(0));
        List<String> commands = codeBlocks(PAGE, "sh");
        try (ClusterDriver cluster = ClusterDriver.of(1, 0).withRoutedNetwork().start()) {
            startPostgres(cluster.addPeer(cluster.network().add("db-1", NodeRole.PEER, 1)));
            NodeDriver laptop = cluster.addPeer(cluster.network().add("laptop", NodeRole.PEER, 2));
            NamespaceTestHost host = cluster.network().add("orders", NodeRole.PEER, 3);

            Process program = host.spawn(
                    Map.of("TOKEN", cluster.peerToken().text(), "PGPASSWORD", PASSWORD),
                    host.logFile(),
                    as("nobody", "exec " + commands.get(0)));
            String response = Await.value("a response; see " + host.logFile(), () -> {
                        assertTrue(program.isAlive(), "the program has exited; see " + host.logFile());
                        return Optional.of(laptop.run("timeout", "30", "sh", "-c", commands.get(1)))
                                .filter(ExternalCommandRunner.Result::ok);
                    })
                    .out();

            assertEquals(onlyBlock(PAGE, "text"), response);
            assertOnlyOwnerReachesHelper(host);
        }
    }

    private void assertOnlyOwnerReachesHelper(NamespaceTestHost host) {
        String socket = host.sh("chmod 755 $1 && echo $1/netstack-*/socket", project.resolve("data"));
        String connect = "socat -u /dev/null UNIX-CONNECT:" + socket;
        assertEquals("", host.run(as("nobody", connect)).err());
        assertTrue(host.run(as("postgres", connect)).err().contains("Permission denied"));
    }

    private void startPostgres(NodeDriver node) {
        var result = node.host().run(as("postgres", """
                PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
                initdb --no-sync --no-locale postgres
                echo 'host shop shop all scram-sha-256' >postgres/pg_hba.conf
                echo 'CREATE DATABASE shop' | postgres --single -D postgres
                postgres --single -D postgres shop <<SQL
                CREATE USER shop PASSWORD '%s'
                CREATE TABLE orders AS SELECT generate_series(1, 3)
                GRANT SELECT ON orders TO shop
                SQL
                """.formatted(PASSWORD)));
        assertTrue(result.ok(), result.err());
        node.host()
                .spawn(
                        Map.of(),
                        node.host().logFile().resolveSibling("postgres.log"),
                        as(
                                "postgres",
                                "exec /usr/lib/postgresql/$(cat postgres/PG_VERSION)/bin/postgres -D postgres -k '' -h "
                                        + node.v4()));
    }

    @Test
    void testKitExamplePasses() throws IOException {
        Files.writeString(project.resolve("Example.java"), """
                import static org.junit.jupiter.api.Assertions.assertTrue;
                import io.wgfabric.test.TestFabric;
                class Example { public static void main(String[] args) throws Exception { %s } }
                """.formatted(
                        codeBlocks(PAGE, "java").get(1)));
        try (ClusterDriver cluster = ClusterDriver.of(1, 0).withRoutedNetwork().startEmpty()) {
            var result = cluster.network()
                    .add("laptop", NodeRole.PEER, 1)
                    .run(as("nobody", "exec java -cp 'target/dependency/*' Example.java"));
            assertTrue(result.ok(), result.err());
        }
    }

    /** Returns a command that runs a script in the project as a user, with this test's Java and an empty /dev/net. */
    private List<String> as(String user, String script) {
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
