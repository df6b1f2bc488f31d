package io.wgfabric.core.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.AccessPolicy;
import io.wgfabric.api.AccessPolicy.AccessTest;
import io.wgfabric.api.AccessRule;
import io.wgfabric.api.Address;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.PortRange;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Role;
import io.wgfabric.api.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests what policies mean, by themselves and as what single nodes let in. */
class PolicyCheckTest {
    private static final List<Prefix> POOLS = List.of(Prefix.parse("10.9.0.0/16"), Prefix.parse("fd09::/64"));
    private static final Party WEB = node("web-1", Role.PEER, 1, "web", "blue");
    private static final Party DB = node("db-1", Role.PEER, 2, "db");
    private static final Party MANAGER = node("m1", Role.MGMT, 3);
    private static final List<Party> NODES = List.of(WEB, DB, MANAGER);

    private static Party node(String name, Role role, int number, String... tags) {
        return Party.of(
                new NodeName(name),
                role,
                Set.of(tags),
                List.of(Address.parse("10.9.0." + number), Address.parse("fd09::" + number)));
    }

    private static List<Selector> selectors(String... texts) {
        return Stream.of(texts).map(Selector::parse).toList();
    }

    private static AccessRule rule(String from, String to, String... ports) {
        return new AccessRule(
                selectors(from.split(" ")),
                selectors(to.split(" ")),
                Stream.of(ports).map(PortRange::parse).toList());
    }

    private static AccessPolicy policy(AccessRule... rules) {
        return new AccessPolicy(null, List.of(rules), null);
    }

    private static boolean isOpen(AccessPolicy policy, Party from, Party to, String port) {
        return new PolicyCheck(policy, NODES)
                .ruleFor(from, to, PortRange.parse(port))
                .isPresent();
    }

    @Test
    void eachFormOfASelectorMeansWhomItSays() {
        for (String target :
                List.of("*", "tag:db", "role:peer", "node:db-1", "10.9.0.2", "10.9.0.0/24", "fd09::2/128")) {
            assertTrue(isOpen(policy(rule("tag:web", target, "tcp/5432")), WEB, DB, "tcp/5432"), target);
        }
        for (String target :
                List.of("tag:web", "role:manager", "node:db-2", "10.9.0.3", "internet", "192.168.7.0/24")) {
            assertFalse(isOpen(policy(rule("tag:web", target)), WEB, DB, "tcp/5432"), target);
        }
        AccessPolicy out = policy(rule("*", "internet", "tcp/443"), rule("tag:web", "192.168.7.0/24"));
        assertTrue(isOpen(out, DB, Party.of(Prefix.parse("8.8.8.8/32")), "tcp/443"));
        assertFalse(isOpen(out, DB, Party.of(Prefix.parse("192.168.7.9/32")), "tcp/443"));
        assertTrue(isOpen(out, WEB, Party.of(Prefix.parse("192.168.7.9/32")), "udp/9"));
    }

    @Test
    void portsAreOpenedAsFarAsOneRuleCoversThem() {
        AccessPolicy ranges = policy(rule("*", "*", "tcp/8000-8100", "udp"));
        assertTrue(isOpen(ranges, WEB, DB, "tcp/8000-8100"));
        assertFalse(isOpen(ranges, WEB, DB, "tcp/7999-8001"));
        assertTrue(isOpen(ranges, WEB, DB, "udp/53"));
        assertFalse(isOpen(ranges, WEB, DB, "icmp"));
    }

    @Test
    void whatIsNoPolicyIsRefusedWithWhatToDo() {
        for (String wrong : List.of("tag:", "role:mgmt", "web 1", "10.0.0.0/40", "Web", "")) {
            assertThrows(IllegalArgumentException.class, () -> Selector.parse(wrong), wrong);
        }
        for (String wrong : List.of("5432", "tcp/", "tcp/70000", "tcp/9-8", "icmp/8", "sctp/1")) {
            assertThrows(IllegalArgumentException.class, () -> PortRange.parse(wrong), wrong);
        }
        assertTrue(policy(rule("web", "*")).validationError().orElseThrow().contains("node:web"));
        assertTrue(policy(rule("internet", "*")).validationError().orElseThrow().contains("nothing comes"));
        assertTrue(new AccessPolicy(
                        new TreeMap<>(Map.of("a", selectors("b"), "b", selectors("*"))), List.of(rule("a", "b")), null)
                .validationError()
                .orElseThrow()
                .contains("has a group in it"));
        assertEquals(
                0,
                new AccessPolicy(new TreeMap<>(Map.of("db", selectors("tag:db"))), List.of(rule("*", "db")), null)
                        .validationError().stream().count());
    }

    private static List<String> failures(AccessTest test, AccessRule... rules) {
        return new PolicyCheck(new AccessPolicy(null, List.of(rules), List.of(test)), NODES).failures();
    }

    private static AccessTest test(String from, String to, @Nullable String allow, @Nullable String deny) {
        return new AccessTest(
                Selector.parse(from),
                Selector.parse(to),
                allow == null ? null : List.of(PortRange.parse(allow)),
                deny == null ? null : List.of(PortRange.parse(deny)));
    }

