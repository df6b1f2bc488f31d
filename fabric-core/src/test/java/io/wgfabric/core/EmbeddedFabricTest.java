package io.wgfabric.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.requests.CreateTokenRequest;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.core.internal.audit.AuditCommands.RecordRejection;
import io.wgfabric.core.internal.audit.RejectedRequestAuditor;
import io.wgfabric.core.internal.codec.StateCodec;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.KeyCommands.PublishKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateNodeKey;
import io.wgfabric.core.internal.keys.NodeKeyRotationController;
import io.wgfabric.core.internal.leader.LeaderControlLoop;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.machine.ReplicaFactory;
import io.wgfabric.core.internal.nodes.NodeJoinService;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.core.internal.presence.NodePresenceTracker;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.replica.ReplicatedStateView;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.core.internal.tenants.TenantCommands.CreateTenant;
import io.wgfabric.core.internal.tokens.TokenIssuer;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.protocol.internal.wire.Lease;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests the embedded library in one process: tokens, joins, signed netmaps and key rotation. */
class EmbeddedFabricTest {
    private static final Duration ROTATION_SKIP_AFTER = Duration.ofMinutes(1);

    private static final Actor APPLICATION = Actor.application("test");

    @AutoClose
    private final CoreServices fabric = CoreServices.inMemory(
            List.of(Prefix.parse("10.20.0.0/24"), Prefix.parse("fd00:1::/64")), InstantSource.system());

    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private final NodePresenceTracker presence = new NodePresenceTracker(() -> now);
    private final LeaderControlLoop controller = new LeaderControlLoop(fabric.fabric(), log(), presence, () -> now);
    private int requests;

    private TokenIssuer.SignedToken token(int uses) {
        return issue("token" + requests++, CreateTokenRequest.of(NodeRole.PEER, Duration.ofHours(1), uses));
    }

    private TokenIssuer.SignedToken issue(String id, CreateTokenRequest request) {
        return fabric.tokens().issue(fabric.fabric().call(APPLICATION, new RequestId(id)), request);
    }

    private JoinResponse join(JoinRequest request) {
        return fabric.admission().join(request, "192.0.2.1");
    }

    private static JoinRequest request(String token, String name, String id) {
        return new JoinRequest(
                new RequestId(id),
                token,
                NodeRole.PEER,
                new NodeName(name),
                new NodePublicKeys(randomKey(), randomKey()),
                new NodeEndpoints(List.of(), 51820, 51821),
                null,
                Certificates.createCsr(KeyPairs.generateP256()),
                FeatureLevels.LATEST);
    }

    private static PublicKey randomKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        new SecureRandom().nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    private NetmapVerifier verifier() {
        return new NetmapVerifier(fabric.keyring().cluster(), fabric.keyring()::trustBundle, InstantSource.system());
    }

    @Test
    void joinReturnsVerifiableNetmap() {
        JoinResponse response = join(request(token(1).text(), "a", "j1"));
        Netmap netmap = verifier().verify(Objects.requireNonNull(response.netmap()));
        assertEquals(
                response.node().addresses(),
                netmap.member(response.node().id()).orElseThrow().addresses());
        assertEquals(2, response.node().addresses().size());
    }

    @Test
    void retriedJoinReturnsSameNodeWithoutConsumingToken() {
        JoinRequest request = request(token(1).text(), "a", "j1");
        assertEquals(join(request).node(), join(request).node());
    }

    @Test
    void invalidCsrDoesNotConsumeToken() {
        TokenIssuer.SignedToken token = token(1);
        JoinRequest good = request(token.text(), "a", "j1");
        Bytes csr = Bytes.of(new byte[] {1});
        JoinRequest bad = new JoinRequest(
                good.requestId(),
                good.token(),
                good.role(),
                good.name(),
                good.keys(),
                good.endpoints(),
                null,
                csr,
                FeatureLevels.LATEST);
        CommandRejectedException rejected = assertThrows(CommandRejectedException.class, () -> join(bad));
        assertEquals(ProblemType.INVALID, rejected.rejection().reason());
        assertEquals(0, view().token(token.token().id()).orElseThrow().used());
    }

