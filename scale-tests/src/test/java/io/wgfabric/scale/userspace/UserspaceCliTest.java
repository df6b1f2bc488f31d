package io.wgfabric.scale.userspace;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code fabric peer join --userspace} as an unprivileged user, with curl and socat against an ordinary node. */
@Tag("userspace")
final class UserspaceCliTest extends NamespaceTestBase {
    private static final Duration COMMAND_TIMEOUT = Duration.ofMinutes(3);
    private static final String HTTP_SERVER = """
        sed -n '/^.$/q'; printf 'HTTP/1.0 200 OK\\r\\n\\r\\n%s' "$1"
        """;

    private final UnprivilegedInstallation installation = new UnprivilegedInstallation();
    private final Path data = installation.home().resolve(".local/state/fabric");
    private final NamespaceTestHost laptop = addHost("laptop");
    private final NodeDriver manager = cluster.manager();
    private final String token = cluster.createToken(NodeRole.PEER, 1).text();

    UserspaceCliTest() throws IOException {
        super(1);
        laptop.setCommand(installation.command());
        Path script = Files.writeString(laptop.disk().resolve("http.sh"), HTTP_SERVER);
        for (NamespaceTestHost host : List.of(laptop, manager.host())) {
            spawn(host, List.of("socat", "TCP6-LISTEN:8080,fork,reuseaddr", "EXEC:sh " + script + " " + host.name()));
            spawn(host, List.of("socat", "-t60", "TCP6-LISTEN:7000,fork,reuseaddr", "EXEC:wc -c"));
            spawn(host, List.of("socat", "UDP6-RECVFROM:7000,fork", "PIPE"));
        }
        spawn(manager.host(), JavaCommandLineBuilder.forMainClass(ProxyLoadMain.class));
        await(
                "the servers",
                () -> laptop.sh("ss -Hltn").contains(":8080")
                        && manager.host().sh("ss -Hltn").contains(":7001"));
    }

    @AfterAll
    void uninstall() {
        if (laptop.isRunning()) {
            stop();
        }
        installation.close();
    }

    @Test
    @Order(1)
    void failedJoinsExplainThemselvesAndKeepToken() {
        String join = "peer join --token " + token;
        expect(1, join, "or join with --userspace");
        expect(2, join + " --socks5 1080", "--userspace");
        expect(2, join + " --userspace --forward 1=2", "invalid --forward");
        expect(1, join + " --userspace --socks5 8080", "cannot listen on 127.0.0.1:8080");
    }

    @Test
    @Order(2)
    void joinPrintsListeners() {
        start(
                Map.of("FABRIC_TOKEN", token),
                "peer join --userspace --name laptop --socks5 1080 --http-proxy 0.0.0.0:3128"
                        + " --forward 9000=m1:7000 --forward 9000=m1:7000/udp --forward 9001=m1:7001"
                        + " --expose 80=8080 --expose 70=7000 --expose 70=7000/udp --metrics-file node.prom");
        assertContains(laptop.output(), "SOCKS5 proxy on 127.0.0.1:1080");
        assertContains(laptop.output(), "0.0.0.0:3128 is not a loopback address");
        awaitProxy();
    }

    @ParameterizedTest
    @Order(3)
    @ValueSource(strings = {"-x socks5h://127.0.0.1:1080", "-x 127.0.0.1:3128", "-px 127.0.0.1:3128"})
    void proxiesReachOnlyOverlay(String proxy) {
        for (Object host : List.of("m1", "m1.fabric.internal", manager.v4(), "[" + manager.v6() + "]")) {
            assertEquals("m1", curl(laptop, proxy + " http://" + host + ":8080/"));
        }
        for (Object host : List.of("127.0.0.1", "localhost", "0.0.0.0", manager.address())) {
            assertContains(curl(laptop, proxy + " http://" + host + ":8080/"), "curl: (");
        }
    }

