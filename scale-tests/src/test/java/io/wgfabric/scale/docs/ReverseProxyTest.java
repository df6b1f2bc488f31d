package io.wgfabric.scale.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.net.URL;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.commonmark.node.FencedCodeBlock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Runs the manager options and the configurations of docs/runbook/reverse-proxy.md with Caddy and nginx. */
@Tag("api")
final class ReverseProxyTest extends NamespaceTestBase {
    private static final String URL = "https://vpn.example.com";
    private static final String TERMINATED = "terminates TLS there";
    private static final int LARGE_BACKUP_BYTES = 256 << 10;

    private final MarkdownPage page = new MarkdownPage(RepositoryFiles.ROOT.resolve("docs/runbook/reverse-proxy.md"));
    private final NodeDriver manager = cluster.manager();
    private final NamespaceTestHost server = withNames(manager.host());
    private final NamespaceTestHost client = withNames(addHost("laptop"));
    private final NodeDriver laptop = cluster.createNode(NodeRole.PEER, client);
    private final Path files = server.disk().toAbsolutePath();
    private final Path credential = server.dataDirectory().resolve("operator.json");
    private final String authorization = "Authorization: Bearer "
            + Json.mapper().readTree(credential).path("credential").asString();

    ReverseProxyTest() {
        super(1);
    }

    @BeforeAll
    void createCertificatesAndState() {
        TestFileUtils.write(files.resolve("ca.pem"), manager.runCli("ca", "export"));
        server.sh("""
                cd $1
                request='openssl req -x509 -noenc -subj /CN=proxy -addext subjectAltName=DNS:vpn.example.com'
                $request -keyout rsa.key -out rsa.crt
                $request -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout tls.key -out tls.crt
                cat ca.pem tls.crt >trusted.pem
                """, files);
        // Random tags make the backup larger than the buffers of a proxy.
        for (int i = 0; i < 400; i++) {
            List<String> tags = Stream.generate(() -> "random=" + UUID.randomUUID())
                    .limit(16)
                    .toList();
            cluster.restClient().sendWithRetry("POST", "/v1/tokens", Map.of("role", "peer", "tags", tags));
        }
    }

    private NamespaceTestHost withNames(NamespaceTestHost host) {
        host.setHostsEntry("vpn.example.com", manager.address());
        host.setHostsEntry("m1.example.net", manager.address());
        return host;
    }

    private String block(String language, int index) {
        return page.nodes().stream()
                .flatMap(node ->
                        node instanceof FencedCodeBlock code && code.getInfo().equals(language)
                                ? Stream.of(code.getLiteral())
                                : Stream.empty())
                .toList()
                .get(index)
                .replace("/etc/proxy", files.toString());
    }

    private void restartManager(String command) {
        manager.kill();
        manager.relaunch(optionsOf(command));
        manager.awaitReady();
    }

    private static String[] optionsOf(String command) {
        return command.replace("fabric server run", "").strip().split(" ", -1);
    }

    private void stopProxy() {
        server.sh("[ ! -e /run/proxy.pid ] || kill $(cat /run/proxy.pid)");
        await(
                "the proxy to stop",
                () -> !server.run("test", "-e", "/run/proxy.pid").ok()
                        && server.sh("ss -Hltn sport 443").isBlank());
    }

    private void startNginx(String configuration) {
        stopProxy();
        server.sh(
                "mount --bind $1 /var/log/nginx && nginx -c $2 -e $1/nginx.log -g 'pid /run/proxy.pid;'",
                files,
                TestFileUtils.write(files.resolve("nginx.conf"), configuration));
    }

    /** Sends a request in which the client claims a false address. */
    private String curl(Object... arguments) {
        return client.sh(
                "curl -sS \"$@\"",
                ExternalCommandRunner.args(
                                "--cacert",
                                files.resolve("trusted.pem"),
                                "-H",
                                "X-Forwarded-For: 203.0.113.66",
                                List.of(arguments))
                        .toArray());
    }

    /** Sends a request as a page from the given origin would. */
    private JsonNode browse(String origin, Object... arguments) {
        return Json.mapper()
                .readTree(curl(ExternalCommandRunner.args(
                                "-b",
                                "/run/cookies",
                                "-c",
                                "/run/cookies",
                                "-H",
                                "Fabric-CSRF: 1",
                                "-H",
                                "Origin: " + origin,
                                List.of(arguments))
                        .toArray()));
    }

    private static void assertContains(String expected, Object actual) {
        assertTrue(actual.toString().replaceAll("\\s+", " ").contains(expected), actual::toString);
    }

    private void assertAudited(String subject, Address address) {
        String entry = manager.runCli("audit", "-o", "wide")
                .lines()
                .filter(line -> line.contains(subject))
                .findFirst()
                .orElseThrow();
        assertContains(" " + address + " ", entry);
    }

    private void assertWebUiWorks(String origin) {
        assertEquals("200 " + origin + "/ui/", curl("-Lo", "/dev/null", "-w", "%{http_code} %{url_effective}", origin));
        String[] link =
                cluster.runCliJson("operator", "login").path("link").asString().split("#code=", 2);
        assertEquals(URL + "/ui/", link[0]);
        assertContains("admin", browse(origin, origin + "/v1/sign-in", "--json", "{\"code\":\"" + link[1] + "\"}"));

        long revision = browse(origin, origin + "/v1/status").path("revision").asLong();
        Object[] createLink = {origin + "/v1/tokens", "--json", "{\"role\":\"device\"}"};
        assertContains("cross-site", browse("https://other.example.com", createLink));
        JsonNode created = browse(origin, createLink);
        assertContains(URL + "/ui/#join=", created);
        assertTrue(browse(origin, origin + "/v1/status").path("revision").asLong() > revision, "the next poll");
        assertAudited(created.findValue("id").asString(), client.address());

        assertEquals(
                URL,
                browse(origin, origin + "/openapi.json").at("/servers/0/url").asString());
        String size = curl(
                "-fH",
                authorization,
                "--limit-rate",
                "500k",
                "-o",
                "/dev/null",
                "-w",
                "%{size_download}",
                origin + "/v1/backup");
        assertTrue(Long.parseLong(size) > LARGE_BACKUP_BYTES, size);
    }

