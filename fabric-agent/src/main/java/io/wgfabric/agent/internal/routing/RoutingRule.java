package io.wgfabric.agent.internal.routing;

import static io.wgfabric.agent.internal.system.JsonOutput.text;

import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * A policy routing rule.
 *
 * @param text its selectors and action as {@code ip rule add} accepts them, in the order of ip-rule(8)
 */
record RoutingRule(int priority, String text) {
    static final String LOOKUP_LOCAL = "from all lookup local";

    private static final Map<String, String> TABLE_NAMES = Map.of("253", "default", "254", "main", "255", "local");

    private static final Map<String, String> ACTION_NAMES =
            Map.of("6", "blackhole", "7", "unreachable", "8", "prohibit");

    /** The fields that {@link #of} reads, and those that only describe the rule's state. */
    private static final Set<String> KNOWN_FIELDS = Set.of("""
            priority not src srclen dst dstlen tos dscp fwmark fwmask iif iif_detached oif oif_detached l3mdev uid_start
            uid_end ipproto sport sport_mask sport_start sport_end dport dport_mask dport_start dport_end table
            suppress_prefixlen suppress_ifgroup goto unresolved nop action protocol""".split("\\s"));

    /** Reads an entry of {@code ip -json -Numeric rule show}, without the selectors that this class does not know. */
    static RoutingRule of(JsonNode entry) {
        String text = (entry.has("not") ? "not " : "")
                + "from " + network(entry, "src")
                + (entry.has("dst") ? " to " + network(entry, "dst") : "")
                + option(entry, "tos", "tos")
                + option(entry, "dscp", "dscp")
                + option(entry, "fwmark", "fwmark")
                + (entry.has("fwmask") ? "/" + JsonOutput.text(entry, "fwmask") : "")
                + option(entry, "iif", "iif")
                + option(entry, "oif", "oif")
                + (entry.has("l3mdev") ? " l3mdev" : "")
                + range(entry, "uidrange", "uid")
                + option(entry, "ipproto", "ipproto").replace("ipproto-", "")
                + ports(entry, "sport")
                + ports(entry, "dport")
                + (entry.has("table") ? " lookup " + tableName(JsonOutput.text(entry, "table")) : "")
                + option(entry, "suppress_prefixlength", "suppress_prefixlen")
                + option(entry, "suppress_ifgroup", "suppress_ifgroup")
                + option(entry, "goto", "goto")
                + (entry.has("nop") ? " nop" : "")
                + (entry.has("action") ? " " + name(ACTION_NAMES, JsonOutput.text(entry, "action")) : "")
                + option(entry, "proto", "protocol");
        return new RoutingRule(Integer.parseInt(JsonOutput.text(entry, "priority")), text);
    }

    /** Returns whether {@link #of} reads all of an entry, so that the rule can be added again with the same meaning. */
    static boolean isFullyKnown(JsonNode entry) {
        return KNOWN_FIELDS.containsAll(entry.propertyNames());
    }

    static String tableName(String number) {
        return name(TABLE_NAMES, number);
    }

    private static String name(Map<String, String> names, String number) {
        return names.getOrDefault(number, number);
    }

    private static String network(JsonNode entry, String field) {
        String address = JsonOutput.text(entry, field);
        if (address.equals("all")) {
            return address;
        }
        Address network = Address.parse(address);
        // The kernel keeps the host bits of a selector.
        return entry.has(field + "len")
                ? network + "/"
                        + Prefix.of(network, Integer.parseInt(JsonOutput.text(entry, field + "len")))
                                .length()
                : network.toString();
    }

    private static String option(JsonNode entry, String keyword, String field) {
        return entry.has(field) ? " " + keyword + " " + JsonOutput.text(entry, field) : "";
    }

    private static String range(JsonNode entry, String keyword, String field) {
        return entry.has(field + "_start")
                ? option(entry, keyword, field + "_start") + "-" + JsonOutput.text(entry, field + "_end")
                : "";
    }

    /** Since Linux 6.15, the kernel gives a single port a mask. */
    private static String ports(JsonNode entry, String field) {
        String mask = JsonOutput.text(entry, field + "_mask");
        return option(entry, field, field)
                + (mask.isEmpty() || mask.equals("0xffff") ? "" : "/" + mask)
                + range(entry, field, field);
    }

    String command(String verb) {
        return "rule " + verb + " pref " + priority + ' ' + text + (verb.equals("add") ? " protocol kernel" : "");
    }

    boolean isLocalLookup() {
        return text.equals(LOOKUP_LOCAL) || text.startsWith(LOOKUP_LOCAL + " proto ");
    }
}
