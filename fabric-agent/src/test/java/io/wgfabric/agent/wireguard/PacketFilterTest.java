package io.wgfabric.agent.wireguard;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Address;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.core.access.FilterRule;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the rules in nft itself, between nodes with real tunnels. */
@Tag("host")
class PacketFilterTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    /** An address in a network behind one of the nodes. */
    private static final Address PRINTER = Address.parse("192.168.7.9");

    private static PacketFilter.Scope scope(Lab.Node node, FilterRule... rules) {
        return new PacketFilter.Scope(
                List.of(rules),
                List.of(node.v4, node.v6),
                node.behind,
                POOLS,
                Set.of(7443),
                Set.of(51_819),
                List.of(),
                null);
    }

    private static FilterRule from(Lab.Node node, String... ports) {
        return new FilterRule(
                List.of(node.v4.toPrefix(), node.v6.toPrefix()),
                null,
                ports.length == 0
                        ? null
                        : Arrays.stream(ports).map(PortRange::parse).toList());
    }

    /**
     * Whether packets come in at a port. Nobody listens there: a packet that comes in is refused by the machine, and
     * one that is dropped is not answered.
     */
    static boolean reaches(Lab.Node from, Address to, int port) {
        Commands there = new Commands(from.prefix());
        Commands.Output output = there.run("timeout", "1", "bash", "-c", "</dev/tcp/" + to + "/" + port);
        assertFalse(output.ok(), "somebody listens");
        return output.error().contains("refused");
    }

    private static Firewall firewall(Lab.Node node) {
        return new Firewall(new Commands(node.prefix()));
    }

    private static PacketFilter filter(Lab.Node node, Firewall firewall) {
        return new PacketFilter(firewall, node.interfaceName, Tunnels.interfaceNames(node.interfaceName));
    }

    @Test
    void onlyWhatARuleOpensComesIn() throws IOException {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        try (Lab lab = Lab.open()) {
            Lab.Node web = lab.add("a");
            Lab.Node laptop = lab.add("b");
            Lab.Node db = lab.add("c");
            db.behind = List.of(PRINTER.toPrefix());
            db.run("ip", "addr", "add", PRINTER.toString(), "dev", "lo");
            lab.settle();
            Firewall firewall = firewall(db);
            PacketFilter filter = filter(db, firewall);
            assertEquals("", filter.keep(scope(db, from(web, "tcp/5432", "tcp/8000-8010", "tcp/8005-8020"))));

            for (Address address : List.of(db.v4, db.v6)) {
                assertTrue(reaches(web, address, 5432), "opened");
                assertTrue(reaches(web, address, 8020), "the end of a range");
                assertFalse(reaches(web, address, 22), "no rule opens it");
                assertFalse(reaches(laptop, address, 5432), "not for this one");
                assertTrue(reaches(laptop, address, 7443), "the fabric's own");
                assertEquals(0, laptop.lostOf(1, address), "ways are watched");
            }
            for (Address address : List.of(laptop.v4, laptop.v6)) {
                assertTrue(reaches(db, address, 22), "what begins here is answered");
                assertEquals(0, db.lostOf(1, address));
            }

            FilterRule printer =
                    new FilterRule(List.of(web.v4.toPrefix()), db.behind, List.of(PortRange.parse("icmp")));
            PacketFilter.Scope scope = scope(db, from(web, "tcp/5432"), printer);
            filter.keep(scope);
            assertEquals(1, laptop.lostOf(1, PRINTER));
            Lab.Traffic shut = laptop.startTraffic(PRINTER);
            for (int i = 0; i < 20; i++) {
                db.run("nft", "flush", "ruleset");
                assertFalse(
                        db.run("nft", "list", "tables").isEmpty(),
                        "somebody took all rules away but those that are held");
                filter.keep(scope);
            }
            Lab.Counted none = shut.stop();
            assertTrue(none.sent() > 20 && none.lost() >= none.sent() - 1, none::toString);
            assertFalse(reaches(laptop, db.v4, 22));
            Lab.Traffic flow = web.startTraffic(PRINTER);
            await().until(() -> Files.size(flow.log()) > 500);
            filter.keep(scope(db, from(web, "tcp/5432")));
            long answered = Files.size(flow.log());
            assertEquals(1, laptop.lostOf(1, PRINTER), "takes a second");
            assertTrue(Files.size(flow.log()) < answered + 500, "a flow that was open is closed with its rule");
            flow.stop();

            // The port is published as a container engine does it.
            db.run(
                    "nft",
                    "add table ip nat; add chain ip nat pre { type nat hook prerouting priority dstnat; };"
                            + " add rule ip nat pre tcp dport 8080 redirect to 5432");
            assertFalse(reaches(web, db.v4, 8080), "the port that was asked for counts");
            assertTrue(reaches(web, db.v4, 5432));

            filter.keep(new PacketFilter.Scope(
                    List.of(), List.of(db.v4), List.of(), db.behind, Set.of(), Set.of(51_819), List.of(), null));
            assertFalse(reaches(laptop, PRINTER, 22), "its own address in a network that it only relays to");

            filter.keep(new PacketFilter.Scope(
                    List.of(),
                    List.of(db.v4, db.v6),
                    List.of(),
                    List.of(),
                    Set.of(),
                    Set.of(51_819),
                    List.of(),
                    List.of(web.v4.toPrefix(), web.v6.toPrefix())));
            for (Address address : List.of(db.v4, db.v6)) {
                assertEquals(0, web.lostOf(1, address), "its hub watches the way");
                assertEquals(1, laptop.lostOf(1, address), "another tenant gets no echo");
            }

            filter.keep(null);
            assertTrue(reaches(laptop, db.v4, 22), "no policy: all is open");
            firewall.release();
        }
    }

    /** nft takes whatever random rules make, and each is looked up by its port. */
    @Test
    void nftTakesAThousandRules() {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        Random random = new Random(31);
        String[] forms = {"tcp/%d", "udp/%d", "tcp/%d-60000", "udp/%1$d-%1$d", "icmp", "tcp", "udp"};
        try (Lab lab = Lab.open()) {
            Lab.Node node = lab.add("a");
            for (int count : new int[] {1, 10, 1_000}) {
                FilterRule[] rules = new FilterRule[count];
                for (int i = 0; i < count; i++) {
                    Prefix from = Prefix.of(POOLS.get(0).at(random.nextInt(60_000)), 20 + random.nextInt(13));
                    PortRange ports =
                            PortRange.parse(forms[random.nextInt(forms.length)].formatted(1 + random.nextInt(59_000)));
                    rules[i] = new FilterRule(
                            List.of(from, node.v6.toPrefix()),
                            random.nextInt(4) == 0 ? List.of(Prefix.parse("0.0.0.0/0"), PRINTER.toPrefix()) : null,
                            random.nextInt(9) == 0 ? null : List.of(ports));
                }
                Firewall firewall = firewall(node);
                assertEquals("", filter(node, firewall).keep(scope(node, rules)));
                firewall.release();
            }
        }
    }

    /** The problem of a table is reported for as long as it lasts, whatever happens to the other table. */
    @Test
    void eachTableHasItsOwnProblem() {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        String good = "chain in { type filter hook input priority 0;\niifname \"none\" drop\n}\n";
        try (Lab lab = Lab.open()) {
            Firewall firewall = firewall(lab.add("a"));
            String problem = firewall.keep("refused", "no such words drop\n");
            assertTrue(problem.startsWith("nft does not take the fabric's rules: "), problem);
            assertEquals("", firewall.keep("taken", good));
            assertEquals(problem, firewall.keep("refused", "no such words drop\n"));
            assertEquals("", firewall.keep("taken", good));
            firewall.release();
        }
    }

    /** The next agent finds the rules of the last one in force, and takes them away if there is no policy any more. */
    @Test
    void rulesOutliveTheAgent() {
        assertTrue(Firewall.isInstalled(), "'nft' is not installed");
        try (Lab lab = Lab.open()) {
            Lab.Node node = lab.add("a");
            Firewall first = firewall(node);
            filter(node, first).keep(scope(node));
            first.release();
            assertTrue(node.run("nft", "list", "ruleset").contains("hook prerouting"));
            filter(node, firewall(node)).keep(null);
            assertEquals("", node.run("nft", "list", "ruleset"));
        }
    }
}
