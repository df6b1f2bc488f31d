package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Verifies that commands that share the persistent shell of a container do not interfere with each other. */
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PersistentShellTest {

    private final ClusterDriver cluster =
            ContainerClusterAcceptanceTest.clusterBuilder(0).startEmpty();
    private final NodeDriver node = cluster.addManager();

    @AfterAll
    void tearDown() {
        cluster.close();
    }

    @Test
    void passesArgumentsVerbatim() {
        String specialCharacters = "it's $HOME `id` \"ü€\" \\ ;\n second line";
        assertEquals(
                new ExternalCommandRunner.Result(0, specialCharacters, ""),
                node.run("sh", "-c", "printf %s \"$0\"", specialCharacters));
    }

    @Test
    void isolatesExitStatusAndStreams() {
        assertEquals(
                new ExternalCommandRunner.Result(3, "out", "err\n"),
                node.run("sh", "-c", "printf out; echo err >&2; exit 3"));
        assertEquals(new ExternalCommandRunner.Result(0, "", ""), node.run("cat"), "standard input must be empty");
        assertEquals(127, node.run("no-such-program").status());
    }

    @Test
    void returnsLongOutputInFull() {
        String zeros = node.run("sh", "-c", "n=0; while [ $n -lt 300 ]; do printf %01000d 0; n=$((n + 1)); done")
                .out();
        assertEquals("0".repeat(300_000), zeros);
    }

    @Test
    void runsCommandsConcurrently() {
        CompletableFuture<ExternalCommandRunner.Result> first = CompletableFuture.supplyAsync(
                () -> node.run("sh", "-c", "echo >/tmp/one; until [ -e /tmp/other ]; do sleep 0.05; done; echo one"));
        ExternalCommandRunner.Result second =
                node.run("sh", "-c", "until [ -e /tmp/one ]; do sleep 0.05; done; echo >/tmp/other; echo other");
        assertEquals("other\n", second.out());
        assertEquals("one\n", first.join().out());
    }

    @Test
    void failsWhileNodeIsPausedOrKilled() {
        node.pause();
        assertThrows(TestClusterException.class, () -> node.run("sh", "-c", ":"));
        node.unpause();
        assertEquals(0, node.run("sh", "-c", ":").status());
        node.kill();
        assertThrows(TestClusterException.class, () -> node.run("sh", "-c", ":"));
        node.restart();
        assertEquals(0, node.run("sh", "-c", ":").status());
    }
}
