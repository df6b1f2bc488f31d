package io.wgfabric.cli.output;

import static io.wgfabric.cli.CapturedCliResult.assertExitCode;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.ApiResponseFixtures;
import io.wgfabric.cli.CapturedCliResult;
import io.wgfabric.cli.nodes.NodeCommand;
import io.wgfabric.manager.internal.server.ClusterTestBase;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class TextTableTest extends ClusterTestBase {
    @Test
    void wrapsLastColumnAtSpaces() {
        TextTable table = new TextTable("CHECK", "WHAT TO DO").withMaxWidth(30);
        table.row("disk", "12 MiB are free: free the disk");
        table.row("rights", "chmod 600 /a/path/that/is/longer/than/the/line");

        assertEquals("""
                CHECK    WHAT TO DO
                disk     12 MiB are free: free
                         the disk
                rights   chmod 600
                         /a/path/that/is/longe
                         r/than/the/line
                """, table.render(false));
    }

    @Test
    void colorCodesDoNotAffectColumnWidth() {
        TextTable table = new TextTable("A", "B");
        table.row(AnsiColor.RED.of("x"), "y");

        assertEquals("A   B\nx   y\n", table.render(false));
        assertEquals("A   B\n\u001b[31mx\u001b[0m   y\n", table.render(true));
    }

    @Test
    void enablesColorOnlyOnTerminalsThatAllowIt() {
        assertTrue(AnsiColor.isEnabled(true, null, "xterm"));
        assertTrue(AnsiColor.isEnabled(true, "", "xterm"));
        assertFalse(AnsiColor.isEnabled(true, "1", "xterm"));
        assertFalse(AnsiColor.isEnabled(true, null, "dumb"));
        assertFalse(AnsiColor.isEnabled(false, null, "xterm"));
    }

    @Test
    void wideNodeTableHasExtraColumns() {
        List<NodeInfo> nodes = List.of(ApiResponseFixtures.node(1, "web-1", """
                "status":"online","addresses":["100.64.0.5"],"cause":"joined","version":"0.1.9","backend":"kernel",
                "maxFeatureLevel":1,"rejectedNetmaps":0,
                "peers":3,"remoteAddress":"192.0.2.7","applied":9,"tags":["site=berlin"]"""));

        assertEquals(
                "ID                NAME    ROLE   STATUS   ADDRESSES    LAST SEEN   ROTATION   OWNER   OS",
                NodeCommand.table(nodes, false).lines().findFirst().orElseThrow());
        List<String> wide = NodeCommand.table(nodes, true).lines().toList();
        assertTrue(
                wide.get(0)
                        .matches(".* SINCE +REASON   VERSION   LEVEL   BACKEND   PEERS   SOURCE"
                                + " IP   APPLIED   TAGS          JOINED .*"),
                wide.get(0));
        assertTrue(
                wide.get(1).contains("joined   0.1.9     1       kernel    3       192.0.2.7   9         site=berlin"),
                wide.get(1));
    }

    @Test
    void sortsNodesByName() {
        String fields = "\"status\":\"online\",\"addresses\":[]";
        List<NodeInfo> nodes = List.of(
                ApiResponseFixtures.node(1, "web-2", fields),
                ApiResponseFixtures.node(2, "m1", fields),
                ApiResponseFixtures.node(3, "web-1", fields));

        List<String> ids = NodeCommand.table(nodes, false)
                .lines()
                .skip(1)
                .map(line -> line.substring(0, 15))
                .toList();
        assertEquals(List.of("n-0000000000002", "n-0000000000003", "n-0000000000001"), ids);
    }

    @Test
    @Tag("slow")
    void readCommandsSupportWideOutput() throws Exception {
        cluster.init("m1");
        assertExitCode(0, run("token create --role peer"));

        assertTrue(run("status -o wide").out().contains("SUPPORTS\n"));
        assertTrue(run("token list -o wide").out().contains("APPROVAL"));
        assertTrue(run("audit -o wide").out().contains("MANAGER\n"));
        assertTrue(run("node list -o wide").out().contains("RECEIVED/SENT\n"));
        for (String command : List.of("ipam list", "key list", "operator list", "mesh show")) {
            CapturedCliResult wide = run(command + " -o wide");
            assertExitCode(0, wide);
            assertEquals(
                    run(command).out().lines().findFirst(), wide.out().lines().findFirst());
        }
    }

    private CapturedCliResult run(String line) {
        return CapturedCliResult.execute((line + " --data " + root.resolve("m1")).split(" ", -1));
    }
}
