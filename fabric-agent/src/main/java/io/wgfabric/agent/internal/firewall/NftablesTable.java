package io.wgfabric.agent.internal.firewall;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.net.Prefix;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Builds the content of an nftables table that handles IPv4 and IPv6. Not thread-safe. */
final class NftablesTable {
    /** The length of the hash in a set's name. Before Linux 4.14, a name has at most 31 characters. */
    private static final int SET_HASH_DIGITS = 20;

    private final Map<List<Prefix>, String> addressSets = new HashMap<>();
    private final Map<String, String> objects = new LinkedHashMap<>();
    private final Map<String, Chain> chains = new LinkedHashMap<>();

    /** A condition of a rule. */
    interface Match {
        /** Returns the nftables expression for one address family, or null if no packet of that family matches. */
        @Nullable String render(boolean v4);
    }

    /** A list of rules. */
    static final class Chain {
        private final String name;
        private final StringBuilder rules = new StringBuilder();

        private Chain(String name) {
            this.name = name;
        }

        String name() {
            return name;
        }

        Chain add(String rule) {
            rules.append("    ").append(rule).append('\n');
            return this;
        }

        /** Adds a rule for each address family that can match, or a single one if the family makes no difference. */
        Chain add(Match match, String statement) {
            String v4 = match.render(true);
            String v6 = match.render(false);
            if (v4 != null) {
                add(v4 + " " + statement);
            }
            if (v6 != null && !v6.equals(v4)) {
                add(v6 + " " + statement);
            }
            return this;
        }

        Chain add(Match first, Match second, String statement) {
            Match both = v4 -> {
                String left = first.render(v4);
                String right = left == null ? null : second.render(v4);
                return right == null ? null : left + " " + right;
            };
            return add(both, statement);
        }
    }

    /** Returns the chain with this name, creating it if needed. */
    Chain chain(String name) {
        return chains.computeIfAbsent(name, Chain::new);
    }

    /** Creates a chain with a unique name. */
    Chain newChain(String prefix) {
        return chain(prefix + chains.size());
    }

    /** Creates a filter chain that is attached to a netfilter hook. Chains with a lower priority run first. */
    Chain hook(String hook, int priority) {
        return chain("on_" + hook).add("type filter hook " + hook + " priority " + priority + "; policy accept;");
    }

    /** Creates a chain of a {@code netdev} table that is attached to an interface's {@code ingress} or {@code egress}. */
    Chain hook(String name, String hook, String device) {
        return chain(name).add("type filter hook " + hook + " device \"" + device + "\" priority 0; policy accept;");
    }

    /** Adds a named object of a type such as {@code set} or {@code counter}. */
    void declare(String type, String name, String definition) {
        objects.put(type + " " + name, definition);
    }

    /** Matches packets whose {@code saddr} or {@code daddr} is in one of the prefixes. */
    Match in(String field, Collection<Prefix> prefixes) {
        return v4 -> addressSet(prefixes, v4)
                .map(set -> header(v4) + " " + field + " " + set)
                .orElse(null);
    }

    /** Matches packets whose {@code saddr} or {@code daddr} is in none of the prefixes. */
    Match notIn(String field, Collection<Prefix> prefixes) {
        return v4 -> addressSet(prefixes, v4)
                .map(set -> header(v4) + " " + field + " != " + set)
                .orElse("meta nfproto " + family(v4));
    }

    /** Matches the connections whose destination before NAT is in one of the prefixes. */
    Match originallyTo(Collection<Prefix> prefixes) {
        return v4 -> addressSet(prefixes, v4)
                .map(set -> "ct original " + header(v4) + " daddr " + set)
                .orElse(null);
    }

    /** Matches packets in which an expression has one of the values. */
    static Match anyOf(String expression, Collection<?> values) {
        return v4 -> values.isEmpty() ? null : expression + " " + set(values);
    }

    static String header(boolean v4) {
        return v4 ? "ip" : "ip6";
    }

    static String family(boolean v4) {
        return v4 ? "ipv4" : "ipv6";
    }

    static String set(Collection<?> elements) {
        return elements.stream().map(Object::toString).collect(Collectors.joining(", ", "{ ", " }"));
    }

    static List<String> quoted(Collection<String> names) {
        return names.stream().sorted().map(name -> '"' + name + '"').toList();
    }

    private Optional<String> addressSet(Collection<Prefix> prefixes, boolean v4) {
        List<Prefix> family = new ArrayList<>(prefixes.size());
        for (Prefix prefix : prefixes) {
            if (prefix.isV4() == v4) {
                family.add(prefix);
            }
        }
        return family.isEmpty() ? Optional.empty() : Optional.of(addressSets.computeIfAbsent(family, this::newSet));
    }

    /** Returns the expression for prefixes of one family. A set is named after its elements, so it never changes. */
    private String newSet(List<Prefix> prefixes) {
        List<Prefix> outermost = Prefix.outermost(prefixes);
        Prefix first = outermost.get(0);
        if (outermost.size() == 1) {
            return first.toString();
        }
        String elements = set(mergeConsecutive(outermost));
        String name = "addresses_"
                + Bytes.sha256(elements.getBytes(StandardCharsets.US_ASCII))
                        .hex()
                        .substring(0, SET_HASH_DIGITS);
        declare("set", name, "type " + family(first.isV4()) + "_addr; flags interval; elements = " + elements + ";");
        return "@" + name;
    }

    /** Renders each run of consecutive addresses as one range. Pools are allocated in order, so most sets shrink. */
    static List<String> mergeConsecutive(List<Prefix> prefixes) {
        List<String> elements = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < prefixes.size(); i++) {
            Prefix last = prefixes.get(i);
            if (i + 1 == prefixes.size() || !areConsecutiveAddresses(last, prefixes.get(i + 1))) {
                elements.add(start == i ? last.toString() : prefixes.get(start).address() + "-" + last.address());
                start = i + 1;
            }
        }
        return elements;
    }

    private static boolean areConsecutiveAddresses(Prefix first, Prefix second) {
        return first.length() == first.address().bits()
                && second.length() == first.length()
                && second.address().equals(first.address().next());
    }

    NftablesRuleset build() {
        return build(NftablesRuleset.INET);
    }

    NftablesRuleset build(String family) {
        Map<String, String> lines = new LinkedHashMap<>();
        chains.forEach((name, chain) -> lines.put(name, chain.rules.toString()));
        return new NftablesRuleset(family, objects, lines);
    }
}
