package io.wgfabric.cli.migration;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.api.net.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A rule or chain policy as printed by {@code iptables-save} or {@code nft list ruleset}. Only its interfaces and
 * addresses are interpreted; any other condition, and the jumps that lead to its chain, are assumed to match.
 *
 * @param family {@code ip}, {@code ip6} or {@code inet}
 * @param chain the netfilter hook of its chain, or else the chain's name, in lower case
 */
record FirewallRule(String family, String chain, String text) {
    private static final Pattern INPUT_INTERFACE = condition("-i|iif(?:name)?");
    private static final Pattern OUTPUT_INTERFACE = condition("-o|oif(?:name)?");
    private static final Pattern SOURCE = condition("-s|saddr");
    private static final Pattern DESTINATION = condition("-d|daddr");
    private static final Pattern ACCEPT_INTERFACE =
            Pattern.compile("(?:-A \\S+ )?((?:-[io]|[io]ifname) \\S+) (?:-j ACCEPT|accept)");
    private static final Pattern HOOK = Pattern.compile("type \\w+ hook (\\w+) .*");
    private static final Pattern IPTABLES_CHAIN = Pattern.compile("chain (INPUT|FORWARD|PREROUTING|POSTROUTING) ");

    private static Pattern condition(String names) {
        return Pattern.compile("(?:^| )(! )?(?:" + names + ") (!= )?(\\{[^}]*}|\\S+)");
    }

    static List<FirewallRule> parseIptables(String family, String listing) {
        return listing.lines()
                .filter(line -> line.startsWith("-A ") || line.matches(":\\S+ DROP .*"))
                .map(line -> {
                    String chain = line.replaceFirst("^(-A |:)(\\S+).*", "$2").toLowerCase(Locale.ROOT);
                    return new FirewallRule(family, chain, line.startsWith(":") ? "policy drop" : line);
                })
                .toList();
    }

    /** Parses all tables except the agent's, and optionally those that iptables manages. */
    static List<FirewallRule> parseNftables(String listing, boolean skipIptables) {
        List<FirewallRule> rules = new ArrayList<>();
        for (String table : listing.split("(?m)^table ", -1)) {
            String[] header = table.split(" ", 3);
            if (header.length < 3
                    || !header[0].matches("ip6?|inet")
                    || HostResources.isAgentTable(header[1])
                    || (skipIptables
                            && !header[0].equals("inet")
                            && IPTABLES_CHAIN.matcher(table).find())) {
                continue;
            }
            String chain = "";
            for (String line : table.lines().skip(1).map(String::strip).toList()) {
                Matcher hook = HOOK.matcher(line);
                if (line.startsWith("chain ")) {
                    chain = line.split(" ", 3)[1].toLowerCase(Locale.ROOT);
                } else {
                    chain = hook.matches() ? hook.group(1) : chain;
                    rules.add(new FirewallRule(header[0], chain, line));
                }
            }
        }
        return rules;
    }

    /** Returns the filter hook that the name of the rule's chain suggests. */
    String hook() {
        return Stream.of("forward", "output")
                .filter(chain::contains)
                .findFirst()
                .orElse("input");
    }

    FirewallRule rename(String oldInterface, String newInterface) {
        return new FirewallRule(family, chain, text.replace(oldInterface, newInterface));
    }

    /**
     * Returns whether another rule is the same, or accepts at least the same packets, in any chain of the same hook.
     */
    boolean isCoveredBy(FirewallRule other) {
        Matcher blanket = ACCEPT_INTERFACE.matcher(other.text);
        return family.equals(other.family)
                && hook().equals(other.hook())
                && (withoutChain().equals(other.withoutChain())
                        || (hasWord("accept") && blanket.matches() && hasWord(blanket.group(1))));
    }

    private String withoutChain() {
        return text.replaceFirst("^-A \\S+ ", "");
    }

    boolean appliesTo(boolean v4) {
        return !family.equals(v4 ? "ip6" : "ip") && !text.matches("(.* )?(" + (v4 ? "ip6|ipv6" : "ip|ipv4") + ") .*");
    }

    /** Returns whether this is a drop policy, or an unconditional rule with the same effect. */
    boolean dropsByDefault(String hook) {
        return chain.equals(hook)
                && text.matches(".*policy drop;?|-A \\S+ -j (DROP|REJECT.*)|(counter )?(drop|reject.*)");
    }

    boolean accepts() {
        return hasWord("accept") && !hasWord("policy accept") && (!hasWord("established") || hasWord("new"));
    }

    boolean drops() {
        return hasWord("drop") || hasWord("reject");
    }

    boolean isSourceNat() {
        return text.matches(".*(-j (MASQUERADE|SNAT)|\\bmasquerade|\\bsnat)( .*)?");
    }

    boolean hasWord(String word) {
        return Pattern.compile("(?i)(?<![\\w.])" + Pattern.quote(word) + "(?![\\w.])")
                .matcher(text)
                .find();
    }

    /** Returns whether the rule matches packets from a subnet on one interface to a subnet on another. */
    boolean matches(String input, Prefix source, String output, Prefix destination) {
        return appliesTo(source.isV4())
                && test(INPUT_INTERFACE, name -> matchesInterface(name, input))
                && test(OUTPUT_INTERFACE, name -> matchesInterface(name, output))
                && test(SOURCE, value -> AddressWithPrefix.parse(value).subnet().overlaps(source))
                && test(
                        DESTINATION,
                        value -> AddressWithPrefix.parse(value).subnet().contains(destination));
    }

    /** Returns the destination if the rule names exactly one address or subnet. */
    Optional<Prefix> destination() {
        return DESTINATION
                .matcher(text)
                .results()
                .map(match -> match.group(3))
                .filter(value -> value.matches("[0-9a-f]*[.:][0-9a-f.:]+(/\\d+)?"))
                .map(value -> AddressWithPrefix.parse(value).subnet())
                .findFirst();
    }

    private boolean test(Pattern condition, Predicate<String> predicate) {
        Matcher match = condition.matcher(text);
        if (!match.find() || match.group(3).startsWith("@")) {
            return true;
        }
        boolean negated = match.group(1) != null || match.group(2) != null;
        try {
            return negated
                    != Stream.of(match.group(3).replaceAll("[{}\" ]", "").split(",", -1))
                            .anyMatch(predicate);
        } catch (IllegalArgumentException e) {
            // The value is a range or a concatenation.
            return true;
        }
    }

    private static boolean matchesInterface(String pattern, String name) {
        return pattern.matches(".*[+*]")
                ? name.startsWith(pattern.substring(0, pattern.length() - 1))
                : pattern.equals(name);
    }
}
