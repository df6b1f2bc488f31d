package io.wgfabric.scale.containers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Commands in a node's container share a shell, but none notices another. */
@Tag("containers")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class OpenShellTest {

    private final FabricCluster fabric = MustPassTest.plan(0).startEmpty();
    private final FabricNode node = fabric.addManager();

    @AfterAll
    void remove() {
        fabric.close();
    }

    @Test
    void wordsArriveAsTheyAre() {
        String odd = "it's $HOME `id` \"ü€\" \\ ;\n second line";
        assertEquals(new Shell.Result(0, odd, ""), node.run("sh", "-c", "printf %s \"$0\"", odd));
    }

    @Test
    void eachHasItsOwnStatusAndStreams() {
        assertEquals(new Shell.Result(3, "out", "err\n"), node.run("sh", "-c", "printf out; echo err >&2; exit 3"));
        assertEquals(new Shell.Result(0, "", ""), node.run("cat"), "nothing is on its standard input");
        assertEquals(127, node.run("no-such-program").status());
    }

    @Test
    void aLongAnswerIsWhole() {
        String zeros = node.run("sh", "-c", "n=0; while [ $n -lt 300 ]; do printf %01000d 0; n=$((n + 1)); done")
                .out();
        assertEquals("0".repeat(300_000), zeros);
    }

    @Test
    void oneDoesNotWaitForAnother() {
        CompletableFuture<Shell.Result> first = CompletableFuture.supplyAsync(
                () -> node.run("sh", "-c", "echo >/tmp/one; until [ -e /tmp/other ]; do sleep 0.05; done; echo one"));
        Shell.Result second =
                node.run("sh", "-c", "until [ -e /tmp/one ]; do sleep 0.05; done; echo >/tmp/other; echo other");
        assertEquals("other\n", second.out());
        assertEquals("one\n", first.join().out());
    }

    @Test
    void aNodeThatHangsOrIsDeadAnswersNothing() {
        node.pause();
        assertThrows(LabException.class, () -> node.run("sh", "-c", ":"));
        node.unpause();
        assertEquals(0, node.run("sh", "-c", ":").status());
        node.kill();
        assertThrows(LabException.class, () -> node.run("sh", "-c", ":"));
        node.restart();
        assertEquals(0, node.run("sh", "-c", ":").status());
    }
}
