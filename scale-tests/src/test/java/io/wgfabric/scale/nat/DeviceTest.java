package io.wgfabric.scale.nat;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Devices use their files with wg-quick, as they are. It needs the packages dnsmasq-base and bind9-dnsutils. */
@Tag("devices")
final class DeviceTest extends LabTest {
    private static final String PUBLIC = "192.0.2.53";
    private static final int PORT = 5432;

    private final FabricNode db = peer("db");
    private final Address printer = behind(db, "10.3.1.2");
    private final NamespaceHost phone = host("phone");
    private final Address own;
    private final FabricNode gateway;

    DeviceTest() {
        super(1, "story", "measured");
        network.add("public", PUBLIC)
                .sh("dnsmasq -R -h -u root -x /run/dnsmasq.pid --address=/www.example.org/192.0.2.80");
        NamespaceHost host = host("gw");
        host.installPackage("libc-bin");
        host.sh("echo nameserver $1 >/etc/resolv.conf", PUBLIC);
        gateway = fabric.addPeer(host);
        gateway.runCli("peer", "offer", "hub,0.0.0.0/0,::/0");
        approve(gateway, "0.0.0.0/0,::/0");
        fabric.runCliJson("node", "hub", "gw");
        fabric.runCliJson("device", "gateways", "gw");
        route(db, "10.3.1.0/24");
        phone.installPackage("openresolv");
        wgQuick(phone, deviceFile(phone, "phone.conf", "--tag", "staff"));
        own = addressOf(phone);
    }

    private void reachesAll(NamespaceHost device) {
        await(
                device + " reaches all",
                () -> device.reaches(
                        db.v4(),
                        db.v6(),
                        printer,
                        gateway.v4(),
                        gateway.v6(),
                        fabric.manager().v4(),
                        own));
    }

    @Order(1)
    @Test
    void aPhoneReachesNodesByName_andFindsOtherNamesToo() {
        reachesAll(phone);
        phone.sh("ping -c 1 db; dig +short +tcp db.fabric.internal | grep -x $1", db.v4());
        assertEquals("192.0.2.80", phone.sh("dig +short www.example.org"));
        db.host().sh("ping -c 1 phone");
        await(
                "it is listed",
                () -> fabric.runCliJson("device", "list")
                                .at("/0/device/sentBytes")
                                .asLong()
                        > 0);
        System.out.println(fabric.manager().runCli("device", "list"));
        assertTrue(gateway.runCli("doctor").contains("wgf0d has 51822/udp"));
    }

    @Order(2)
    @Test
    void allTrafficOfADeviceWithExitGoesThroughTheGateway() {
        NamespaceHost web = network.add("web", "192.0.2.80");
        web.nft("table inet only { chain in { type filter hook input priority 0; ip saddr != " + gateway.address()
                + " drop; }; }");
        NamespaceHost laptop = host("laptop");
        assertFalse(laptop.reaches(web.address()));
        wgQuick(laptop, deviceFile(laptop, "full.conf", "--exit"));
        laptop.awaitPing(web.address());
        reachesAll(laptop);
    }

    @Order(3)
    @Test
    void aRouterBringsItsSite_andBothWorkThroughHubs() {
        NamespaceHost router = host("shop");
        NamespaceHost till = network.addBehind(router, "till", "10.7.1.2");
        wgQuick(router, deviceFile(router, "shop.conf", "--route", "10.7.1.0/24"));
        for (String topology : List.of("mesh", "hub")) {
            fabric.runCliJson("mesh", "set", "--topology", topology);
            assertTrue(hearManagers(List.of(db, gateway)));
            db.machine().awaitPing(till.address());
            till.awaitPing(db.v4());
            reachesAll(router);
        }
    }

    @Order(4)
    @Test
    void rulesHoldForPacketsFromAndToADevice() {
        assertTrue(db.host().isConnectionRefused(own, PORT));
        Path policy = TestFiles.write(network.directory().resolve("policy.yaml"), """
                rules:
                  - {from: ["role:device"], to: ["node:db"], ports: [tcp/5432]}
                  - {from: ["node:db"], to: ["tag:staff"], ports: [tcp/22]}
                """);
        fabric.runCliJson("policy", "set", policy.toString());
        await(
                "the gateway and the node filter",
                () -> !db.host().isConnectionRefused(own, PORT) && !phone.isConnectionRefused(db.v4(), 22));
        assertTrue(phone.isConnectionRefused(db.v4(), PORT));
        assertTrue(db.host().isConnectionRefused(own, 22));
        assertFalse(fabric.manager().host().isConnectionRefused(own, 22));
        assertFalse(phone.isConnectionRefused(gateway.v4(), PORT));
        assertFalse(phone.reaches(printer));
        assertEquals(db.v4().toString(), phone.sh("dig +short db.fabric.internal m1.fabric.internal"));
    }

    @Order(5)
    @Test
    void aGatewayStartsAgainWithoutAManager() {
        fabric.manager().kill();
        gateway.kill();
        gateway.host().sh("ip link del wgf0; ip link del wgf0d");
        gateway.restart();
        phone.sh("wg-quick down $1", phone.disk().resolve("phone.conf"));
        wgQuick(phone, phone.disk().resolve("phone.conf"));
        phone.awaitPing(db.v4());
        fabric.restart(fabric.managers());
    }

    @Order(6)
    @Test
    void quarantineAndExpiryCutADeviceOff() {
        fabric.runCliJson("node", "quarantine", "phone", "--reason", "lost");
        table.row(
                "a phone is quarantined",
                await("it is cut off", () -> !phone.reaches(gateway.v4()) && !phone.reaches(db.v4())));
        NamespaceHost guest = host("guest");
        wgQuick(guest, deviceFile(guest, "guest.conf", "--ttl", "20s"));
        table.row("a new device has an answer", guest.awaitPing(db.v4()));
        await("it has expired", () -> !guest.reaches(db.v4()));
        assertEquals(
                "expired",
                fabric.runCliJson("node", "show", "guest").path("cause").asString());
    }

    @Order(7)
    @Test
    void aGatewayTakesANewKey_andLeavesNothingBehind() {
        String key = fabric.runCliJson("device", "gateways", "--new-key")
                .at("/shared/key")
                .asString();
        await(
                "it has the key",
                () -> gateway.run("wg", "show", "wgf0d", "public-key").out().contains(key));
        gateway.runCli("peer", "leave");
        gateway.machine().awaitExit();
        assertEquals("", gateway.host().sh("(ip link; ip rule; nft list tables) | grep -E 'wgf|518' || :"));
    }
}
