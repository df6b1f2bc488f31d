package io.wgfabric.core.internal.cluster.format1;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.codec.CodecException;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.machine.OfflineStateLoader;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.access.TrafficSourceOrDestination;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** Tests the cases that the released fixture lacks. Each starts from the tenants a and b, with the nodes a1 and b1. */
class Format1ConverterTest {
    private final ObjectNode snapshot = snapshot();
    private final List<String> notes = new ArrayList<>();

    private static ObjectNode snapshot() {
        TestStateMachine machine = TestStateMachine.bootstrapped("10.0.0.0/24");
        TokenId token = machine.token(1, NodeRole.PEER, 0);
        IntStream.rangeClosed(1, 3)
                .forEach(number -> machine.join(token, number).orThrow());
        ObjectNode snapshot = Json.mapper().readValue(StateCodec.encode(machine.state), ObjectNode.class);
        List<ObjectNode> nodes = Format1Converter.objects(snapshot.path("nodes"));
        nodes.get(0).put("name", "a1").putArray("tags").add("tenant:a").add("web");
        nodes.get(1).put("name", "b1").putArray("tags").add("tenant:b");
        nodes.get(2).put("name", "api").putArray("tags").add("tenant-a");
        snapshot.withArray("/cluster/policyVersions").add(json("""
                {'number':1,'since':'2026-01-01T00:00:00Z','by':{'kind':'system','id':'test','remoteAddress':''},
                 'text':'old','policy':{'rules':[{'from':['tag:tenant:a'],'to':['tag:tenant:a']},
                                                 {'from':['tag:tenant:b'],'to':['tag:tenant:b']}]}}"""));
        return snapshot;
    }

    private static JsonNode json(String text) {
        return Json.mapper().readTree(text.replace('\'', '"'));
    }

    private ObjectNode policy() {
        return snapshot.at("/cluster/policyVersions/0/policy").asObject();
    }

    private void allow(String from, String to) {
        policy().withArray("rules").add(json("{'from':['" + from + "'],'to':['" + to + "']}"));
    }

    private FabricState convert() {
        assertTrue(Format1Converter.isNeededFor(Json.write(snapshot)));
        return Format1Converter.convert(Json.write(snapshot), notes::add);
    }

    private static AccessPolicy policyOf(FabricState state) {
        return Objects.requireNonNull(state.cluster()).accessPolicy().orElseThrow();
    }

    /** Returns the allowed connections between different nodes, such as {@code a1>api}. */
    private static Set<String> connections(FabricState state) {
        FabricStateView view = OfflineStateLoader.viewOf(state);
        Set<String> allowed = new TreeSet<>();
        for (Node from : view.nodes()) {
            for (Node to : view.nodes()) {
                if (!from.equals(to)
                        && policyOf(state).expandedRules().stream()
                                .anyMatch(rule -> TrafficSourceOrDestination.of(from)
                                        .mayReach(TrafficSourceOrDestination.of(to), rule))) {
                    allowed.add(from.name().label() + ">" + to.name().label());
                }
            }
        }
        return allowed;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            *            | node:api     | a b | a1>api b1>api
            node:api     | role:peer    | a b | api>a1 api>b1
            tag:web      | node:api     | a b | a1>api
            node:api     | node:b1      | a b | api>b1
            tag:tenant:b | tag:tenant-a | a b | b1>api
            tag:tenant:a | tag:tenant:b |     | a1>b1
            tag:web      | *            |     | a1>api a1>b1
            10.0.0.0/24  | node:api     |     | a1>api b1>api
            user:*       | *            | a b |
            """)
    void ruleAllowsTheSameConnections(String from, String to, @Nullable String tenants, @Nullable String connections) {
        allow(from, to);

        FabricState state = convert();

        assertEquals(
                Objects.toString(tenants, ""), String.join(" ", state.tenants().keySet()));
        assertEquals(Objects.toString(connections, ""), String.join(" ", connections(state)));
        assertEquals(Optional.empty(), policyOf(state).validationError());
    }

    @Test
    void groupNamedSelfKeepsItsMembers() {
        policy().set("groups", json("{'self':['node:a1','node:api']}"));
        allow("node:api", "self");

        assertEquals(Set.of("api>a1"), connections(convert()));
    }

    @Test
    void nodeOfTwoTenantsKeepsBothAsTags() {
        snapshot.withArray("/nodes/0/tags").add("tenant:b");

        FabricState state = convert();

        assertEquals(Set.of(), state.tenants().keySet());
        assertEquals(Set.of("a1>b1", "b1>a1"), connections(state));
    }

    @Test
    void testsFollowTheirNodesUnlessTheyAreBetweenTenants() {
        policy().set("tests", json("""
                [{'from':'tag:tenant:a','to':'node:api','deny':['tcp/22']},
                 {'from':'node:a1','to':'node:b1','deny':['tcp/22']}]"""));

        assertEquals(AccessPolicy.EMPTY.expectDenied("tenant:a", "node:api", "tcp/22"), policyOf(convert()));
    }

    @Test
    void joinRuleThatAdmitsOtherOrganizationsIsDroppedWithANote() {
        snapshot.withArray("joinRules").add(json("""
                {'rule':{'name':'ci','issuer':'https://ci.example.net','audience':'a','claims':{'sub':'repo:*'},'tags':['ci']},
                 'provenance':{'creator':'test','creatorName':'test','users':[],'created':'2026-01-01T00:00:00Z'}}"""));

        assertEquals(List.of(), convert().access().joinRules());
        assertTrue(notes.toString().contains("Dropped an invalid join rule ci"), notes::toString);
    }

    @Test
    void unknownFieldIsReportedInPlainWords() {
        snapshot.put("later", true);

        assertEquals(
                "this manager's software is too old: unknown field 'later'; install a newer version",
                assertThrows(CodecException.class, this::convert).getMessage());
    }
}