    @Test
    @Order(4)
    void forwardsTcpAndUdpInBothDirections() {
        Address self = addressOf(laptop);
        assertEquals("laptop", curl(manager.host(), "http://" + self));
        Map.of(laptop, "127.0.0.1:9000", manager.host(), self + ":70").forEach((host, target) -> {
            assertEquals(
                    "5000000",
                    host.sh("head -c 5000000 /dev/zero | socat -t60 - TCP:$1", target)
                            .strip());
            await(
                    "a UDP reply from " + target,
                    () -> host.sh("echo hello | socat -t2 - UDP:$1", target).contains("hello"));
        });
    }

    @ParameterizedTest
    @Order(5)
    @CsvSource({"SOCKS, 1080, 1000", "CONNECT, 3128, 1000", "FORWARD, 9001, 1000", "POST, 3128, 1300"})
    void holdsThousandConnections(ProxyLoadMain.Mode mode, int port, int count) {
        var result = laptop.run(
                COMMAND_TIMEOUT, Map.of(), JavaCommandLineBuilder.forMainClass(ProxyLoadMain.class, count, mode, port));
        assertTrue(result.ok(), result.err());
        await(
                "the threads to end",
                () -> laptop.sh("ls /proc/$1/task", laptop.pid()).lines().count() < 100);
        System.out.println(mode + " " + laptop.sh("grep VmHWM /proc/$1/status", laptop.pid()));
    }

    @Test
    @Order(6)
    void statusDoctorAndMetricsDescribeTunnel() {
        expect(0, "peer status", "Interface userspace is up");
        expect(0, "peer status --probe -o json", "\"roundTripMillis\" : \\d");
        expect(0, "doctor", "(?s)m1 answers pings.*No problems found");
        await(
                "the metrics",
                () -> TestFileUtils.read(installation.home().resolve("node.prom"), 0)
                        .contains("netstack"));
    }

    @Test
    @Order(7)
    void rejectsCommandsThatDoNotApply() {
        expect(1, "peer advertise-routes 10.9.0.0/24", "cannot serve them");
        expect(1, "peer hosts-file on", "never changes /etc/hosts");
        expect(1, "peer leave --force --yes", "stop it first");
        expect(1, "peer run", "is in use");
    }

    @Test
    @Order(8)
    void changesPortAndRotatesKeys() {
        expect(0, "peer set-port 20000", "uses UDP ports 20000 and 20001\\.");
        awaitProxy();
        Supplier<Set<String>> keys =
                () -> ClusterDriver.publicKeys(cluster.restClient().sendWithRetry("GET", "/v1/nodes/laptop", null));
        Set<String> before = keys.get();
        expect(0, "peer rotate", "Started key rotation");
        await("new keys", () -> Collections.disjoint(before, keys.get()));
        awaitProxy();
    }

    @Test
    @Order(9)
    void declinesRoutesAndUsesExitNode() {
        Address printer = addHostBehind(manager, "10.20.0.5");
        Address website = addHostBehind(manager, "203.0.113.5");
        advertiseAndApprove(manager, "10.20.0.0/24,0.0.0.0/0");
        await("the subnet route", () -> viaProxy(printer).contains("refused"));
        expect(0, "peer decline-routes all", "declines");
        assertContains(viaProxy(printer), "No route");
        assertContains(viaProxy(website), "No route");
        expect(0, "peer exit-node m1", "other traffic is unaffected");
        assertContains(viaProxy(website), "refused");
        expect(0, "peer status", "Exit node m1 routes 0.0.0.0/0");
        expect(0, "peer exit-node off", "disabled");
        assertContains(viaProxy(website), "No route");
    }

    @Test
    @Order(10)
    void statusListsDeniedFlows() throws IOException {
        Path policy = Files.writeString(
                manager.host().disk().resolve("policy.yaml"), "rules: [{from: ['*'], to: ['*'], ports: [tcp/8080]}]");
        manager.runCli("policy", "set", policy);
        assertContains(viaProxy(manager.v4()), "denied by the access policy");
        expect(0, "peer status", "tcp/80 from \\S+ to " + manager.v4());
        ignorePolicy(manager);
        Address self = addressOf(laptop);
        await(
                "the denial",
                () -> !curl(manager.host(), "-m 2 http://" + self).equals("laptop")
                        && fabric("peer status").out().contains("tcp/80 from " + manager.v4() + " to " + self));
    }

