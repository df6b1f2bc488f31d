package io.wgfabric.scale.policy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.support.NamespaceTestBase;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Demonstrates on real nodes what each role of docs/concepts/threat-model.md can and cannot do. */
@Tag("policy")
final class CompromisedRoleTest extends NamespaceTestBase {
    private static final int PORT = 5432;

    private final NodeDriver hub = cluster.manager();
    private final NodeDriver web = addPeer("web");
    private final NodeDriver db = addPeer("db");
    private final NodeDriver attacker = addPeer("attacker");
    private final NamespaceTestHost phone = addHost("phone");

    CompromisedRoleTest() {
        super(1, "sender", "source address", "delivered");
        wgQuickUp(phone, addDevice(phone, "phone.conf"));
        advertiseAndApprove(attacker, "10.3.1.0/24");
        hub.runCli("node", "tag", web, "+web");
        hub.runCli("node", "tag", db, "+db");
        List.of(phone, web.host(), attacker.host()).forEach(host -> host.awaitPing(db.v4()));
        await("direct paths", () -> db.isDirect(web) && db.isDirect(attacker));
    }

    /** Starts counting the probes of {@link #delivers}, which have a distinctive length. */
    private static void countProbes(NamespaceTestHost host, String hook, String match) {
        host.nft("""
                table inet lab-probes
                delete table inet lab-probes
                table inet lab-probes {
                  chain seen { type filter hook %s priority 400; %s icmp type echo-request ip length 361 counter; }
                }
                """.formatted(hook, match));
    }

    /** Sends probes with the given source address into the sender's tunnel, and returns whether db accepts any. */
    private boolean delivers(NamespaceTestHost sender, Address source) {
        countProbes(db.host(), "input", "ip saddr " + source);
        countProbes(sender, "postrouting", "oifname { wgf0, phone } ip saddr " + source);
        sender.nft("""
                table ip lab-forge {
                  chain out { type filter hook postrouting priority 390; ip protocol icmp ip length 361 ip saddr set %s; }
                }
                """.formatted(source));
        sender.sh("ping -c 3 -i 0.2 -W 1 -s 333 $1 || :; nft delete table ip lab-forge", db.v4());
        assertTrue(sender.countedPackets("lab-probes") > 0, "the probes must enter the tunnel");
        boolean delivered = db.host().countedPackets("lab-probes") > 0;
        table.addRow(sender.name(), source, delivered);
        return delivered;
    }

    private static boolean connects(NodeDriver from, NodeDriver to) {
        return from.host().isConnectionRefused(to.v4(), PORT);
    }

    private Path copyDisk(NodeDriver node) {
        Path copy = node.host().disk().resolve("stolen");
        node.host().sh("cp -a $1 $2; rm -f $2/operator.json", node.host().dataDirectory(), copy);
        return copy;
    }

    /** A restarted manager has no heartbeat of an offline node. That must not change where its address is accepted. */
    @Order(0)
    @Test
    void offlineNodeKeepsItsAddressWhenAllManagersRestart() {
        NodeDriver laptop = cluster.addPeer(addHostBehindNat("laptop", NatRouter.Mapping.INDEPENDENT));
        await(
                "the laptop to publish its public endpoint",
                () -> cluster.restClient().get("/v1/nodes/laptop").toString().contains("reflexive"));
        Address address = laptop.v4();
        laptop.kill();
        laptop.host().sh("ip link delete wgf0");
        hub.kill();
        hub.restart();
        await(
                "the laptop to be offline",
                () -> cluster.restClient()
                        .get("/v1/nodes/laptop")
                        .path("status")
                        .asString()
                        .equals("offline"));

        // An idle agent would not contact the manager again for over a minute.
        db.kill();
        db.restart();
        assertTrue(delivers(hub.host(), hub.v4()));
        assertFalse(Await.poll(TIMEOUT, () -> delivers(hub.host(), address) || delivers(attacker.host(), address)));
    }

    @Order(1)
    @Test
    void strangerSeesOnlyEncryptedPackets() {
        installCleartextCounter(network.backbone(), web);
        network.backbone().nft("""
                table inet lab-tunnel {
                  chain seen { type filter hook prerouting priority 0; ip saddr %s ip daddr %s udp length > 361 counter; }
                }
                """.formatted(web.address(), db.address()));
        assertTrue(delivers(web.host(), web.v4()));
        assertTrue(network.backbone().countedPackets("lab-tunnel") > 0);
        assertEquals(0, network.backbone().countedPackets(CLEARTEXT_TABLE));
    }

