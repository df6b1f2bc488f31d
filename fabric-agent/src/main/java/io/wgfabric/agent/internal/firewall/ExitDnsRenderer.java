package io.wgfabric.agent.internal.firewall;

import static io.wgfabric.agent.internal.firewall.NftablesTable.anyOf;
import static io.wgfabric.agent.internal.firewall.NftablesTable.header;
import static io.wgfabric.agent.internal.firewall.NftablesTable.quoted;

import io.wgfabric.agent.internal.firewall.NftablesTable.Chain;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Renders the nftables rules that redirect this host's DNS queries to its exit node, and reject those that cannot be
 * redirected. They work with any resolver, and while the agent is stopped. Queries to this host, to servers in the
 * overlay, inside a VRF, and for the {@linkplain RouteConfig.ExitDns#directNames direct names} are exempt.
 */
final class ExitDnsRenderer {
    private static final String TO_PORT = "meta l4proto { tcp, udp } th dport ";
    private static final int DNS_PORT = 53;
    private static final int DNS_OVER_TLS_PORT = 853;

    /** The offset of the name in a query: a UDP header and a DNS header (RFC 1035 section 4.1). */
    private static final int NAME_OFFSET_BYTES = 8 + 12;

    /** The length to which a name is compared. The kernel limits the size of a rule. */
    private static final int MAX_COMPARED_BYTES = 96;

    private static final int CASE_BIT = 0x20;

    private ExitDnsRenderer() {}

    static void render(NftablesTable table, RouteConfig config, Set<String> interfaces) {
        Set<String> vrfs = HostInterfaces.vrfInterfaces();
        Chain redirect = addExemptions(table, table.chain("redirect_dns"), config, interfaces, vrfs);
        Chain sourceNat = table.chain("dns_source_nat").add("type nat hook postrouting priority 90; policy accept;");
        for (Endpoint server : config.exitDns().servers()) {
            boolean v4 = server.address().isV4();
            redirect.add("meta l4proto { tcp, udp } dnat " + header(v4) + " to " + server);
            for (Address own : config.addresses()) {
                if (own.isV4() == v4) {
                    String match = header(v4) + " daddr " + server.address() + " " + TO_PORT + server.port();
                    sourceNat.add("ct status dnat " + match + " snat " + header(v4) + " to " + own);
                }
            }
        }
        table.chain("dns_destination_nat")
                .add("type nat hook output priority -90; policy accept;")
                .add(TO_PORT + DNS_PORT + " goto " + redirect.name());
        Chain reject = addExemptions(table, table.chain("reject_dns"), config, interfaces, vrfs)
                .add(anyOf("oifname", quoted(interfaces)), "accept")
                .add("reject");
        table.hook("output", 0)
                .add(TO_PORT + NftablesTable.set(List.of(DNS_PORT, DNS_OVER_TLS_PORT)) + " goto " + reject.name());
    }

    private static Chain addExemptions(
            NftablesTable table, Chain chain, RouteConfig config, Set<String> interfaces, Set<String> vrfs) {
        List<Prefix> overlay = Stream.concat(config.pools().stream(), config.remoteSubnets().stream())
                .toList();
        chain.add("oifname \"lo\" accept")
                .add(anyOf("oifname", quoted(vrfs)), "accept")
                .add(anyOf("oifname", quoted(interfaces)), table.in("daddr", overlay), "accept")
                .add(anyOf("udp sport", config.wireGuardPorts()), "accept");
        for (Endpoint manager : config.managers()) {
            if (manager.port() == DNS_PORT || manager.port() == DNS_OVER_TLS_PORT) {
                chain.add(
                        table.in("daddr", List.of(manager.address().toPrefix())), TO_PORT + manager.port() + " accept");
            }
        }
        config.exitDns()
                .directNames()
                .forEach(name -> chain.add("udp dport " + DNS_PORT + matchName(name) + " accept"));
        return chain;
    }

    /** Matches queries whose name starts with the given labels, in any case. A resolver may append a search domain. */
    private static String matchName(String name) {
        int[] bytes = Stream.of(name.split("\\.", -1))
                .flatMapToInt(label -> IntStream.concat(IntStream.of(label.length()), label.chars()))
                .limit(MAX_COMPARED_BYTES)
                .toArray();
        StringBuilder match = new StringBuilder();
        for (int start = 0; start < bytes.length; start += Integer.BYTES) {
            int mask = 0;
            int value = 0;
            for (int i = start; i < start + Integer.BYTES; i++) {
                int byteMask = i >= bytes.length ? 0 : bytes[i] >= 'a' && bytes[i] <= 'z' ? 0xff - CASE_BIT : 0xff;
                mask = mask << Byte.SIZE | byteMask;
                value = value << Byte.SIZE | (byteMask == 0 ? 0 : bytes[i] & byteMask);
            }
            int offset = (NAME_OFFSET_BYTES + start) * Byte.SIZE;
            match.append(String.format(Locale.ROOT, " @th,%d,32 & 0x%x == 0x%x", offset, mask, value));
        }
        return match.toString();
    }
}