    @Test
    @Order(11)
    void helperExitsWhenAgentIsKilled() {
        ProcessHandle helper = laptop.process().children().findFirst().orElseThrow();
        laptop.kill();
        await("the helper to exit", () -> !laptop.processes().contains(helper));
        expect(0, "peer status", "(?s)is DOWN.*passes no traffic");
        expect(1, "doctor", "the agent is not running");
    }

    @Test
    @Order(12)
    void doesNotAbandonChosenPort() {
        Process other = laptop.spawn(
                Map.of(), cluster.logDirectory().resolve("servers.log"), List.of("socat", "-u", "UDP-RECV:20000", "-"));
        try {
            await(
                    "the port to be taken",
                    () -> !laptop.sh("ss -Hlun sport 20000").isBlank());
            expect(1, "peer run", "cannot bind UDP port 20000");
        } finally {
            other.destroyForcibly().onExit().join();
        }
    }

    @Test
    @Order(13)
    void restartRemembersAndReplacesListeners() {
        start(Map.of(), "peer run --http-proxy none --forward 9002=m1:8080");
        stop();
        start(Map.of(), "peer run");
        awaitProxy();
        assertEquals("m1", curl(laptop, "http://127.0.0.1:9002"));
        assertEquals("", laptop.sh("ss -Hltn sport 3128 or sport 9000").strip());
    }

    @Test
    @Order(14)
    void leaveStopsAgentAndErasesKeys() {
        expect(0, "peer leave --yes", "has left");
        assertEquals(0, laptop.awaitExit());
        assertHasLeft();
    }

    @Test
    @Order(15)
    void ephemeralNodeLeavesOnStop() {
        String ephemeral = cluster.createToken(NodeRole.PEER, 1, "--ephemeral").text();
        start(Map.of("FABRIC_TOKEN", ephemeral, "FABRIC_USERSPACE", "yes"), "peer join --name laptop --socks5 1080");
        awaitProxy();
        stop();
        assertHasLeft();
    }

    private void assertHasLeft() {
        assertFalse(cluster.runCliJson("node", "list").toString().contains("laptop"));
        assertEquals("", laptop.sh("[ ! -e $1 ] || ls $1", data).strip());
    }

    private void spawn(NamespaceTestHost host, List<String> command) {
        host.spawn(Map.of(), cluster.logDirectory().resolve("servers.log"), command);
    }

    private void start(Map<String, String> environment, String arguments) {
        laptop.start(environment, List.of(arguments.split(" ", -1)));
        await(
                "the agent to start",
                () -> !laptop.isRunning() || laptop.output().matches("(?s).*(Joined cluster|Starting node).*"));
        assertTrue(laptop.isRunning(), laptop.output());
    }

    private void stop() {
        laptop.process().destroy();
        assertEquals(0, laptop.awaitExit());
    }

    private void awaitProxy() {
        assertTrue(laptop.isRunning(), laptop.output());
        await(
                "the tunnel",
                () -> curl(laptop, "-x socks5h://127.0.0.1:1080 http://m1:8080").equals("m1"));
    }

    /** The target has no server, so a refusal shows that it was reached. */
    private String viaProxy(Address target) {
        return curl(laptop, "--no-fail -x 127.0.0.1:3128 http://" + target);
    }

    private static String curl(NamespaceTestHost host, String arguments) {
        return host.sh("set -f; env -i curl -fgsS -m 20 $1 2>&1 || :", arguments)
                .strip();
    }

    private ExternalCommandRunner.Result fabric(String arguments) {
        return laptop.runProgram(List.of(arguments.split(" ", -1)));
    }

    private void expect(int status, String arguments, String regex) {
        var result = fabric(arguments);
        String output = result.out() + result.err();
        assertEquals(status, result.status(), output);
        assertTrue(Pattern.compile(regex).matcher(output).find(), output);
    }

    private static void assertContains(String text, String part) {
        assertTrue(text.contains(part), text);
    }
}
