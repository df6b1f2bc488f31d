package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a guest with access to one port of a userspace peer cannot take its connections or its memory. */
@Tag("attacks")
final class UserspaceExhaustionTest extends NamespaceTestBase {
    /** Accepts connections on a port, greets them, and never reads. */
    private static final String SERVE = """
    $server = IO::Socket::INET->new(LocalPort => $ARGV[0], Listen => 4096) or die $!;
    print STDERR 'ready';
    while ($client = $server->accept) { syswrite $client, "hello\\n"; push @held, $client }
    """;

    /** Opens connections until one is refused, and holds them. */
    private static final String HOLD = """
    for (1 .. 3000) { $s = IO::Socket::INET->new(PeerAddr => $ARGV[0], Timeout => 10) or last; <$s> or last; push @held, $s }
    print STDERR 'ready with ' . @held;
    sleep 600
    """;

    /** Writes to 200 connections until none has accepted data for three seconds. */
    private static final String FILL = """
    $all = IO::Select->new(map { IO::Socket::INET->new($ARGV[0]) or die $! } 1 .. 200);
    for ($all->handles) { $_->blocking(0); $_->sockopt(SO_SNDBUF, 65536) }
    while (@open = $all->can_write(3)) { defined syswrite $_, 'x' x 65536 or $!{EAGAIN} or die $! for @open }
    print STDERR 'ready';
    sleep 600
    """;

    private final UnprivilegedInstallation installation = new UnprivilegedInstallation();
    private final NamespaceTestHost app = addHost("app");
    private final NodeDriver admin = cluster.manager();
    private final NodeDriver guest = addPeer("guest");
    private final Address address;

    UserspaceExhaustionTest() throws IOException {
        super(1, "measurement", "result");
        // Otherwise, the kernel would absorb gigabytes between the proxy and the service.
        app.sh("sysctl -w net.ipv4.tcp_wmem='4096 16384 65536'");
        start(app, SERVE, "8080");
        app.setCommand(installation.command());
        app.start(
                Map.of("FABRIC_TOKEN", cluster.peerToken().text()),
                List.of("peer join --userspace --name app --expose 80=8080 --expose 22=8080".split(" ", -1)));
        await("the peer to join", () -> app.output().contains("Joined cluster"));
        address = addressOf(app);
        await("the tunnels", () -> isServed(admin, 22) && isServed(guest, 80));
    }

    @AfterAll
    void uninstall() {
        app.kill();
        installation.close();
    }

    private void start(NamespaceTestHost host, String script, String argument) {
        Path log = host.disk().resolve("perl-" + (script + argument).hashCode());
        host.spawn(
                Map.of(),
                log,
                List.of(
                        "prlimit",
                        "--nofile=4096",
                        "perl",
                        "-MIO::Socket::INET",
                        "-MIO::Select",
                        "-e",
                        script,
                        argument));
        String output = Await.value(
                "the script on " + host,
                () -> Optional.of(TestFileUtils.read(log, 0)).filter(text -> !text.isEmpty()));
        assertTrue(output.startsWith("ready"), output);
        table.addRow("script on " + host, output);
    }

    private boolean isServed(NodeDriver client, int port) {
        return isServed(client, address, port);
    }

    private static boolean isServed(NodeDriver client, Address target, int port) {
        return client.run("timeout", "10", "bash", "-c", "head -1 </dev/tcp/" + target + "/" + port)
                .out()
                .contains("hello");
    }

    private int helperMebibytes() {
        long helper = app.process().children().findFirst().orElseThrow().pid();
        return Integer.parseInt(app.sh("awk '/VmHWM/ { print int($2 / 1024) }' /proc/$1/status", helper)
                .strip());
    }

    @Order(1)
    @Test
    void stalledConnectionsStayWithinTheirShareOfMemory() {
        int before = helperMebibytes();

        start(guest.host(), FILL, address + ":80");

        int after = helperMebibytes();
        table.addRow("peak memory of the helper, in MiB", before + " to " + after);
        // The share is 21 MiB plus 64 KiB per connection, and garbage can double it.
        assertTrue(after - before < 70, before + " to " + after + " MiB");
        assertTrue(isServed(admin, 80));
    }

    @Order(2)
    @Test
    void idleConnectionsLeaveRoomForOtherNodesAndPorts() {
        start(guest.host(), HOLD, address + ":80");

        assertFalse(isServed(guest, 80));
        assertTrue(isServed(admin, 22));
        assertTrue(isServed(admin, 80));
        assertTrue(isServed(guest, 22));

        start(guest.host(), HOLD, address + ":22");
        Address v6 = Address.parse(
                cluster.restClient().get("/v1/nodes/app").at("/addresses/1").asString());
        assertFalse(isServed(guest, v6, 80), "both addresses of a node have one share");
        assertTrue(isServed(admin, v6, 80));
    }

    @Order(3)
    @Test
    void refusesDataDirectoryThatAnotherUserControls() {
        Path shared = installation.home().resolve("shared");
        app.sh("install -d -o daemon -m 777 $1", shared);

        var result = app.runProgram(ExternalCommandRunner.args(
                "peer",
                "join",
                "--userspace",
                "--data",
                shared.resolve("data"),
                "--token",
                cluster.peerToken().text()));

        assertTrue(result.err().contains(shared + " belongs to user daemon"), result.err());
    }
}