    @Test
    void rejectsModifiedOrForeignNetmap() {
        String netmap =
                Objects.requireNonNull(join(request(token(1).text(), "a", "j1")).netmap());
        int middle = netmap.indexOf('.') + 20;
        String altered =
                netmap.substring(0, middle) + (netmap.charAt(middle) == 'A' ? 'B' : 'A') + netmap.substring(middle + 1);
        assertThrows(CryptoException.class, () -> verifier().verify(altered));
        try (CoreServices other =
                CoreServices.inMemory(List.of(Prefix.parse("10.20.0.0/24")), InstantSource.system())) {
            String foreign = other.netmaps().signed(other.fabric().view()).orElseThrow();
            assertThrows(CryptoException.class, () -> verifier().verify(foreign));
        }
    }

    @Test
    void issuingTokenDoesNotChangeNetmap() {
        String before = fabric.netmaps().signed(view()).orElseThrow();
        token(1);
        assertEquals(before, fabric.netmaps().signed(view()).orElseThrow());
    }

    @Test
    void stateContainsNoPlaintextPrivateKeys() {
        String state = new String(StateCodec.encode(((ReplicatedStateView) view()).state()), StandardCharsets.UTF_8);
        assertTrue(state.contains("ca-key"));
        // The Base64 prefixes of DER-encoded PKCS #8 keys.
        assertFalse(state.contains("MIGHAgEA") || state.contains("MC4CAQAw") || state.contains("MEECAQAw"), state);
    }

    @Test
    void separateFabricsHaveDistinctCasAndIds() {
        try (CoreServices other =
                CoreServices.inMemory(List.of(Prefix.parse("10.20.0.0/24")), InstantSource.system())) {
            assertFalse(other.keyring().pin().equals(fabric.keyring().pin()));
            assertFalse(other.keyring().cluster().equals(fabric.keyring().cluster()));
        }
    }

