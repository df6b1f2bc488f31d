package io.wgfabric.client.internal.rest;

import static java.util.Map.entry;

import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Rewrites the advice in a manager's error for a Java caller: {@code see 'fabric node list'} becomes {@code see
 * nodes().list()}. Commands that run on a node's host, such as {@code fabric peer join}, have no Java method and stay.
 */
public final class JavaAdvice {
    private static final Map<String, String> PARTS = Map.ofEntries(
            entry("token", "tokens"),
            entry("ipam", "ipam"),
            entry("node", "nodes"),
            entry("policy", "policy"),
            entry("dns", "dns"),
            entry("service", "services"),
            entry("tenant", "tenants"),
            entry("device", "devices"),
            entry("user", "users"),
            entry("operator", "operators"),
            entry("key", "keys"),
            entry("time", "cluster"));

    /** The commands whose method has another name. An empty value stands for a command without a method. */
    private static final Map<String, String> IRREGULAR = Map.ofEntries(
            entry("token create", "tokens().issue(…)"),
            entry("ipam list", "ipam().addresses()"),
            entry("node hub", "routes().setHub(…)"),
            entry("node routes", "routes().approve(…)"),
            entry("node tag-routes", "routes().approveForTag(…)"),
            entry("node show", "nodes().get(…)"),
            entry("policy show", "policy().get()"),
            entry("dns list", "dns().get()"),
            entry("dns remove", "dns().removeRecords(…)"),
            entry("dns upstream", "dns().setUpstream(…)"),
            entry("device gateways", "devices().setGateways(…)"),
            entry("device remove", "nodes().remove(…)"),
            entry("user approve", "users().rename(…)"),
            entry("user show", "users().get(…)"),
            entry("time set", "cluster().resetTime()"),
            entry("service announce", ""),
            entry("operator login", ""));

    private static final Map<String, String> OPTIONS = Map.ofEntries(
            entry("'fabric token create --name'", "a token with name(…)"),
            entry("see 'fabric device gateways'", "see devices().gateways()"),
            entry("To proceed anyway, run", "To proceed anyway, set force in"),
            entry("use --uses 1", "call uses(1)"),
            entry(" with --standby", " as a standby"),
            entry(" with --name", ""),
            entry(" (for a joining node, with --name)", ""),
            entry("; specify another with --context", ""),
            entry(" with --context", ""),
            entry("retry with the same Idempotency-Key", "check the result, or retry with the same idempotency key"));

    /** A quoted command, or one that ends its clause. */
    private static final Pattern COMMAND =
            Pattern.compile("'fabric (\\w+) ([a-z][a-z-]*)[^']*'|(?<=: )fabric (\\w+) ([a-z][a-z-]*)[^;]*");

    private JavaAdvice() {}

    public static String rewrite(String error) {
        String text = error;
        // The longest first, because one contains another.
        for (String option : OPTIONS.keySet().stream()
                .sorted(Comparator.comparingInt(String::length).reversed())
                .toList()) {
            text = text.replace(option, OPTIONS.get(option));
        }
        return COMMAND.matcher(text).replaceAll(command -> {
            int first = command.group(1) == null ? 3 : 1;
            String call = methodOf(command.group(first), command.group(first + 1));
            return Matcher.quoteReplacement(call.isEmpty() ? command.group() : call);
        });
    }

    private static String methodOf(String noun, String verb) {
        String part = PARTS.get(noun);
        String method = Pattern.compile("-(.)")
                .matcher(verb)
                .replaceAll(letter -> letter.group(1).toUpperCase(Locale.ROOT));
        String regular = part == null ? "" : part + "()." + method + (verb.equals("list") ? "()" : "(…)");
        return IRREGULAR.getOrDefault(noun + " " + verb, regular);
    }
}
