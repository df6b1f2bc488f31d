package io.wgfabric.scale.features;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests local commands on nodes that are running, hung or stopped. Requires root, nft, setpriv and socat. */
@Tag("nodes")
final class LocalApiTest extends NamespaceTestBase {
    private static final int ROOT = 0;
    private static final int NOBODY = 65534;

    private final NodeDriver manager = cluster.managers().get(0);
    private final NodeDriver web = addPeer("web");

    LocalApiTest() {
        super(1, "event", "takes effect after");
        cluster.awaitMesh().requireComplete();
    }

    private static void assertStatusMatches(NodeDriver node, String regex) {
        String status = node.runCli("peer", "status", "--probe");
        assertTrue(Pattern.compile(regex, Pattern.DOTALL).matcher(status).find(), status);
    }

    /** Makes the socket accessible to all users, and sends it a request frame as one of them. */
    private String requestStateAs(int user) {
        return web.host().sh("""
                cd "$1" && chmod 711 . && chmod 666 api.sock &&
                printf '\\1\\0\\0\\0\\20GET_AGENT_STATE\\0' |
                  setpriv --reuid "$2" socat -d -d -t 30 - UNIX-CONNECT:api.sock 2>&1 | tr -cd '[:print:]'
                """, web.local().dataDirectory(), user);
    }

    @Order(1)
    @Test
    void managerShowsItsPeers() {
        assertStatusMatches(manager, "wgf0 is up.*web +" + web.v4() + " +(direct|relayed)");
        assertEquals("[]", manager.runCliJson("peer", "status").path("warnings").toString());
    }

    @Order(2)
    @Test
    void servesNoOtherUserWhateverTheFileMode() {
        assertTrue(requestStateAs(ROOT).contains("agentPorts"));

        String output = requestStateAs(NOBODY);
        assertTrue(output.contains("successfully connected"), output);
        assertFalse(output.contains("agentPorts"), output);
    }

    @Order(3)
    @Test
    void refusesSecondAgent() {
        var refusal = assertThrows(TestClusterException.class, () -> web.runCli("peer", "run"));

        assertTrue(String.valueOf(refusal.getMessage()).contains("an agent is already running"), refusal::toString);
        assertStatusMatches(web, "wgf0 is up");
    }

    @Order(4)
    @Test
    void showsInterfaceOfHungAgent() {
        web.pause();
        try {
            assertStatusMatches(web, "wgf0 is up.*WARNING: the node does not respond");
        } finally {
            web.unpause();
        }
    }

    @Order(5)
    @Test
    void savesSettingWhileAgentIsStopped() {
        web.kill();
        web.runCli("peer", "decline-routes", "10.3.1.0/24");

        assertStatusMatches(web, "Declined routes: 10.3.1.0/24.*not running.*'fabric peer run'");
    }

    /** Uses socat, because a JVM's CLI takes longer to start than the agent takes to listen. */
    @Order(6)
    @Test
    void servesRequestsAsSoonAsAgentReportsItsStart() {
        web.restart();

        String output = requestStateAs(ROOT);
        assertTrue(output.contains("agentPorts"), output);
    }

    /** The agent cannot take its lock, which must not keep the tunnel down after a reboot. */
    @Order(7)
    @Test
    void agentStartsOnReadOnlyDisk() {
        web.kill();
        web.runChecked("ip", "link", "delete", NodeDriver.INTERFACE);
        String directory = web.local().dataDirectory().toString();
        web.host().setWrapper(List.of("sh", "-c", "mount --bind -o ro \"$0\" \"$0\" && exec \"$@\"", directory));
        try {
            web.restart();

            Await.until("web to reach the manager", () -> web.reaches(manager.v4()));
            String output = web.machine().output();
            assertTrue(output.contains("Cannot check whether another agent runs this node"), output);
        } finally {
            web.kill();
            web.host().setWrapper(List.of());
        }
    }

    @Order(8)
    @Test
    void agentExplainsItsRemovalOnce() {
        manager.runCli("node", "remove", "web", "--reason", "decommissioned", "--yes");

        web.relaunch();
        web.machine().awaitExit();

        List<String> lines = web.tailOutput(20);
        List<String> reasons =
                lines.stream().filter(line -> line.contains("decommissioned")).toList();
        assertEquals(1, reasons.size(), lines::toString);
        assertTrue(reasons.get(0).endsWith("This node was removed: decommissioned"), lines::toString);
        assertTrue(lines.get(lines.size() - 1).contains("--token, --login or --id-token-file"), lines::toString);
    }

    @Order(9)
    @Test
    void stoppedManagerNamesItsStartCommand() {
        manager.kill();

        assertStatusMatches(manager, "not running.*'fabric server run'");
    }
}
