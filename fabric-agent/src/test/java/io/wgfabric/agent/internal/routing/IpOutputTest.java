package io.wgfabric.agent.internal.routing;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.agent.internal.routing.Iproute2Client.LinkSnapshot;
import io.wgfabric.agent.internal.routing.Iproute2Client.LinkState;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.OutputNoise;
import io.wgfabric.agent.internal.wireguard.IpRoute;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests the readers of {@code ip -json -Numeric} with the output of iproute2 6.15, and with seeded additions to it. */
class IpOutputTest {
    private static final int SEEDS = 200;

    private static final String LINKS = """
            [{"ifname":"wgf0","flags":["NOARP","UP"],"mtu":1420,"addr_info":[\
            {"local":"10.8.0.0","prefixlen":32,"scope":"0","deprecated":true},\
            {"local":"fe80::1","prefixlen":128,"scope":"253"},{"local":"10.9.0.1","prefixlen":32,"scope":"0"}]}]
            [{"dst":"10.9.0.0/16","table":"5181","prefsrc":"10.9.0.1","flags":[],"metrics":[{"mtu":1300}]},\
            {"type":"7","dst":"10.9.0.0/16","table":"5181","metric":20000,"flags":[]},\
            {"dst":"default","table":"5182"},{"dst":"default","table":"5182","pref":"medium"},\
            {"dst":"default"},{"dst":"default","table":"51820"},{"dst":"10.1.0.0/16"},\
            {"type":"2","dst":"10.9.0.1","table":"255"},{"type":"5","dst":"ff00::/8","table":"255","pref":"medium"}]
            [{"ifname":"wgf1","flags":["NOARP"],"mtu":1400,"addr_info":[]}]
            []
            """;

    private static final String ROUTING = """
            [{"priority":0,"src":"all","table":"255"},\
            {"priority":170,"src":"10.1.2.3","srclen":8,"tos":"0x10","oif":"d0","uid_start":1,"uid_end":5,"action":"8"},\
            {"priority":180,"not":null,"src":"all","fwmark":"0xca6c","fwmask":"0xffff","table":"51820","protocol":"4"},\
            {"priority":181,"src":"all","iif":"lo","ipproto":"ipproto-17","sport":51820,"sport_mask":"0xffff","goto":189},\
            {"priority":181,"src":"all","l3mdev":null,"goto":189},\
            {"priority":184,"src":"all","dst":"10.1.0.0","dstlen":16,"iif":"gone","iif_detached":null,\
            "dport_start":5,"dport_end":9,"goto":189,"unresolved":null},\
            {"priority":185,"src":"all","table":"254","suppress_prefixlen":1},{"priority":189,"src":"all","nop":null}]
            [{"dst":"10.9.0.0/16","dev":"wgf0"},{"type":"7","dst":"10.9.0.0/16"},{"type":"7","dst":"default"}]
            [{"dst":"default","gateway":"10.1.1.1","dev":"d0","flags":["onlink"]},{"dst":"default","flags":[],\
            "nexthops":[{"gateway":"10.1.1.2","flags":["onlink"]},{"gateway":"10.0.0.2","flags":[]}]}]
            """;

    private static RoutingState state(String output) {
        List<JsonNode> documents = JsonOutput.documents(output).toList();
        return RoutingState.of(documents.get(0), documents.subList(1, 2), documents.get(2), true);
    }

    @Test
    void readsOnlyOwnAddressesAndRoutes() {
        Address own = Address.parse("10.9.0.1");
        Map<Prefix, IpRoute> routes = Stream.of(
                        new IpRoute(Prefix.parse("10.9.0.0/16"), own, 1300),
                        new IpRoute(Prefix.parse("0.0.0.0/0"), null, 0),
                        new IpRoute(Prefix.parse("::/0"), null, 0))
                .collect(Collectors.toMap(IpRoute::destination, route -> route));
        var expected = Map.of(
                "wgf0", new LinkSnapshot(new LinkState(true, 1420, Set.of(own)), routes),
                "wgf1", new LinkSnapshot(new LinkState(false, 1400, Set.of()), Map.of()));
        assertEquals(expected, Iproute2Client.parse(LINKS));
        for (int seed = 0; seed < SEEDS; seed++) {
            assertEquals(
                    expected, Iproute2Client.parse("not JSON\n" + new OutputNoise(seed).addTo(LINKS)), "seed " + seed);
        }
    }

    @Test
    void readsRulesAsCommandsThatAddThem() {
        for (int seed = 0; seed < SEEDS; seed++) {
            RoutingState state = state(new OutputNoise(seed).addTo(ROUTING));
            assertEquals(
                    List.of(
                            "from all lookup local",
                            "from 10.1.2.3/8 tos 0x10 oif d0 uidrange 1-5 prohibit",
                            "not from all fwmark 0xca6c/0xffff lookup 51820 proto 4",
                            "from all iif lo ipproto 17 sport 51820 goto 189",
                            "from all l3mdev goto 189",
                            "from all to 10.1.0.0/16 iif gone dport 5-9 goto 189",
                            "from all lookup main suppress_prefixlength 1",
                            "from all nop"),
                    Stream.concat(state.foreignRules().stream(), state.rules().stream())
                            .map(RoutingRule::text)
                            .toList(),
                    "seed " + seed);
            assertEquals(
                    Set.of(Prefix.parse("10.9.0.0/16"), Prefix.parse("0.0.0.0/0")),
                    state.unreachable(),
                    "seed " + seed);
            assertEquals(
                    Set.of(Address.parse("10.1.1.1"), Address.parse("10.1.1.2")),
                    state.onLinkGateways(),
                    "seed " + seed);
        }
    }

    /** Without the unknown selector, the rule would match more packets. */
    @Test
    void leavesRuleWithUnknownSelectorInPlace() {
        assertEquals(2, state(ROUTING).foreignRuleMoves().size());
        assertEquals(
                List.of(),
                state(ROUTING.replace("\"not\":null", "\"flowlabel\":\"0x1\"")).foreignRuleMoves());
    }
}
