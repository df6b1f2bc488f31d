package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.PeerConfig;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Tests whether a userspace WireGuard implementation behaves as the agent requires. It connects two temporary
 * interfaces over loopback. They have throwaway keys and no addresses or routes. Blocks; not thread-safe.
 */
final class UserspaceConformanceCheck {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How far a reported handshake time may be from the clock, which may be adjusted meanwhile. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofDays(1);

    private static final int KEEPALIVE_SECONDS = 1;

    private final SecureRandom random = new SecureRandom();
    private final InterfaceNames names;
    private final Iproute2Client iproute;
    private final UserspaceWireGuardBackend backend;

    /** The names of the temporary interfaces are fixed, so the next check removes them if this process is killed. */
    UserspaceConformanceCheck(String interfaceName, ProcessRunner runner, String implementation) {
        names = InterfaceNames.of(new HostResources(interfaceName).conformanceInterface());
        iproute = new Iproute2Client(runner);
        backend = new UserspaceWireGuardBackend(names, Set.of(), runner, iproute, implementation);
    }

    /**
     * Returns what the implementation does wrong, as a phrase that follows its name, or empty if it passes.
     *
     */
    Optional<String> findDefect() {
        deleteInterfaces();
        try {
            for (String name : List.of(names.main(), names.spare())) {
                backend.create(name);
                Iproute2Client.checkSuccess(iproute.bringUp(name), "cannot bring up interface " + name);
            }
            return test(names.main(), names.spare());
        } catch (NetworkConfigException e) {
            return Optional.of("does not run (" + e.getMessage() + ")");
        } finally {
            deleteInterfaces();
        }
    }

    private Optional<String> test(String initiator, String responder) {
        if (!pollUntil(() -> backend.readState(responder).listenPort() != 0)) {
            return Optional.of("opens no UDP port until it has a key");
        }
        PrivateKey initiatorKey = PrivateKey.generate(random);
        PrivateKey responderKey = PrivateKey.generate(random);
        PublicKey peer = initiatorKey.publicKey();
        configure(responder, responderKey, List.of());
        if (!Objects.equals(
                responderKey.publicKey(), backend.readState(responder).publicKey())) {
            return Optional.of("does not report its private key");
        }
        if (!update(responder, peer)
                || !backend.readState(responder, null).peers().isEmpty()) {
            return Optional.of("does not support update_only");
        }
        backend.changePeers(
                responder, List.of(new WireGuardChange.AddPeer(0, new PeerConfig(peer, Set.of(), null, 0))));
        Endpoint endpoint =
                Endpoint.parse("127.0.0.1:" + backend.readState(responder).listenPort());
        configure(
                initiator,
                initiatorKey,
                List.of(new PeerConfig(responderKey.publicKey(), Set.of(), endpoint, KEEPALIVE_SECONDS)));
        if (!pollUntil(() -> lastHandshake(responder, peer).isPresent())) {
            return Optional.of("completes no handshake over loopback");
        }
        Instant handshake = lastHandshake(responder, peer).orElse(Instant.EPOCH);
        if (Duration.between(handshake, Instant.now()).abs().compareTo(CLOCK_TOLERANCE) > 0) {
            return Optional.of("does not report the time of the last handshake");
        }
        // Without the initiator, no new handshake can hide a lost session.
        backend.delete(initiator);
        if (!update(responder, peer) || lastHandshake(responder, peer).isEmpty()) {
            return Optional.of("drops the session of a peer when the peer is updated");
        }
        return Optional.empty();
    }

    private static boolean pollUntil(BooleanSupplier condition) {
        return UserspaceWireGuardBackend.pollUntil(TIMEOUT, condition);
    }

    private void configure(String name, PrivateKey key, List<PeerConfig> peers) {
        backend.reset(name, new WireGuardChange.SetPrivateKey(0, key, 0, peers));
    }

    /** Updates a peer if it exists. Returns whether the request was accepted. */
    private boolean update(String name, PublicKey peer) {
        try {
            backend.changePeers(name, List.of(new WireGuardChange.SetKeepalive(0, peer, 0)));
            return true;
        } catch (NetworkConfigException e) {
            return false;
        }
    }

    private Optional<Instant> lastHandshake(String name, PublicKey peer) {
        return Optional.ofNullable(backend.readState(name, null).peers().get(peer))
                .map(ObservedPeerState::lastHandshake);
    }

    private void deleteInterfaces() {
        for (String name : List.of(names.main(), names.spare())) {
            if (iproute.find(name) != null) {
                backend.delete(name);
            }
        }
    }
}
