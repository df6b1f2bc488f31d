package io.wgfabric.agent.internal.routing;

import static io.wgfabric.agent.internal.system.JsonOutput.text;

import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A route as {@code ip -json -Numeric} lists it. Without that option, a host's own names would replace the numbers of
 * tables.
 *
 * @param type the {@code RTN_} number of rtnetlink(7); empty for an ordinary route
 * @param table the number of the table; empty for the main table, or if the command has selected one
 * @param link the interface; empty if the route has none or several, or if the command has selected one
 * @param onLinkGateways the gateways that are declared to be on the link, although they are in none of its subnets
 */
public record HostRoute(
        String type,
        Prefix destination,
        String table,
        String link,
        boolean hasGateway,
        List<Address> onLinkGateways,
        boolean isLinkDown,
        @Nullable Address source,
        int mtu) {

    /** Returns the readable routes among the entries. {@code ip} does not name the family of a default route. */
    public static List<HostRoute> list(Stream<JsonNode> entries, boolean v4) {
        return JsonOutput.read(entries, entry -> of(entry, v4));
    }

    static HostRoute of(JsonNode entry, boolean v4) {
        List<JsonNode> hops = Stream.concat(
                        Stream.of(entry), entry.path("nexthops").valueStream())
                .toList();
        return new HostRoute(
                text(entry, "type"),
                destination(text(entry, "dst"), v4),
                text(entry, "table"),
                text(entry, "dev"),
                entry.has("gateway") || entry.has("via"),
                JsonOutput.read(
                        hops.stream().filter(hop -> JsonOutput.hasFlag(hop, "onlink")),
                        hop -> Address.parse(text(hop, "gateway"))),
                JsonOutput.hasFlag(entry, "linkdown"),
                entry.has("prefsrc") ? Address.parse(text(entry, "prefsrc")) : null,
                entry.path("metrics")
                        .valueStream()
                        .mapToInt(metrics -> metrics.path("mtu").asInt(0))
                        .sum());
    }

    private static Prefix destination(String text, boolean v4) {
        if (text.equals("default")) {
            return Prefix.parse(v4 ? "0.0.0.0/0" : "::/0");
        }
        return text.indexOf('/') < 0 ? Address.parse(text).toPrefix() : Prefix.parse(text);
    }

    public boolean isUnicast() {
        return type.isEmpty();
    }

    boolean isLocal() {
        return type.equals("2");
    }

    boolean isUnreachable() {
        return type.equals("7");
    }
}
