package io.wgfabric.core.codec;

import io.wgfabric.api.AuditEntry;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.CommandOutcome;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.node.Node;
import io.wgfabric.api.node.RemovedNode;
import io.wgfabric.api.security.Operator;
import io.wgfabric.api.security.SealingKeyState;
import io.wgfabric.api.security.SigningKeyType;
import io.wgfabric.api.security.SigningKeyVersions;
import io.wgfabric.api.security.Token;
import io.wgfabric.core.state.model.AddressAllocator;
import io.wgfabric.core.state.model.AuditLogHashChain;
import io.wgfabric.core.state.model.FabricState;
import io.wgfabric.core.state.model.IdempotencyTable;
import io.wgfabric.core.state.model.IdempotencyTable.StoredOutcome;
import io.wgfabric.core.state.model.NodeTable;
import io.wgfabric.core.state.model.TombstoneTable;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The serialized form of the state, version 1. Lists are sorted by key, and derivable data is omitted. Fields added
 * later are null when they have their default value.
 *
 * @param sealing null for {@link SealingKeyState#INITIAL}
 * @param removedNodes oldest first; null if there are none
 * @param signing null if no signing key has been rotated
 * @param running the cluster uptime; null if it equals the state's time
 * @param routine the routine audit log; null if it is empty
 */
record StateSnapshot(
        int version,
        Revision revision,
        Instant time,
        @Nullable Cluster cluster,
        SortedMap<String, Bytes> secrets,
        SortedMap<String, Bytes> publicKeys,
        @Nullable SealingKeyState sealing,
        List<Operator> operators,
        List<Node> nodes,
        List<Token> tokens,
        List<CooldownAddress> resting,
        List<ReservedAddress> reserved,
        List<CompletedRequest> requests,
        long auditCount,
        Bytes auditLast,
        List<AuditEntry> audit,
        List<RemovedManager> removedManagers,
        @Nullable List<RemovedNode> removedNodes,
        @Nullable SortedMap<SigningKeyType, SigningKeyVersions> signing,
        @Nullable Instant running,
        @Nullable AuditLogSnapshot routine) {
    private static final int VERSION = 1;

    record CompletedRequest(
            IdempotencyTable.RequestKey asked, Bytes fingerprint, CommandOutcome outcome, Instant time) {}

    record AuditLogSnapshot(long count, Bytes last, List<AuditEntry> entries) {
        static @Nullable AuditLogSnapshot of(AuditLogHashChain chain) {
            List<AuditEntry> entries = List.copyOf(chain.entries().values());
            return chain.count() == 0 ? null : new AuditLogSnapshot(chain.count(), chain.lastHash(), entries);
        }

        AuditLogHashChain toChain() {
            return new AuditLogHashChain(
                    entries.stream().collect(TreePMap.toTreePMap(AuditEntry::number, entry -> entry)), count, last);
        }
    }

    /** An IP address temporarily withheld from allocation. It was just released or is reserved for {@code token}. */
    record CooldownAddress(
            Address address, Instant until, @Nullable TokenId token) {}

    record ReservedAddress(Address address, NodeName name) {}

    record RemovedManager(NodeId id, Revision since) {}

    StateSnapshot {
        if (version != VERSION) {
            throw new IllegalArgumentException("unsupported snapshot version " + version
                    + "; this program reads version " + VERSION + " and must be upgraded");
        }
    }

    static StateSnapshot of(FabricState state) {
        IdempotencyTable table = state.requests();
        FabricState.Keyring keyring = state.keyring();
        TombstoneTable tombstones = state.removed().nodes();
        return new StateSnapshot(
                VERSION,
                state.revision(),
                state.time(),
                state.cluster(),
                keyring.secrets(),
                keyring.publicKeys(),
                keyring.sealing().equals(SealingKeyState.INITIAL) ? null : keyring.sealing(),
                List.copyOf(state.operators().values()),
                List.copyOf(state.nodes().values()),
                List.copyOf(state.tokens().values()),
                state.addresses().holds().entrySet().stream()
                        .map(cooldown -> new CooldownAddress(
                                cooldown.getKey(),
                                cooldown.getValue().until(),
                                cooldown.getValue().token()))
                        .toList(),
                state.addresses().reserved().entrySet().stream()
                        .map(reservation -> new ReservedAddress(reservation.getKey(), reservation.getValue()))
                        .toList(),
                table.order().values().stream()
                        .map(key -> toCompletedRequest(table, key))
                        .toList(),
                state.audit().count(),
                state.audit().lastHash(),
                List.copyOf(state.audit().entries().values()),
                state.removed().managers().entrySet().stream()
                        .map(removed -> new RemovedManager(removed.getKey(), removed.getValue()))
                        .toList(),
                tombstones.order().isEmpty() ? null : tombstones.oldestFirst(),
                keyring.signing().isEmpty() ? null : keyring.signing(),
                table.uptime(),
                AuditLogSnapshot.of(state.routineAudit()));
    }

    private static CompletedRequest toCompletedRequest(IdempotencyTable table, IdempotencyTable.RequestKey key) {
        IdempotencyTable.StoredOutcome entry = table.outcomes().get(key);
        if (entry == null) {
            throw new IllegalStateException(
                    "internal error: cannot write a snapshot because the stored response to request " + key
                            + " is missing");
        }
        return new CompletedRequest(key, entry.fingerprint(), entry.outcome(), entry.time());
    }

    FabricState toState() {

        TreePMap<Address, NodeId> leases = TreePMap.empty();
        for (Node node : nodes) {

            for (Address address : node.addresses()) {
                leases = leases.plus(address, node.id());
            }
        }
        return new FabricState(
                revision,
                time,
                cluster,
                new FabricState.Keyring(
                        TreePMap.from(secrets),
                        TreePMap.from(publicKeys),
                        sealing == null ? SealingKeyState.INITIAL : sealing,
                        TreePMap.from(signing == null ? Map.of() : signing)),
                operators.stream().collect(TreePMap.toTreePMap(Operator::id, operator -> operator)),
                NodeTable.of(nodes),
                new FabricState.RemovalHistory(
                        removedManagers.stream()
                                .collect(TreePMap.toTreePMap(RemovedManager::id, RemovedManager::since)),
                        TombstoneTable.of(removedNodes == null ? List.of() : removedNodes)),
                tokens.stream().collect(TreePMap.toTreePMap(Token::id, token -> token)),
                addressBook(leases),
                requestTable(),
                new AuditLogSnapshot(auditCount, auditLast, audit).toChain(),
                routine == null ? AuditLogHashChain.empty() : routine.toChain());
    }

    private AddressAllocator addressBook(TreePMap<Address, NodeId> leases) {
        return AddressAllocator.restore(
                cluster == null ? List.of() : cluster.pools(),
                leases,
                resting.stream()
                        .collect(TreePMap.toTreePMap(
                                CooldownAddress::address,
                                cooldown -> new AddressAllocator.AddressHold(cooldown.until(), cooldown.token()))),
                reserved.stream().collect(TreePMap.toTreePMap(ReservedAddress::address, ReservedAddress::name)));
    }

    private IdempotencyTable requestTable() {
        TreePMap<IdempotencyTable.RequestKey, IdempotencyTable.StoredOutcome> entries = TreePMap.empty();
        TreePMap<Long, IdempotencyTable.RequestKey> order = TreePMap.empty();
        for (CompletedRequest completed : requests) {
            var stored = new StoredOutcome(completed.fingerprint(), completed.outcome(), completed.time());
            entries = entries.plus(completed.asked(), stored);
            order = order.plus(completed.outcome().revision().number(), completed.asked());
        }
        return new IdempotencyTable(entries, order, running);
    }
}
