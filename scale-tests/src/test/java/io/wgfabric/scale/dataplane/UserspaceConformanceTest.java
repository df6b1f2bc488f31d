package io.wgfabric.scale.dataplane;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.JoinToken;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests that a node rejects a userspace WireGuard implementation for its behavior. The implementation is wireguard-go
 * behind a filter that edits its configuration protocol. Requires socat.
 */
@Tag("host")
final class UserspaceConformanceTest extends NamespaceTestBase {
    private static final String IMPLEMENTATION = """
            #!/bin/sh
            [ "$1" != --version ] || exec echo other 1.0
            mkdir -p /run/real
            unshare -m sh -c 'mount --bind /run/real /run/wireguard && exec wireguard-go $0' $1
            socat UNIX-LISTEN:/run/wireguard/$1.sock,fork EXEC:"sh /run/filter $1" >/dev/null 2>&1 &
            (while [ -e /run/real/$1.sock ]; do sleep 0.05; done; kill $!) >/dev/null 2>&1 &
            """;

    private static final String FILTER =
            "sed -u -f /run/requests | socat - UNIX:/run/real/$1.sock | sed -u -f /run/responses";

    /** Makes the host behave as if its kernel lacked WireGuard. */
    private static final String IP_WITHOUT_WIREGUARD = """
            #!/bin/sh
            case "$*" in *'type wireguard'*) exit 2 ;; esac
            PATH=${PATH#*:} exec ip "$@"
            """;

    private final NamespaceTestHost host = addHost("c");
    private final NodeDriver peer = cluster.createNode(NodeRole.PEER, host);
    private final JoinToken singleUseToken = cluster.createToken(NodeRole.PEER, 1);
    private final List<String> environment;

    UserspaceConformanceTest() {
        super(1);
        Path bin = host.disk().resolve("bin");
        // The name must not exempt it from the check.
        Path program = TestFileUtils.write(bin.resolve("wireguard-go").resolve("wireguard-go"), IMPLEMENTATION);
        Path ip = TestFileUtils.write(bin.resolve("ip").resolve("ip"), IP_WITHOUT_WIREGUARD);
        host.sh("chmod +x $1 $2; printf %s \"$3\" >/run/filter", program, ip, FILTER);
        environment = List.of(
                "env",
                NamespaceNetwork.USERSPACE_VARIABLE + "=" + program,
                "PATH=" + ip.getParent() + ":" + System.getenv("PATH"));
        host.setWrapper(environment);
    }

    private void setFilters(String requests, String responses) {
        host.sh("printf '%s\\n' \"$1\" >/run/requests; printf '%s\\n' \"$2\" >/run/responses", requests, responses);
    }

    private void assertRejected(String defect) {
        assertEquals(1, host.awaitExit());
        assertTrue(host.output().contains("because it " + defect), host.output());
        assertTrue(host.output().contains("install the package wireguard-go"), host.output());
        assertFalse(host.sh("ip -o link").contains("wgc"), "the temporary interfaces must be deleted");
    }

    @Order(1)
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            '' | /^listen_port=/d | opens no UDP port
            '' | /^private_key=/d | does not report its private key
            s/^update_only/unknown/ | '' | does not support update_only
            /^update_only/d | '' | does not support update_only
            '' | s/_sec=[1-9].*/_sec=1/ | does not report the time of the last handshake
            s/^persistent_keepalive_interval=0/remove=true/ | '' | drops the session
            """)
    void rejectsJoin(String requests, String responses, String defect) {
        setFilters(requests, responses);
        peer.launch(singleUseToken);
        assertRejected(defect);
    }

    @Order(2)
    @Test
    void conformingImplementationJoinsWithUnusedToken() {
        setFilters("", "");
        peer.launch(singleUseToken);
        peer.awaitReady();
        host.awaitPing(cluster.manager().v4());
    }

    @Order(3)
    @Test
    void joinedNodeDoesNotStartAndDoctorSaysWhy() {
        peer.kill();
        setFilters("", "/^private_key=/d");
        peer.relaunch();
        assertRejected("does not report its private key");
        List<String> fabric = JavaCommandLineBuilder.fabric(JavaCommandLineBuilder.FAST_STARTUP);
        String report = host.run(ExternalCommandRunner.args(environment, fabric, "doctor"))
                .out();
        assertTrue(
                report.replaceAll("\\s+", " ").contains("is not supported because it does not report its private key"),
                report);
    }
}