    @Order(2)
    @Test
    void peerSendsOnlyFromItsAddressesAndApprovedSubnets() {
        assertTrue(delivers(attacker.host(), attacker.v4()));
        assertTrue(delivers(attacker.host(), Address.parse("10.3.1.9")));
        assertFalse(delivers(attacker.host(), Address.parse("10.3.2.9")));
        assertFalse(delivers(attacker.host(), web.v4()));
    }

    @Order(3)
    @Test
    void deviceCannotImpersonateNode() {
        assertTrue(delivers(phone, addressOf(phone)));
        assertFalse(delivers(phone, hub.v4()));
        assertFalse(delivers(phone, web.v4()));
    }

    @Order(4)
    @Test
    void forwarderReadsAndForgesOnlyTheTrafficThatItCarries() {
        assertTrue(delivers(hub.host(), addressOf(phone)));
        assertFalse(delivers(hub.host(), web.v4()));

        hub.runCli("mesh", "set", "--topology", "hub");
        await(
                "the hub to carry the traffic",
                () -> db.allowedIps(web).isEmpty() && web.allowedIps(db).isEmpty() && web.reaches(db.v4()));
        countProbes(hub.host(), "forward", "");
        assertTrue(delivers(web.host(), web.v4()));
        assertTrue(hub.host().countedPackets("lab-probes") > 0, "the hub sees the plaintext");
        assertTrue(delivers(hub.host(), web.v4()));
    }

    @Order(5)
    @Test
    void operatorBypassesPolicyByTagging() {
        assertTrue(connects(attacker, db), "everything is allowed without a policy");
        String policy = "rules: [{from: ['tag:web'], to: ['tag:db']}, {from: ['*'], to: ['*'], ports: [udp/9]}]";
        hub.runCli("policy", "set", TestFileUtils.write(network.directory().resolve("policy.yaml"), policy));
        await("the policy to be enforced", () -> !connects(attacker, db));
        Path operator = network.directory().resolve("alice.json");
        hub.runCli("operator", "create", "alice", "--role", "operator", "--out", operator);

        hub.runCli("node", "tag", "--context", operator, attacker, "+web");
        await("the tagged node to connect", () -> connects(attacker, db));
        hub.runCli("node", "tag", attacker, "-web");
    }

    @Order(6)
    @Test
    void peerDisablesOnlyItsOwnFilter() {
        hub.runCli("mesh", "set", "--topology", "mesh");
        await(
                "direct paths",
                () -> Stream.of(web, db)
                        .allMatch(node ->
                                attacker.reaches(node.v4()) && node.isDirect(attacker) && attacker.isDirect(node)));
        assertFalse(connects(web, attacker));

        attacker.kill();
        await(
                "the attacker to have no filter",
                () -> attacker.host().sh("nft flush ruleset; nft list ruleset").isBlank());

        assertTrue(attacker.reaches(db.v4()));
        assertFalse(connects(attacker, db));
        assertFalse(connects(web, attacker));
        assertTrue(connects(web, db));
    }

    @Order(7)
    @Test
    void managerStoresNoPrivateKeyOfPeer() {
        String search = "wg show wgf0 $1 | grep -rlFf - $2 || :";
        assertNotEquals("", web.host().sh(search, "private-key", web.host().dataDirectory()));
        assertNotEquals("", web.host().sh(search, "public-key", hub.host().dataDirectory()));
        assertEquals("", web.host().sh(search, "private-key", hub.host().dataDirectory()));
    }

    @Order(8)
    @Test
    void copiedPeerDiskActsAsTheNodeUntilRemoval() {
        Path copy = copyDisk(attacker);
        attacker.runCli("peer", "advertise-routes", "10.3.1.0/24,10.3.2.0/24", "--data", copy);
        assertTrue(hub.runCli("node", "routes", attacker).contains("10.3.2.0/24"));

        hub.runCli("node", "remove", attacker);
        var rejection = assertThrows(
                TestClusterException.class,
                () -> attacker.runCli("peer", "advertise-routes", "10.3.1.0/24", "--data", copy));
        assertTrue(rejection.toString().contains("removed"), rejection::toString);
    }

    @Order(9)
    @Test
    void copiedManagerDiskCreatesAdmin() {
        Path admin = network.directory().resolve("thief.json");
        hub.runCli("operator", "create", "thief", "--role", "admin", "--out", admin, "--data", copyDisk(hub));
        hub.runCli("policy", "revert", "0", "--context", admin);
        await("the policy to be removed", () -> connects(db, web));
    }
}
