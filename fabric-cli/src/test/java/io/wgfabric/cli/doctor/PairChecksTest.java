package io.wgfabric.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.wgfabric.core.codec.Json;
import java.util.List;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

class PairChecksTest {
    private static PairChecks.PairMember member(String id, String status, String pair) {
        JsonNode node = Json.mapper().readTree("""
                {"id":"n-%s","name":"%s","status":"%s","cause":"sending heartbeats",
                 "endpoints":{"mainPort":51820}}""".formatted(id, id, status));
        return new PairChecks.PairMember(node, Json.mapper().readTree("[" + pair + "]"));
    }

    private static List<String> diagnose(PairChecks.PairMember first, PairChecks.PairMember second) {
        return PairChecks.diagnose(first, second).stream()
                .map(finding -> finding.severity().label() + ' ' + finding.summary())
                .toList();
    }

    @Test
    void skipsPathChecksIfNodeIsUnavailable() {
        assertEquals(
                List.of("ok web is online", "FAILED db is quarantined, sending heartbeats: fabric node release db"),
                diagnose(member("web", "online", ""), member("db", "quarantined", "")));
    }

    @Test
    void reportsPathInBothDirections() {
        assertEquals(
                List.of(
                        "ok web is online",
                        "ok db is online",
                        "ok web to db is direct, last handshake 12 s ago",
                        "warn db to web is relayed through m1: for a direct path, allow 51820/udp"
                                + " on db or 51820/udp on web through firewalls and NATs"),
                diagnose(
                        member("web", "online", "{\"node\":\"n-db\",\"path\":\"direct\",\"handshakeSeconds\":12}"),
                        member("db", "online", "{\"node\":\"n-web\",\"path\":\"relayed\",\"via\":\"m1\"}")));
    }

    @Test
    void failsWithoutWireGuardSession() {
        List<String> lines = diagnose(
                member("web", "online", "{\"node\":\"n-db\",\"path\":\"direct\"}"),
                member("db", "online", "{\"node\":\"n-x\",\"path\":\"direct\"}"));
        assertEquals(
                "FAILED web to db has no WireGuard session: allow 51820/udp on db through"
                        + " firewalls, or make a node that both can reach a hub: fabric node hub",
                lines.get(2));
        assertEquals("warn db has not reported on web yet: retry in a minute", lines.get(3));
    }
}
