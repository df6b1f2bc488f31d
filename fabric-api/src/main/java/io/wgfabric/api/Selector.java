package io.wgfabric.api;

import java.util.regex.Pattern;

/**
 * A selector says whom a rule of an {@link AccessPolicy} is about, as people write it. Immutable.
 *
 * <table>
 * <caption>Forms</caption>
 * <tr><td>{@code *}</td><td>every node</td></tr>
 * <tr><td>{@code tag:web}</td><td>the nodes with this tag</td></tr>
 * <tr><td>{@code role:manager}, {@code role:peer}</td><td>the nodes of this role</td></tr>
 * <tr><td>{@code node:db-1}</td><td>the node of this name</td></tr>
 * <tr><td>{@code 192.168.7.0/24}, {@code 10.120.0.9}</td><td>the nodes that have an address there, and networks behind
 *     nodes</td></tr>
 * <tr><td>{@code internet}</td><td>what exit nodes lead to</td></tr>
 * <tr><td>any other word</td><td>the group of this name in the same policy</td></tr>
 * </table>
 *
 * @param value the text behind the colon; of a network its {@link Prefix}; else the whole text
 */
public record Selector(Kind kind, String value) implements Comparable<Selector> {
    /** The properties by which a selector chooses. */
    public enum Kind {
        ANY,
        INTERNET,
        TAG,
        ROLE,
        NODE,
        NETWORK,
        GROUP
    }

    public static final Selector ANY = new Selector(Kind.ANY, "*");
    public static final Selector INTERNET = new Selector(Kind.INTERNET, "internet");

    private static final Pattern GROUP = Pattern.compile("[a-z][a-z0-9_-]{0,62}");
    private static final String MANAGER = "manager";

    /** @throws IllegalArgumentException if it has none of the forms above; the message names them */
    public static Selector parse(String text) {
        if (text.equals(ANY.value)) {
            return ANY;
        }
        if (text.equals(INTERNET.value)) {
            return INTERNET;
        }
        int colon = text.indexOf(':');
        String value = text.substring(colon + 1);
        return switch (colon < 0 ? "" : text.substring(0, colon)) {
            case "tag" ->
                new Selector(Kind.TAG, required(text, !value.isBlank() && value.length() <= Limits.TAG_LENGTH));
            case "node" -> new Selector(Kind.NODE, new NodeName(value).text());
            case "role" ->
                new Selector(
                        Kind.ROLE,
                        required(text, value.equals(MANAGER) || value.equals("peer") || value.equals("device")));
            default ->
                GROUP.matcher(text).matches()
                        ? new Selector(Kind.GROUP, text)
                        : new Selector(Kind.NETWORK, network(text).toString());
        };
    }

    private static String required(String text, boolean good) {
        if (!good) {
            throw unknown();
        }
        return text.substring(text.indexOf(':') + 1);
    }

    private static Prefix network(String text) {
        try {
            return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
        } catch (IllegalArgumentException e) {
            throw unknown();
        }
    }

    /** Makes an exception that does not repeat the text, which may be a secret in the wrong place. */
    private static IllegalArgumentException unknown() {
        return new IllegalArgumentException(
                "who is meant is written as *, tag:NAME, node:NAME, role:manager, role:peer, role:device, an"
                        + " address, a network such as 192.168.7.0/24, internet, or the name of a group");
    }

    /** Returns the network that it names; for {@link Kind#NETWORK} alone. */
    public Prefix prefix() {
        return Prefix.parse(value);
    }

    /** Whether it names the nodes of this role; for {@link Kind#ROLE} alone. */
    public boolean means(Role role) {
        return role() == role;
    }

    @Override
    public int compareTo(Selector other) {
        return toString().compareTo(other.toString());
    }

    @Override
    public String toString() {
        return switch (kind) {
            case TAG -> "tag:" + value;
            case ROLE -> "role:" + value;
            case NODE -> "node:" + value;
            default -> value;
        };
    }

    /** Returns the role that a selector of the kind {@link Kind#ROLE} names. */
    public Role role() {
        return value.equals(MANAGER) ? Role.MGMT : Role.parse(value);
    }
}
