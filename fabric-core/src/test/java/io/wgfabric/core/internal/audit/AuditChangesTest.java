package io.wgfabric.core.internal.audit;

import static io.wgfabric.core.internal.state.TestStateMachine.STAFF;
import static io.wgfabric.core.internal.state.TestStateMachine.allowUserNodes;
import static io.wgfabric.core.internal.state.TestStateMachine.createOwnedToken;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.audit.AuditEntryInfo.Change;
import io.wgfabric.api.audit.AuditQuery;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.OperatorId;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.dns.DnsName;
import io.wgfabric.api.identity.JoinRule;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.DnsRecord;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.dns.DnsCommands.ChangeDns;
import io.wgfabric.core.internal.identity.AccessTestBase;
import io.wgfabric.core.internal.identity.IdentityCommands.RevokeOperator;
import io.wgfabric.core.internal.identity.IdentityCommands.SetJoinRules;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RenameNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tokens.TokenCommands.RevokeToken;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the names and changes in audit entries. */
class AuditChangesTest extends AccessTestBase {
    private void assertRecords(String detail, Command command) {
        machine.commit(command);
        assertEquals(detail, lastAuditEntry().detail());
    }

    @Test
    void recordsWhatATokenGrantsAndANodeLoses() {
        assertRecords(
                "+expires=2026-01-01T01:00:00Z +groups=staff +owner=carol +role=peer +tags=db,prod +uses=unlimited;"
                        + " carol: +groups=staff +name=carol +nameApproved=true",
                createOwnedToken(1, "carol", STAFF, "db", "prod"));
        machine.join(TokenId.of(1), 1).orThrow();
        assertEquals(
                "joined; +addresses=10.0.0.1 +groups=staff +name=node1 +owner=carol +role=peer +state=active"
                        + " +tags=db,prod +token=" + TokenId.of(1),
                lastAuditEntry().detail());
        assertRecords("-tags=prod +tags=\"a,b\"", new TagNode(FIRST, new TreeSet<>(Set.of("db", "a,b"))));
        assertRecords(
                "quarantined 1 nodes; +revoked=true; node1: -state=active +state=quarantined",
                new RevokeToken(TokenId.of(1), true));
        assertRecords(
                "stolen; -addresses=10.0.0.1 -groups=staff -name=node1 -owner=carol -role=peer -state=quarantined"
                        + " -tags=\"a,b\",db -token=" + TokenId.of(1),
                new RemoveNode(FIRST, "stolen"));
    }

    @Test
    void keepsTheNamesThatActorAndSubjectHad() {
        Actor operator = create(TestStateMachine.SYSTEM, credential(7, OperatorRole.OPERATOR, null), "carol", HOUR);
        assertEquals(
                "+expires=2026-01-01T01:00:00Z +name=credential7 +owner=carol "
                        + "+role=operator; carol: +name=carol +nameApproved=true",
                lastAuditEntry().detail());
        joinServer(operator, 1);
        machine.commit(operator, new RenameNode(FIRST, new NodeName("db")));
        machine.commit(operator, new RemoveNode(FIRST, "retired"));
        machine.commit(new RevokeOperator(OperatorId.of(7)));

        assertEquals(
                List.of("join-node", "rename-node"),
                actions(new AuditQuery(null, null, "node1", null, null, null, null, null)));
        assertEquals(
                List.of("rename-node", "remove-node"),
                actions(new AuditQuery(null, null, "db", null, null, null, null, null)));
        assertEquals(
                List.of("create-token", "rename-node", "remove-node"),
                actions(new AuditQuery(null, "operator:credential7", null, null, null, null, null, null)));
    }

    private List<String> actions(AuditQuery query) {
        return machine.state.auditEntries().stream()
                .filter(entry -> entry.matches(query))
                .map(AuditEntry::action)
                .toList();
    }

    @Test
    void recordsOnlyTheSettingsThatChanged() {
        assertRecords("-nodes.maxPerUser=2 +nodes.maxPerUser=3", allowUserNodes(3, EXPIRY));
        assertRecords("+flowLogs=true", new SetMeshSettings(MeshSettings.DEFAULT.withFlowLogs(true)));
        assertRecords("dns: +services.db=prod", new SetService(new NodeName("db"), "prod"));
        machine.commit(policyWithRules(1));
        assertRecords("version 2, 2 rules; +rules=\"r1: [*] > [*]\"", policyWithRules(2));
    }

    private static Command policyWithRules(int count) {
        List<PolicySelector> any = List.of(PolicySelector.ANY);
        return new SetPolicy(new AccessPolicy(
                new TreeMap<>(),
                IntStream.range(0, count)
                        .mapToObj(index -> new AccessRule("r" + index, any, any, Optional.empty()))
                        .toList(),
                List.of()));
    }

    @Test
    void paddingHidesNoGrantAndNotAllRemovals() {
        machine.commit(paddedJoinRules("old"));
        machine.commit(paddedJoinRules("new"));
        Change change = lastAuditEntry().changes().get(0);
        assertEquals(List.of("admin", "prod"), change.added().get("new99.tags"));
        assertEquals(List.of("fabric"), change.removed().get("old0.audience"));

        machine.commit(new ChangeDns(
                null,
                IntStream.range(0, 200)
                        .mapToObj(index -> new DnsRecord(new DnsName("host" + index), "192.0.2.1"))
                        .toList(),
                List.of()));
        assertEquals(200, lastAuditEntry().changes().get(0).added().size());
    }

    private static Command paddedJoinRules(String prefix) {
        return new SetJoinRules(IntStream.range(0, 100)
                .mapToObj(index -> new JoinRule(
                        prefix + index,
                        "https://ci.example.net",
                        "fabric",
                        Map.of("sub", "x".repeat(100)),
                        new TreeSet<>(Set.of("admin", "prod")),
                        null,
                        null))
                .toList());
    }

    @Test
    void countsTheValuesBeyondTheLimitAndKeepsShortFields() {
        SortedSet<String> groups = new TreeSet<>();
        IntStream.range(0, 400).forEach(index -> groups.add("group-" + index));
        joinAfter(TestStateMachine.SYSTEM, createOwnedToken(1, "carol", groups, "db"), 1);

        AuditEntry entry = lastAuditEntry();
        Map<String, List<String>> added = entry.changes().get(0).added();
        assertEquals(List.of("db"), added.get("tags"));
        assertEquals(400, added.getOrDefault("groups", List.of()).size() + entry.omittedValues());
        assertTrue(Json.write(entry.changes()).length < ClusterLimits.MAX_AUDIT_CHANGE_BYTES);
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"actorName\":\"", "\"subjectName\":\"", "\"name\":\"", "\"added\":{\"", "\"tags\":[\""})
    void hashCoversNamesAndChanges(String position) {
        Actor operator = create(TestStateMachine.SYSTEM, credential(7, OperatorRole.OPERATOR, null), null, null);
        joinServer(operator, 1);
        Bytes previous = lastAuditEntry().hash();
        machine.commit(operator, grant(1, "db"));
        String json = Json.mapper().writeValueAsString(lastAuditEntry());

        assertTrue(AuditLogHashChain.verify(previous, Json.mapper().readValue(json, AuditEntry.class)));
        assertFalse(AuditLogHashChain.verify(
                previous, Json.mapper().readValue(json.replace(position, position + "x"), AuditEntry.class)));
    }
}