    @Test
    void controllerAdvancesRotationThroughAllPhases() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        JoinResponse b = join(request(token(0).text(), "b", "j2"));
        submit(new RotateNodeKey(a.node().id()));
        publish(a, InterfaceSlot.SPARE);
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(a));

        presence.recordHeartbeat(a.node().id(), convergedAt(view().revision()));
        tickAcrossDrainDelay();
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(a), "rotation must wait until every node has converged");

        convergeAndTick(a, b);
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase(a));
        publish(a, InterfaceSlot.MAIN);
        convergeAndTick(a, b);
        assertTrue(view().node(a.node().id()).orElseThrow().rotation() == null);
    }

    @Test
    void rotationSkipsSilentNode() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        join(request(token(0).text(), "b", "j2"));
        submit(new RotateNodeKey(a.node().id()));
        publish(a, InterfaceSlot.SPARE);
        convergeAndTick(a);
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(a), "rotation must wait for a node that is only briefly silent");
        now = now.plus(ROTATION_SKIP_AFTER);
        convergeAndTick(a);
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase(a));
    }

    /** Tests that an offline node does not block a key rotation. Its tunnels cannot switch to the new key. */
    @Test
    void rotationIgnoresTunnelsToSilentNode() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        JoinResponse b = join(request(token(0).text(), "b", "j2"));
        presence.recordHeartbeat(b.node().id(), convergedAt(Revision.ZERO));
        submit(new RotateNodeKey(a.node().id()));
        publish(a, InterfaceSlot.SPARE);
        Revision moveRevision = view().revision();
        List<NodeId> awaited = List.of(b.node().id());
        Heartbeat waiting = Heartbeat.builder(1, moveRevision, Revision.ZERO, "test", "test")
                .pendingHandshakes(awaited)
                .build();
        presence.recordHeartbeat(a.node().id(), waiting);
        tickAcrossDrainDelay();
        assertEquals(
                KeyRotationPhase.MOVE_OUT, phase(a), "rotation must wait for a peer that has only just gone silent");
        now = now.plus(ROTATION_SKIP_AFTER);
        presence.recordHeartbeat(a.node().id(), waiting);
        tickAcrossDrainDelay();
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase(a));
    }

    /**
     * Tests that an unresponsive node delays only one phase of a key rotation. A malicious node that never confirms new
     * keys must not delay every phase of every rotation.
     */
    @Test
    void rotationWaitsOnlyOnceForStraggler() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        JoinResponse hostile = join(request(token(0).text(), "b", "j2"));
        submit(new RotateNodeKey(a.node().id()));
        publish(a, InterfaceSlot.SPARE);
        presence.recordHeartbeat(hostile.node().id(), convergedAt(Revision.ZERO));
        convergeAndTick(a);
        assertEquals(KeyRotationPhase.MOVE_OUT, phase(a));
        now = now.plus(NodeKeyRotationController.PHASE_TIMEOUT);
        presence.recordHeartbeat(hostile.node().id(), convergedAt(Revision.ZERO));
        convergeAndTick(a);
        tickAcrossDrainDelay();
        assertEquals(KeyRotationPhase.REKEY_MAIN, phase(a));

        publish(a, InterfaceSlot.MAIN);
        presence.recordHeartbeat(hostile.node().id(), convergedAt(Revision.ZERO));
        convergeAndTick(a);
        assertTrue(view().node(a.node().id()).orElseThrow().rotation() == null);
    }

    @Test
    void abortsRotationOfOfflineNode() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        submit(new RotateNodeKey(a.node().id()));
        controller.tick();
        now = now.plus(Lease.forCluster(2).ttl());
        controller.tick();
        assertTrue(view().node(a.node().id()).orElseThrow().rotation() == null);
    }

    @Test
    void abortsRotationWhenPhaseTimesOut() {
        JoinResponse a = join(request(token(0).text(), "a", "j1"));
        submit(new RotateNodeKey(a.node().id()));
        controller.tick();
        now = now.plus(NodeKeyRotationController.PHASE_TIMEOUT);
        presence.recordHeartbeat(a.node().id(), convergedAt(Revision.ZERO));
        controller.tick();
        assertTrue(view().node(a.node().id()).orElseThrow().rotation() == null);
    }

    @Test
    void removesOfflineEphemeralNode() {
        var token = issue(
                "ephemeral",
                CreateTokenRequest.builder().unlimited().ephemeral().build());
        JoinResponse online = join(request(token.text(), "stays", "j1"));
        JoinResponse offline = join(request(token.text(), "goes", "j2"));
        controller.tick();
        now = now.plus(ClusterLimits.DEFAULT_EPHEMERAL_GRACE).minusMillis(1);
        presence.recordHeartbeat(online.node().id(), convergedAt(Revision.ZERO));
        controller.tick();
        assertTrue(view().node(offline.node().id()).isPresent());
        now = now.plusMillis(1);
        controller.tick();
        assertTrue(view().node(offline.node().id()).isEmpty());
        assertTrue(view().node(online.node().id()).isPresent());
    }

    @Test
    void offlineEphemeralNodeIsReplacedOnlyByJoinThatIsAdmitted() {
        var tracker = new NodePresenceTracker(() -> now);
        NodeJoinService admission = admission(tracker);
        NodeName name = new NodeName("worker");
        var token = issue(
                "named",
                CreateTokenRequest.builder()
                        .uses(2)
                        .name(name.text())
                        .ephemeral(Duration.ofMinutes(5))
                        .build());
        now = tracker.silentSince(join(request(token.text(), "a", "j1")).node().id())
                .plus(Lease.forCluster(2).ttl());

        tracker.update(view().nodes());
        JoinResponse replacement = admission.join(request(token.text(), "b", "j2"), "192.0.2.1");
        now = tracker.silentSince(replacement.node().id())
                .plus(Lease.forCluster(2).ttl());
        tracker.update(view().nodes());
        JoinRequest usedUp = request(token.text(), "worker", "j3");

        assertThrows(CommandRejectedException.class, () -> admission.join(usedUp, "192.0.2.1"));
        assertEquals(replacement.node().id(), view().node(name).orElseThrow().id());
    }

    @Test
    void offlineEphemeralNodeIsReplacedOnlyWithinItsTenant() {
        var tracker = new NodePresenceTracker(() -> now);
        NodeJoinService admission = admission(tracker);
        TestStateMachine.submitTo(
                fabric.fabric(), TestStateMachine.SYSTEM, "policy", new SetPolicy(AccessPolicy.EMPTY));
        Map<String, String> tokens = new HashMap<>();
        Map<String, NodeId> nodes = new HashMap<>();
        for (String tenant : List.of("acme", "globex")) {
            TestStateMachine.submitTo(fabric.fabric(), TestStateMachine.SYSTEM, tenant, new CreateTenant(tenant));
            String token = issue(
                            "for-" + tenant,
                            CreateTokenRequest.builder()
                                    .tenant(tenant)
                                    .uses(2)
                                    .ephemeral()
                                    .build())
                    .text();
            tokens.put(tenant, token);
            nodes.put(tenant, join(request(token, "worker", "j1")).node().id());
        }
        NodeId replaced = Objects.requireNonNull(nodes.get("acme"));
        now = tracker.silentSince(replaced).plus(Lease.forCluster(3).ttl());
        tracker.update(view().nodes());

        JoinResponse replacement =
                admission.join(request(Objects.requireNonNull(tokens.get("acme")), "worker", "j2"), "192.0.2.1");

        assertEquals("worker.acme", replacement.node().name().text());
        assertTrue(view().node(replaced).isEmpty());
        assertEquals(nodes.get("globex"), view().nodesOf("globex").get(0).id());
    }

    private NodeJoinService admission(NodePresenceTracker tracker) {
        return new NodeJoinService(
                fabric.fabric(),
                fabric.keyring(),
                fabric.netmaps(),
                new RejectedRequestAuditor(),
                view -> Bytes.of(new byte[32]),
                InstantSource.system(),
                tracker);
    }

    private ReplicatedLog log() {
        return fabric.fabric().log();
    }

    private KeyRotationPhase phase(JoinResponse node) {
        KeyRotation rotation = view().node(node.node().id()).orElseThrow().rotation();
        return Objects.requireNonNull(rotation, "expected a key rotation in progress")
                .phase();
    }

    private FabricStateView view() {
        return fabric.fabric().view();
    }

    private void convergeAndTick(JoinResponse... nodes) {
        for (JoinResponse node : nodes) {
            presence.recordHeartbeat(node.node().id(), convergedAt(view().revision()));
        }
        tickAcrossDrainDelay();
    }

    private void tickAcrossDrainDelay() {
        controller.tick();
        now = now.plus(NodeKeyRotationController.DRAIN_DELAY);
        controller.tick();
    }

    private static Heartbeat convergedAt(Revision revision) {
        return Heartbeat.builder(1, revision, revision, "test", "test").build();
    }

    private void publish(JoinResponse node, InterfaceSlot slot) {
        submit(new PublishKey(node.node().id(), slot, randomKey()));
    }

    private void submit(Command command) {
        fabric.fabric()
                .submit(Actor.system("test"), new RequestId("s" + requests++), command)
                .toCompletableFuture()
                .join()
                .orThrow();
    }

    /**
     * Tests that a large cluster state is hashed only every 1,000 revisions. Hashing at every revision would let status
     * requests keep a manager busy.
     */
    @Test
    void largeStateIsDigestedEveryThousandRevisions() {
        try (FabricStateReplica replicated = ReplicaFactory.open(new InMemoryReplicatedLog(), InstantSource.system())) {
            for (int i = 0; i < 5_500; i++) {
                if (i == 4_500) {
                    assertEquals(
                            new Revision(4_500),
                            replicated.digestView().orElseThrow().stateVersion().revision());
                }
                Command command = new RecordRejection("join", ProblemType.TOKEN_EXPIRED, 1);
                var unused = replicated
                        .submit(APPLICATION, new RequestId("r" + i), command)
                        .toCompletableFuture()
                        .join();
            }
            assertEquals(
                    new Revision(5_000),
                    replicated.digestView().orElseThrow().stateVersion().revision());
        }
    }
}