    private void assertFails(String cause, NamespaceTestHost host, Object... command) {
        ExternalCommandRunner.Result result = host.runProgram(ExternalCommandRunner.args(command));
        assertContains(cause, result.out() + result.err());
        assertFalse(result.ok());
    }

    private void assertCliFails(String cause, String address) {
        ObjectNode context = (ObjectNode) Json.mapper().readTree(credential);
        context.putArray("managers").add(address);
        assertFails(
                cause,
                client,
                "node",
                "list",
                "--context",
                TestFileUtils.write(files.resolve("context.json"), context.toString()));
    }

    @Test
    @Order(1)
    void caddyServesBrowsers() {
        restartManager(block("sh", 0));
        TestFileUtils.write(files.resolve("Caddyfile"), block("caddyfile", 0));
        server.sh("cd $1 && HOME=$1 caddy start --pidfile /run/proxy.pid >caddy.log 2>&1", files);

        assertWebUiWorks(URL);
        assertCliFails(TERMINATED, "vpn.example.com:443");
        assertCliFails(TERMINATED, "m1.example.net:443");
        assertCliFails("serves plain HTTP", "m1.example.net:80");
    }

    @Test
    @Order(2)
    void nginxServesBrowsersWithAndWithoutTermination() {
        startNginx(block("nginx", 0));
        restartManager(block("sh", 1));

        assertWebUiWorks(URL);
        assertWebUiWorks("https://m1.example.net");
    }

    @Test
    @Order(3)
    void nodesJoinWatchAndRelayThroughNginx() {
        server.nft("""
                table inet lab-only-proxy {
                  chain in {
                    type filter hook prerouting priority raw;
                    ip saddr 198.51.100.0/24 th dport 7443 drop
                    iifname "wgf0" th dport 7443 drop
                  }
                }
                """);
        server.nft(block("nft", 0));
        NodeDriver hotel = cluster.addPeer(withNames(withoutUdp(addHost("hotel"))));
        NodeDriver home = cluster.addPeer(withNames(addHostBehindNat("home", NatRouter.Mapping.INDEPENDENT)));

        assertAudited("hotel", hotel.address());
        assertTrue(receivesNetmapUpdate(List.of(hotel, home)));
        hotel.host().awaitPing(home.v4());
        await("the relay over TLS", () -> hotel.relayTransports().equals(Set.of("tls")));
        await(
                "NAT discovery over UDP",
                () -> cluster.runCliJson("node", "show", "home")
                        .at("/endpoints/reflexive")
                        .toString()
                        .contains("198.51.100."));
        home.kill();
    }

    @Test
    @Order(4)
    void terminatingProxyIsReportedAsTheCause() {
        startNginx(block("nginx", 0)
                .replaceFirst("(?s)stream \\{.*?\n}", "")
                .replaceFirst("listen .*;", "listen 443 ssl;")
                .replace("/tls.", "/rsa."));
        assertContains("ok", curl("--cacert", files.resolve("rsa.crt"), URL + "/healthz"));

        laptop.launch(cluster.peerToken());
        await("the join to report the cause", () -> client.output().contains(TERMINATED));
        laptop.kill();
        NamespaceTestHost hotel = cluster.node("hotel").host();
        assertFails(TERMINATED, hotel, "doctor");
        await("the agent to log the cause", () -> hotel.output().contains(TERMINATED));
    }

    @Test
    @Order(5)
    void silentManagerDoesNotHideTheCause() {
        startNginx(block("nginx", 0).replace("listen 443;", "listen 444;"));

        laptop.launch(cluster.peerToken(), "--manager", "vpn.example.com:444");

        await(
                "the join to report the cause",
                () -> client.output().lines().anyMatch(line -> line.contains(":444") && line.contains(TERMINATED)));
        assertTrue(laptop.isRunning());
        laptop.kill();
    }

    @Test
    @Order(6)
    void missingProxyHeaderIsLogged() {
        startNginx(block("nginx", 0).replace("proxy_protocol on;", ""));

        assertCliFails("a proxy in front of it cannot connect", "m1.example.net:443");
        assertContains("127.0.0.2: it sent no PROXY header", server.output());
    }

    @Test
    @Order(7)
    void restoredManagerWorksBehindTheSameProxy() {
        startNginx(block("nginx", 0));
        Path backup = files.resolve("fabric.backup");
        curl("-fH", authorization, "-o", backup, URL + "/v1/backup");
        manager.kill();
        server.sh("mv $1/sealing.key $1/operator.json $2 && rm -r $1", server.dataDirectory(), files);
        manager.runCli(
                "restore",
                backup,
                "--backup-key",
                files.resolve("sealing.key"),
                "--name",
                manager,
                "--advertise",
                "m1.example.net:443",
                "--no-tunnel");
        server.sh("cp $1/operator.json $2", files, credential);
        manager.relaunch(optionsOf(block("sh", 1)));
        await("the restored manager", () -> curl(URL + "/readyz").contains("\"ok\""));

        assertWebUiWorks(URL);
        assertWebUiWorks("https://m1.example.net");
    }
}
