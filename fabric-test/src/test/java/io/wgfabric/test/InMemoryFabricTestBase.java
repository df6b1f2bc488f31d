package io.wgfabric.test;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.CommandRejectedException;
import io.wgfabric.api.CommandRejection.Reason;
import io.wgfabric.api.CreateTokenRequest;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeSummary;
import io.wgfabric.api.security.Actor;
import io.wgfabric.core.NodeConfig;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import io.wgfabric.core.internal.keys.SigningKeyRotation;
import io.wgfabric.core.internal.log.InMemoryReplicatedLog;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.core.internal.routes.RouteCommands.AdvertiseRoutes;
import io.wgfabric.core.internal.routes.RouteCommands.SetHub;
import io.wgfabric.core.internal.service.DefaultEmbeddedFabric;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;

/** An in-memory cluster, with access to the internals that only a manager would drive. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
abstract class InMemoryFabricTestBase {
    static final Actor SHOP = Actor.application("shop");
    static final Prefix POOL = Prefix.parse("10.20.0.0/16");

    final TestClock clock = new TestClock();
    final Bytes sealingKey = Bytes.of(SecretCipher.generateKey());

    @AutoClose
    final DefaultEmbeddedFabric fabric =
            DefaultEmbeddedFabric.open(new InMemoryReplicatedLog(), List.of(POOL), sealingKey, clock);

    final FabricStateReplica replica = fabric.fabric();
    final ClusterKeyring keyring = ClusterKeyring.tracking(
            replica::view, view -> new SecretCipher(sealingKey.toArray()), CertificateAuthority.NODE_CERT_LIFETIME);

    static RequestId newRequestId() {
        return new RequestId(UUID.randomUUID().toString());
    }

    static <T> T await(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    /** Asserts that a handler attached to the stage receives an exception of the given type, unwrapped. */
    static <T extends Throwable> T assertFails(Class<T> type, String text, CompletionStage<?> stage) {
        T failure = assertInstanceOf(type, await(stage.handle((value, thrown) -> thrown == null ? "success" : thrown)));
        assertTrue(String.valueOf(failure.getMessage()).contains(text), failure::getMessage);
        return failure;
    }

    static void assertRejected(Reason reason, String text, CompletionStage<?> stage) {
        assertEquals(
                reason,
                assertFails(CommandRejectedException.class, text, stage)
                        .rejection()
                        .reason());
    }

    final NodeSummary join(String name) {
        return new TestPeer(name).join(fabric);
    }

    final NodeSummary join(String name, String endpoint) {
        return new TestPeer(name, Address.parse(endpoint)).join(fabric);
    }

    /** Joins a node that, unlike a {@link TestPeer}, runs an agent. */
    final NodeSummary joinAgent(String name, String endpoint) {
        var spec = CreateTokenRequest.builder().name(new NodeName(name)).build();
        String token = await(fabric.tokens().issue(SHOP, newRequestId(), spec)).text();
        var endpoints = new NodeEndpoints(List.of(Address.parse(endpoint)), 51820, 51821);
        NodeId node = await(fabric.admission().join(joinRequest(token, endpoints), endpoint))
                .node()
                .id();
        return await(fabric.nodes().find(node)).orElseThrow();
    }

    static JoinRequest joinRequest(String token, NodeEndpoints endpoints) {
        return new JoinRequest(
                newRequestId(),
                token,
                NodeRole.PEER,
                null,
                WireGuardKeys.generate().publicKeys(),
                endpoints,
                null,
                Certificates.createCsr(KeyPairs.generateP256()),
                FeatureLevels.LATEST);
    }

    final NodeSummary joinHub() {
        NodeSummary hub = joinAgent("hub", "192.0.2.1");
        submit(new AdvertiseRoutes(hub.id(), List.of(POOL)));
        submit(new SetHub(hub.id(), true));
        return hub;
    }

    final NodeSummary joinTenant(String tenant, String name) {
        CreateTokenRequest spec = CreateTokenRequest.builder().build();
        return new TestPeer(name)
                .join(
                        fabric,
                        await(fabric.tenant(tenant).issue(SHOP, newRequestId(), spec))
                                .text());
    }

    final NodeConfig config(NodeSummary node) {
        return await(fabric.configs().get(node.id()));
    }

    final void submit(Command command) {
        await(fabric.fabric().submit(SHOP, newRequestId(), command)).orThrow();
    }

    /** Replaces the first generation of a signing key with the second, which is not yet the only trusted one. */
    final void rotate(SigningKeyType key) {
        await(new SigningKeyRotation(replica, keyring, view -> sealingKey, clock).rotate(SHOP, newRequestId(), key));
        submit(new ActivateSigningKey(key, 2));
    }

    /** Halts the replica by committing an entry that it cannot decode. */
    final void halt() {
        var unused = replica.log().append(new byte[] {0}, Duration.ofSeconds(1));
    }
}