    @Test
    void aPolicyKeepsWhatItsTestsSay_alsoOfNodesThatAreYetToCome() {
        AccessRule web = rule("tag:web", "tag:db", "tcp/5432");
        assertEquals(List.of(), failures(test("tag:web", "tag:db", "tcp/5432", "tcp/22"), web));
        assertEquals(
                List.of("test 1 fails: * does not reach tag:db on tcp/5432"),
                failures(test("*", "tag:db", "tcp/5432", null), web));
        assertEquals(
                List.of("test 1 fails: * reaches tag:db on tcp/1-65535"),
                failures(test("*", "tag:db", null, "tcp/1-65535"), web));
        assertEquals(List.of(), failures(test("tag:laptop", "node:new-1", null, "tcp"), web));
        AccessRule low = rule("tag:web", "*", "tcp/1-1000");
        assertEquals(
                List.of(),
                failures(test("tag:web", "tag:db", "tcp/900-1100", null), low, rule("*", "*", "tcp/1001-2000")));
        assertEquals(
                List.of("test 1 fails: tag:web does not reach tag:db on tcp/900-1100"),
                failures(test("tag:web", "tag:db", "tcp/900-1100", null), low, rule("*", "*", "tcp/1002-2000")));
        assertEquals(
                List.of("test 1 fails: tag:laptop reaches tag:db on tcp/22"),
                failures(test("tag:laptop", "tag:db", null, "tcp/22"), rule("tag:laptop", "*")));
    }

    @Test
    void whatAPolicyClosesAndOpensIsCounted() {
        PolicyCheck first = new PolicyCheck(policy(rule("tag:web", "tag:db", "tcp/5432")), NODES);
        assertEquals(new PolicyCheck.Change(6, 6, 0), first.since(null));
        PolicyCheck next = new PolicyCheck(policy(rule("*", "tag:db", "tcp/5432")), NODES);
        assertEquals(new PolicyCheck.Change(6, 0, 1), next.since(policy(rule("tag:web", "tag:db", "tcp/5432"))));
    }

    /** Each node's filter lets in what the rules of random policies say, looked at one by one. */
    @Test
    void filtersOfNodesAgreeWithTheRules() {
        Random random = new Random(30);
        String[] sources = {
            "*", "tag:web", "tag:db", "role:manager", "role:peer", "node:web-1", "10.9.0.2", "10.9.0.0/31"
        };
        String[] targets = {
            "*", "tag:web", "tag:db", "role:manager", "node:m1", "10.9.0.2", "192.168.7.0/25", "internet"
        };
        String[] ports = {"tcp/80", "tcp/80-90", "udp", "icmp", "tcp"};
        List<Prefix> behind = List.of(Prefix.parse("192.168.7.0/24"), Prefix.parse("0.0.0.0/0"));
        List<Party> outside = List.of(
                Party.of(Prefix.parse("192.168.7.9/32")),
                Party.of(Prefix.parse("192.168.7.200/32")),
                Party.of(Prefix.parse("8.8.8.8/32")));
        for (int round = 0; round < 1_000; round++) {
            List<AccessRule> rules = new ArrayList<>();
            for (int i = random.nextInt(5); i >= 0; i--) {
                String port = ports[random.nextInt(ports.length)];
                String from = sources[random.nextInt(sources.length)] + " " + sources[random.nextInt(sources.length)];
                String to = targets[random.nextInt(targets.length)] + " " + targets[random.nextInt(targets.length)];
                rules.add(random.nextInt(4) == 0 ? rule(from, to) : rule(from, to, port));
            }
            PolicyCheck check = new PolicyCheck(policy(rules.toArray(AccessRule[]::new)), NODES);
            PacketFilters filters = new PacketFilters(rules, NODES, POOLS);
            for (Party from : NODES) {
                for (String port : ports) {
                    PortRange wanted = PortRange.parse(port);
                    for (Party to : NODES) {
                        boolean open = check.ruleFor(from, to, wanted).isPresent();
                        assertEquals(open, letsIn(filters.of(to, List.of()), from, null, wanted), () -> rules + port);
                    }
                    for (Party to : outside) {
                        boolean open = check.ruleFor(from, to, wanted).isPresent();
                        Address address = to.prefixes().get(0).address();
                        assertEquals(
                                open, letsIn(filters.of(MANAGER, behind), from, address, wanted), () -> rules + port);
                    }
                }
            }
        }
    }

    /** @param to an address behind the node; null for the node itself */
    private static boolean letsIn(List<FilterRule> filter, Party from, @Nullable Address to, PortRange ports) {
        Address source = from.prefixes().get(0).address();
        return filter.stream()
                .anyMatch(rule -> rule.from().stream().anyMatch(prefix -> prefix.contains(source))
                        && isMeant(rule, to)
                        && (rule.ports() == null || ports.isCoveredBy(rule.ports())));
    }

    private static boolean isMeant(FilterRule rule, @Nullable Address to) {
        if (rule.to() == null || to == null) {
            return rule.to() == null && to == null;
        }
        return rule.to().stream()
                .anyMatch(prefix -> prefix.length() > 0
                        ? prefix.contains(to)
                        : Party.NOT_INTERNET.stream().noneMatch(never -> never.contains(to)));
    }
}
