package io.wgfabric.core.internal.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.state.AuditEntry;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.api.internal.state.User;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.api.nodes.TagGrant;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.nodes.NodeCommands.EndQuarantine;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.state.AccessTable;
import io.wgfabric.core.internal.state.ApplyResult;
import io.wgfabric.core.internal.state.AuditLogHashChain;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;

/**
 * Checks the invariants of the replicated state machine. It applies each committed command to a reference replica that
 * never restarts, checks the transition, and compares the managers' replicas with that reference.
 */
final class StateMachineInvariantChecker {
    /** How often, in log entries, a replica's full state is compared. In between, only its audit hashes are. */
    private static final int FULL_COMPARE_INTERVAL = 32;

    /** A token or quarantine lifetime that is longer than any run. */
    private static final Duration LONG_TTL = Duration.ofHours(1);

    private record RequestKey(Actor.Kind kind, String actor, RequestId requestId) {
        RequestKey(Actor actor, RequestId requestId) {
            this(actor.kind(), actor.id(), requestId);
        }
    }

    private final List<FabricState> stateByRevision = new ArrayList<>(List.of(FabricState.empty()));

    /** The reference replica's result for each log entry. The entry with log index 1 comes first. */
    private final List<ApplyResult> results = new ArrayList<>();

    private final Map<RequestKey, CommandOutcome> outcomes = new HashMap<>();
    private final Map<TokenId, Integer> joinCounts = new HashMap<>();
    private final Set<TokenId> longLivedTokens = new HashSet<>();

    FabricState latestState() {
        return stateByRevision.get(stateByRevision.size() - 1);
    }

    FabricState stateAt(Revision revision) {
        return stateByRevision.get((int) revision.number());
    }

    /** Applies a log entry to the reference replica. A retry must change nothing and repeat the first outcome. */
    void checkCommitted(SimulatedCluster.LogEntry entry, Instant trueTime) {
        CommandEnvelope envelope = entry.envelope();
        FabricState before = latestState();
        ApplyResult result = entry.applyTo(before);
        FabricState after = result.state();
        results.add(result);
        CommandOutcome original =
                outcomes.putIfAbsent(new RequestKey(envelope.actor(), envelope.requestId()), result.outcome());
        if (original != null) {
            assertTrue(after.equals(before), "request " + envelope.requestId() + " was applied twice");
            assertEquals(original, result.outcome(), "retry had a different outcome");
            return;
        }
        assertEquals(stateByRevision.size(), after.revision().number(), "revisions are not consecutive");
        stateByRevision.add(after);
        checkAuditChain(before, after);
        checkAccess(after);
        assertFalse(after.time().isAfter(trueTime), "cluster time " + after.time() + " is ahead of " + trueTime);
        checkNoEarlyExpiry(envelope.command(), result.outcome());
        if (result.outcome() instanceof CommandOutcome.Accepted && envelope.command() instanceof JoinNode join) {
            checkTokenUses(Objects.requireNonNull(join.token()), after);
            checkUniqueAddresses(after);
        }
    }

    /** Checks that a command added exactly one entry to one of the two audit logs, and that its hash is valid. */
    private static void checkAuditChain(FabricState before, FabricState after) {
        boolean routine = after.nodeAudit().count() > before.nodeAudit().count();
        AuditLogHashChain oldChain = routine ? before.nodeAudit() : before.audit();
        AuditLogHashChain newChain = routine ? after.nodeAudit() : after.audit();
        AuditEntry entry = newChain.entries().lastEntry().getValue();
        assertTrue(
                newChain.count() == oldChain.count() + 1
                        && auditCount(after) == auditCount(before) + 1
                        && AuditLogHashChain.verify(oldChain.lastHash(), entry)
                        && entry.hash().equals(newChain.lastHash()),
                "audit chain is broken at entry " + entry.number());
        checkRecorded(
                entry,
                before.nodes(),
                after.nodes(),
                node -> List.of(
                        node.name(),
                        node.state(),
                        node.labels(),
                        Set.copyOf(node.routing().approved())));
        checkRecorded(entry, before.tokens(), after.tokens(), token -> token.revoked() == null);
        checkRecorded(entry, before.operators(), after.operators(), Operator::role);
    }

    /** Checks that an audit entry lists every object that is new, or whose access has changed. */
    private static <K, V> void checkRecorded(
            AuditEntry entry, Map<K, V> before, Map<K, V> after, Function<V, Object> access) {
        after.forEach((id, current) -> {
            V old = before.get(id);
            if (old == null || !access.apply(old).equals(access.apply(current))) {
                assertTrue(
                        entry.omittedValues() > 0
                                || entry.changes().stream()
                                        .anyMatch(change -> change.subject().equals(id.toString())),
                        () -> "the audit entry omits " + id + ": " + entry);
            }
        });
    }

