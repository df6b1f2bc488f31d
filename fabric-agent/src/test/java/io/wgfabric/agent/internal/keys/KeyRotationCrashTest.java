package io.wgfabric.agent.internal.keys;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.netmapOf;
import static io.wgfabric.agent.internal.TestFixtures.peerMember;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.internal.TestFixtures;
import io.wgfabric.agent.internal.desired.DesiredTunnelStateFactory;
import io.wgfabric.agent.internal.paths.PeerPath;
import io.wgfabric.agent.internal.wireguard.DesiredWireGuardState;
import io.wgfabric.agent.internal.wireguard.FakeWireGuardBackend;
import io.wgfabric.agent.internal.wireguard.ObservedPeerState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.ReconcilePlan;
import io.wgfabric.agent.internal.wireguard.Reconciler;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.state.KeyRotation;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.nodes.NodePublicKeys;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.WireGuardKeys;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that all nodes stay connected to each other during simulated key rotations with agent crashes. Both directions
 * are checked after every change. Rotations involve one or several nodes, and either complete or abort in any phase.
 * Agents receive netmaps at random times, get PSKs one by one while PSKs are turned on and off, and crash after any
 * change. Failure messages include the seed.
 */
class KeyRotationCrashTest {
    private static final int NODES = 4;
    private static final int STEPS = 600;
    private static final int SEEDS = 25;
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final Prefix POOL = Prefix.parse("100.64.0.0/16");

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void everyPairStaysConnectedAfterEveryChange(boolean withAborts) {
        int rotations = 0;
        int withPresharedKey = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            SimulatedMesh mesh = new SimulatedMesh(seed, withAborts);
            mesh.start();
            for (int step = 0; step < STEPS; step++) {
                mesh.step("seed " + seed + ", step " + step);
            }
            mesh.drain("seed " + seed);
            rotations += mesh.rotations;
            withPresharedKey += mesh.withPresharedKey;
        }
        assertTrue(withPresharedKey > rotations, "too few handshakes used a PSK: " + withPresharedKey);
        assertTrue(rotations > SEEDS, "too few rotations: " + rotations);
    }

    private static final class SimulatedAgent {
        final NodeId id;
        final Address address;
        final FakeWireGuardBackend tunnel = new FakeWireGuardBackend();
        final Map<PeerPair, PresharedKey> psks = new HashMap<>();
        WireGuardKeys stored;
        Netmap netmap;

        @Nullable Revision converged;

        SimulatedAgent(int number, WireGuardKeys stored, Netmap netmap) {
            this.id = NodeId.of(number);
            this.address = Address.parse("100.64.0." + number);
            this.stored = stored;
            this.netmap = netmap;
        }

        Member self() {
            return netmap.member(id).orElseThrow();
        }

        /** Returns the index of the WireGuard interface through which this agent sends packets to the address. */
        int egressSlot(Address target) {
            boolean spare = tunnel.read().spare().routes().containsKey(target.toPrefix());
            return spare ? ObservedWireGuardState.SPARE : ObservedWireGuardState.MAIN;
        }
    }

    private static final class SimulatedMesh {
        private final Random random;
        private final boolean withAborts;
        private final List<SimulatedAgent> nodes = new ArrayList<>();
        private Netmap netmap;
        private int generation;
        int rotations;
        int withPresharedKey;

        SimulatedMesh(int seed, boolean withAborts) {
            this.random = new Random(seed);
            this.withAborts = withAborts;
            List<WireGuardKeys> keys = IntStream.range(0, NODES)
                    .mapToObj(n -> new WireGuardKeys(freshKey(), freshKey(), null, null))
                    .toList();
            List<Member> members = IntStream.rangeClosed(1, NODES)
                    .mapToObj(n -> member(n, keys.get(n - 1).publicKeys(), null))
                    .toList();
            netmap = netmap(1, members);
            for (int n = 1; n <= NODES; n++) {
                nodes.add(new SimulatedAgent(n, keys.get(n - 1), netmap));
            }
        }

        private PrivateKey freshKey() {
            byte[] bytes = new byte[PrivateKey.BYTES];
            random.nextBytes(bytes);
            return PrivateKey.of(bytes);
        }

        private static Netmap netmap(long revision, List<Member> members) {
            return netmapOf(revision, List.of(POOL), members);
        }

        private static Member member(int number, NodePublicKeys keys, @Nullable KeyRotation rotation) {
            List<Address> overlay = addresses("100.64.0." + number);
            return peerMember(number, keys, overlay, addresses("192.0.2." + number), rotation);
        }

        void start() {
            nodes.forEach(node -> reconcile(node, Integer.MAX_VALUE, null));
            completeHandshakes();
            nodes.forEach(node -> reconcile(node, Integer.MAX_VALUE, "initial convergence"));
        }

        void step(String context) {
            SimulatedAgent node = nodes.get(random.nextInt(NODES));
            switch (random.nextInt(6)) {
                case 0 -> node.netmap = netmap;
                case 1 -> completeHandshakes();
                case 2 -> stepController();
                case 3 -> deliverPsks(node, random.nextInt(NODES));
                default -> reconcile(node, random.nextInt(3) == 0 ? Integer.MAX_VALUE : random.nextInt(6), context);
            }
        }

        /** Completes all pending key rotations. Then checks that no rotation state remains. */
        void drain(String context) {
            for (int round = 0; round < 100 && (isRotating() || !allConverged(netmap.revision())); round++) {
                nodes.forEach(node -> {
                    node.netmap = netmap;
                    deliverPsks(node, Integer.MAX_VALUE);
                    reconcile(node, Integer.MAX_VALUE, context);
                });
                completeHandshakes();
                nodes.forEach(node -> reconcile(node, Integer.MAX_VALUE, context));
                netmap.members().forEach(this::advance);
            }
            assertFalse(isRotating(), context);
            for (SimulatedAgent node : nodes) {
                ObservedWireGuardState actual = node.tunnel.read();
                assertEquals(Set.of(), actual.spare().routes().keySet(), context);
                assertEquals(node.self().keys().withGeneration(0), node.stored.publicKeys(), context);
                assertEquals(node.self().keys().main(), actual.main().publicKey(), context);
            }
        }

        /** Delivers up to {@code count} missing PSKs to a node. Also drops the PSKs that the node does not need. */
        private static void deliverPsks(SimulatedAgent node, int count) {
            Set<PeerPair> needed = PresharedKeyCache.needed(node.netmap, node.self());
            node.psks.keySet().retainAll(needed);
            needed.stream()
                    .filter(pair -> !node.psks.containsKey(pair))
                    .limit(count)
                    .forEach(pair -> node.psks.put(pair, derived(pair)));
        }

        private static PresharedKey derived(PeerPair pair) {
            boolean inOrder = pair.ownKey().compareTo(pair.peerKey()) < 0;
            return PresharedKey.of(Bytes.sha256(
                            new byte[] {(byte) pair.generation()},
                            (inOrder ? pair.ownKey() : pair.peerKey()).bytes(),
                            (inOrder ? pair.peerKey() : pair.ownKey()).bytes())
                    .toArray());
        }

        /** Runs a reconcile pass that crashes after the given number of changes. Saving the keys counts as a change. */
        private void reconcile(SimulatedAgent node, int changes, @Nullable String context) {
            int remaining = changes;
            ObservedWireGuardState actual = node.tunnel.read();
            WireGuardKeys updated = KeyRotator.keysForPhase(node.stored, node.self(), actual, this::freshKey);
            if (!updated.equals(node.stored)) {
                if (remaining-- == 0) {
                    return;
                }
                node.stored = updated;
            }
            // An agent that restarts here must recognize the key, or it would treat the interface as foreign.
            for (int slot = 0; slot < 2; slot++) {
                PublicKey key = actual.slot(slot).publicKey();
                assertTrue(key == null || node.stored.allPublic().contains(key), context);
            }
            Map<NodeId, PeerPath> paths = TestFixtures.activePaths(node.netmap, node.self());
            var local = new DesiredTunnelStateFactory.LocalContext(paths, null, 1420, List.of(), null, node.psks::get);
            DesiredWireGuardState desired = DesiredTunnelStateFactory.of(node.netmap, node.self(), node.stored, local);
            ReconcilePlan plan = Reconciler.reconcile(desired, actual, NOW);
            for (WireGuardChange change : plan.changes()) {
                if (remaining-- == 0) {
                    return;
                }
                node.tunnel.apply(List.of(change));
                if (context != null) {
                    assertPaths(context + ", " + node.id + " after " + change);
                }
            }
            if (plan.isConverged()) {
                node.converged = node.netmap.revision();
                publish(node);
            }
        }

        private void assertPaths(String context) {
            for (SimulatedAgent from : nodes) {
                for (SimulatedAgent to : nodes) {
                    int slot = from.egressSlot(to.address);
                    assertTrue(from == to || accepts(from, to, slot), context + ": " + from.id + " to " + to.id);
                }
            }
        }

        /**
         * Returns whether two nodes can exchange packets on the given WireGuard interface. Each needs a live session
         * and must allow the other's address.
         */
        private static boolean accepts(SimulatedAgent from, SimulatedAgent to, int slot) {
            ObservedPeerState sending = entry(from, to, slot);
            ObservedPeerState receiving = entry(to, from, slot);
            return sending != null
                    && receiving != null
                    && sending.isLive(NOW)
                    && receiving.isLive(NOW)
                    && sending.allowedIps().contains(to.address.toPrefix())
                    && receiving.allowedIps().contains(from.address.toPrefix());
        }

        private static @Nullable ObservedPeerState entry(SimulatedAgent owner, SimulatedAgent peer, int slot) {
            PublicKey key = peer.tunnel.read().slot(slot).publicKey();
            return key == null ? null : owner.tunnel.read().slot(slot).peers().get(key);
        }

        /**
         * Simulates all WireGuard handshakes that can succeed. Both ends must have each other's key, and one must be
         * the initiator.
         */
        private void completeHandshakes() {
            for (SimulatedAgent from : nodes) {
                for (SimulatedAgent to : nodes) {
                    for (int slot = 0; slot < 2; slot++) {
                        ObservedPeerState initiator = from == to ? null : entry(from, to, slot);
                        ObservedPeerState responder = initiator == null ? null : entry(to, from, slot);
                        if (initiator != null
                                && responder != null
                                && initiator.keepaliveSeconds() > 0
                                && initiator.presharedKey().equals(responder.presharedKey())) {
                            withPresharedKey += initiator.presharedKey().isNone() ? 0 : 1;
                            from.tunnel.handshake(slot, keyOf(to, slot), NOW);
                            to.tunnel.handshake(slot, keyOf(from, slot), NOW);
                        }
                    }
                }
            }
        }

        private static PublicKey keyOf(SimulatedAgent node, int slot) {
            return Objects.requireNonNull(node.tunnel.read().slot(slot).publicKey());
        }

        private boolean isRotating() {
            return netmap.members().stream().anyMatch(member -> member.rotation() != null);
        }

        private boolean allConverged(Revision since) {
            return nodes.stream().allMatch(node -> node.converged != null && node.converged.compareTo(since) >= 0);
        }

        /** Simulates one step of the managers' key rotation controller. Starts or advances a {@link KeyRotation}. */
        private void stepController() {
            if (!isRotating()) {
                rotations++;
                generation = random.nextInt(3) == 0 ? 0 : rotations;
                Set<NodeId> selected = new TreeSet<>();
                for (int n = random.nextInt(NODES); n >= 0; n--) {
                    selected.add(nodes.get(random.nextInt(NODES)).id);
                }
                selected.forEach(
                        id -> updateMember(netmap.member(id).orElseThrow(), KeyRotationPhase.REKEY_SPARE, null));
                return;
            }
            Member member = netmap.members().get(random.nextInt(NODES));
            if (withAborts && random.nextInt(4) == 0 && member.rotation() != null) {
                abort(member, member.rotation().phase());
            } else {
                advance(member);
            }
        }

        private void advance(Member member) {
            KeyRotation rotation = member.rotation();
            if (rotation != null && allConverged(rotation.phaseRevision())) {
                if (rotation.phase() == KeyRotationPhase.MOVE_OUT) {
                    updateMember(member, KeyRotationPhase.REKEY_MAIN, null);
                } else if (rotation.phase() == KeyRotationPhase.MOVE_BACK) {
                    updateMember(member, null, null);
                }
            }
        }

        private void abort(Member member, KeyRotationPhase phase) {
            switch (phase) {
                case MOVE_OUT, REKEY_MAIN -> updateMember(member, KeyRotationPhase.MOVE_BACK, null);
                case WAITING, REKEY_SPARE, READY -> updateMember(member, null, null);
                case MOVE_BACK -> advance(member);
            }
            advanceReadyNodes();
        }

        private void publish(SimulatedAgent node) {
            Member member = netmap.member(node.id).orElseThrow();
            KeyRotationPhase phase = KeySelector.phase(member);
            if (phase == null || phase != KeySelector.phase(node.self())) {
                return;
            }
            for (InterfaceSlot slot : InterfaceSlot.values()) {
                PrivateKey next = node.stored.next(slot);
                if (next != null && phase == KeySelector.rekeyPhase(slot)) {
                    NodePublicKeys keys = member.keys().withKey(slot, next.publicKey(), generation);
                    updateMember(
                            member,
                            slot == InterfaceSlot.SPARE ? KeyRotationPhase.READY : KeyRotationPhase.MOVE_BACK,
                            keys);
                    advanceReadyNodes();
                }
            }
        }

        private void advanceReadyNodes() {
            if (netmap.members().stream()
                    .noneMatch(other -> KeySelector.phase(other) == KeyRotationPhase.REKEY_SPARE)) {
                netmap.members().stream()
                        .filter(other -> KeySelector.phase(other) == KeyRotationPhase.READY)
                        .forEach(other -> updateMember(other, KeyRotationPhase.MOVE_OUT, null));
            }
        }

        private void updateMember(Member member, @Nullable KeyRotationPhase phase, @Nullable NodePublicKeys keys) {
            long revision = netmap.revision().number() + 1;
            KeyRotation rotation = phase == null ? null : new KeyRotation(phase, NOW, new Revision(revision));
            int number = nodes.stream().map(node -> node.id).toList().indexOf(member.id()) + 1;
            List<Member> members = new ArrayList<>(netmap.members());
            members.set(number - 1, member(number, keys == null ? member.keys() : keys, rotation));
            netmap = netmap(revision, members);
        }
    }
}
