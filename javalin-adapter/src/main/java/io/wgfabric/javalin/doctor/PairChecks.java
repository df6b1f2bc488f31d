package io.wgfabric.javalin.doctor;

import static io.wgfabric.javalin.doctor.Finding.failed;
import static io.wgfabric.javalin.doctor.Finding.ok;
import static io.wgfabric.javalin.doctor.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Finds out why two nodes do not reach each other, from what managers know about both. Pure. */
public final class PairChecks {
    /** The longest life of a WireGuard session (REJECT_AFTER_TIME). */
    private static final long SESSION_SECONDS = 180;

    private PairChecks() {}

    /**
     * One end of a pair.
     *
     * @param node the node, as {@code GET /v1/nodes/ID} tells it
     * @param pairs its pairs, as {@code GET /v1/nodes/ID/pairs} lists them
     */
    public record End(JsonNode node, JsonNode pairs) {
        private String name() {
            return node.path("name").asString();
        }

        private boolean isDevice() {
            return node.has("device");
        }

        private boolean isOnline() {
            return node.path("status").asString().equals("online");
        }

        private @Nullable JsonNode pairWith(End other) {
            for (JsonNode pair : pairs) {
                if (pair.path("node").asString().equals(other.node().path("id").asString())) {
                    return pair;
                }
            }
            return null;
        }

        /** Returns the port at which others reach the node, as text for a firewall's administrator. */
        private String port() {
            return node.path("endpoints").path("mainPort").asInt() + "/udp of " + name();
        }
    }

    /** Checks both nodes, and then the pair: while one of the nodes is away, nothing is known about the pair. */
    public static List<Finding> look(End one, End other) {
        List<Finding> found = new ArrayList<>(List.of(standing(one), standing(other)));
        if (one.isOnline() && other.isOnline() && !one.isDevice() && !other.isDevice()) {
            found.add(pair(one, other));
            found.add(pair(other, one));
        }
        return found;
    }

    private static Finding standing(End end) {
        String status = end.node().path("status").asString();
        String found =
                end.name() + " is " + status + ", " + end.node().path("cause").asString();
        return switch (status) {
            case "online" ->
                found.contains("two places")
                        ? failed("node", found, "until then both lose packets")
                        : ok("node", end.name() + " is online");
            case "quarantined" -> failed("node", found, "fabric node release " + end.name());
            case "pending" -> failed("node", found, "fabric node approve " + end.name());
            default ->
                failed(
                        "node",
                        found,
                        end.isDevice()
                                ? "switch its tunnel on, and let the UDP port of 'fabric device gateways' through firewalls"
                                : "start its agent, or look at what that logs");
        };
    }

    private static Finding pair(End from, End to) {
        String way = from.name() + " to " + to.name();
        JsonNode pair = from.pairWith(to);
        if (pair == null) {
            return warning("pair", from.name() + " has not told of " + to.name() + " yet", "ask again in a minute");
        }
        if (pair.path("path").asString().equals("relayed")) {
            return warning(
                    "pair",
                    way + " goes through " + pair.path("via").asString("a hub"),
                    "for a direct way let " + from.port() + " or " + to.port() + " through firewalls and NATs");
        }
        long age = pair.path("handshakeSeconds").asLong(Long.MAX_VALUE);
        return age <= SESSION_SECONDS
                ? ok("pair", way + " is direct, with a handshake " + age + " s ago")
                : failed(
                        "pair",
                        way + " has no session",
                        "let " + to.port()
                                + " through firewalls, or make a node a hub that both reach: fabric node hub");
    }
}