    /** Checks that the nodes agree with the users, the temporary tags and the services. */
    static void checkAccess(FabricState state) {
        AccessTable access = state.access();
        access.users()
                .forEach((id, user) -> assertEquals(id, access.userNames().get(user.name()), "name is not unique"));
        assertEquals(access.users().size(), access.userNames().size(), "a former user name is still taken");
        for (Node node : state.nodes().values()) {
            checkServices(node, Objects.requireNonNull(state.cluster()).dns().services());
            NodeOwner owner = node.owner();
            if (owner == null) {
                assertFalse(node.isExpired(), "node without an owner has expired");
                continue;
            }
            User user = Objects.requireNonNull(access.users().get(owner.id()));
            assertEquals(user.toOwner(owner.expires()), owner, "node has a stale copy of its owner");
            assertNull(user.removed(), "removed user owns a node");
            if (node.isActive()) {
                assertNull(
                        user.accessProblem(
                                Objects.requireNonNull(state.cluster()).provider()),
                        "active node has an owner without access");
            }
        }
        for (TagGrant grant : access.tagGrants()) {
            assertTrue(
                    state.find(grant.node())
                            .filter(node -> node.tags().contains(grant.tag()))
                            .isPresent(),
                    "grant has outlasted its tag");
        }
    }

    private static void checkServices(Node node, Map<NodeName, String> tags) {
        assertFalse(tags.containsKey(node.name()), "node has the name of a service");
        for (NodeName service : node.routing().services()) {
            assertTrue(
                    node.isActive() && node.tags().contains(tags.getOrDefault(service, "")), "replica is not eligible");
        }
    }

    private static long auditCount(FabricState state) {
        return state.audit().count() + state.nodeAudit().count();
    }

    /** Checks that nothing with a lifetime of hours expires, however wrong one manager's clock is. */
    private void checkNoEarlyExpiry(Command command, CommandOutcome outcome) {
        if (outcome instanceof CommandOutcome.Rejected rejected) {
            if (command instanceof JoinNode join && rejected.rejection().reason() == ProblemType.TOKEN_EXPIRED) {
                assertFalse(longLivedTokens.contains(join.token()), "token expired early: " + join.token());
            }
        } else if (command instanceof CreateToken create && create.ttl().compareTo(LONG_TTL) >= 0) {
            longLivedTokens.add(create.token());
        } else {
            assertFalse(command instanceof EndQuarantine, () -> "quarantine ended early: " + command);
        }
    }

    private void checkTokenUses(TokenId id, FabricState state) {
        int joins = joinCounts.merge(id, 1, Integer::sum);
        Token token = state.tokens().get(id);
        assertTrue(
                token != null && (token.uses() == 0 || joins <= token.uses()),
                () -> "token exceeded its use limit with " + joins + " joins: " + token);
    }

    private static void checkUniqueAddresses(FabricState state) {
        Set<Address> addresses = new HashSet<>();
        for (Node node : state.nodes().values()) {
            for (Address address : node.addresses()) {
                assertTrue(addresses.add(address), () -> "address " + address + " is assigned to two nodes");
            }
        }
    }

    /** Checks that a manager got the same result for a log entry as the reference replica. */
    void checkApplied(String manager, int index, ApplyResult result) {
        ApplyResult expected = results.get(index - 1);
        assertTrue(
                expected.outcome().equals(result.outcome())
                        && auditHashes(expected.state()).equals(auditHashes(result.state()))
                        && (index % FULL_COMPARE_INTERVAL != 0
                                || expected.state().equals(result.state())),
                () -> manager + " diverged at log index " + index);
    }

    private static List<Bytes> auditHashes(FabricState state) {
        return List.of(state.audit().lastHash(), state.nodeAudit().lastHash());
    }

    void checkRestored(String manager, int index, FabricState state) {
        FabricState expected =
                index == 0 ? FabricState.empty() : results.get(index - 1).state();
        assertTrue(expected.equals(state), manager + " restored a different state from the snapshot at index " + index);
    }

    /** Checks that a client's response is the outcome of the first log entry with its request ID. */
    void checkResponse(Actor actor, RequestId request, CommandOutcome response) {
        assertEquals(
                outcomes.get(new RequestKey(actor, request)), response, "response differs from the committed outcome");
    }

    void checkFinalStates(List<SimulatedManager> managers) {
        Bytes expected = StateCodec.digest(latestState());
        for (SimulatedManager manager : managers) {
            assertEquals(expected, StateCodec.digest(manager.state()), manager.id() + " has a different state digest");
        }
    }
}
