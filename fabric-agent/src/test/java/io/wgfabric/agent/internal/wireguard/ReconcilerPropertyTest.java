package io.wgfabric.agent.internal.wireguard;

import static io.wgfabric.agent.internal.TestFixtures.addresses;
import static io.wgfabric.agent.internal.TestFixtures.prefixes;
import static io.wgfabric.agent.internal.TestFixtures.testPsk;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks the reconciler's invariants on randomly changing networks, sessions and interfaces. Every step is checked, so
 * a failure reports the shortest failing run for its seed.
 */
@Tag("slow")
class ReconcilerPropertyTest {
    private static final int SEEDS = 150;
    private static final int STEPS = 12;
    private static final int NODES = 6;

    /** The maximum number of simulated agent restarts. The agent applies one change per restart. */
    private static final int MAX_RESTARTS = 200;

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final List<InterfaceKeyAndPort> KEYS = keys();

    private static List<InterfaceKeyAndPort> keys() {
        List<InterfaceKeyAndPort> keys = new ArrayList<>();
        for (int i = 0; i < 6 * (NODES + 1); i++) {
            byte[] bytes = new byte[PrivateKey.BYTES];
            bytes[2] = (byte) i;
            keys.add(new InterfaceKeyAndPort(PrivateKey.of(bytes), 51_000 + i));
        }
        return keys;
    }

    @Test
    void reconcileIsIdempotentAndCrashSafe() {
        for (int seed = 0; seed < SEEDS; seed++) {
            RandomScenario scenario = new RandomScenario(seed);
            for (int step = 0; step < STEPS; step++) {
                scenario.mutate();
                String context = "seed " + seed + ", step " + step;
                check(scenario, context);
            }
        }
    }

    private static void check(RandomScenario scenario, String context) {
        DesiredWireGuardState desired = scenario.desired();
        ObservedWireGuardState before = scenario.backend.read();
        ReconcilePlan plan = Reconciler.reconcile(desired, before, scenario.now);
        assertNothingUnchangedIsRemoved(desired, before, plan, context);
        scenario.backend.apply(plan.changes());
        ObservedWireGuardState after = scenario.backend.read();
        ReconcilePlan secondPlan = Reconciler.reconcile(desired, after, scenario.now);
        assertEquals(List.of(), secondPlan.changes(), context);
        assertSessionsSurvive(scenario, before, after, context);
        assertConvergesWithOneChangePerRestart(scenario, before, after, context);
        for (int applied = 0; applied < plan.changes().size(); applied++) {
            FakeWireGuardBackend crashed = FakeWireGuardBackend.of(before);
            crashed.apply(plan.changes().subList(0, applied));
            assertConnectivityPreserved(scenario, before, crashed.read(), context + ", after " + applied + " changes");
            ReconcilePlan recoveryPlan = Reconciler.reconcile(desired, crashed.read(), scenario.now);
            crashed.apply(recoveryPlan.changes());
            assertEquals(after, crashed.read(), context + ", crash after " + applied + " of " + plan.changes());
            assertRecoversFromTornChange(scenario, before, plan.changes(), applied, after, context);
        }
        assertConnectivityPreserved(scenario, before, after, context);
        if (secondPlan.isConverged()) {
            assertMatchesDesired(desired, after, scenario.now, context);
        }
    }

    /** Asserts that the agent reaches the desired state even if it is restarted after every single change. */
    private static void assertConvergesWithOneChangePerRestart(
            RandomScenario scenario, ObservedWireGuardState before, ObservedWireGuardState after, String context) {
        FakeWireGuardBackend backend = FakeWireGuardBackend.of(before);
        for (int restart = 0; restart < MAX_RESTARTS; restart++) {
            List<WireGuardChange> changes = Reconciler.reconcile(scenario.desired(), backend.read(), scenario.now)
                    .changes();
            if (changes.isEmpty()) {
                assertEquals(after, backend.read(), context + ", one change per restart");
                return;
            }
            backend.apply(changes.subList(0, 1));
            assertConnectivityPreserved(scenario, before, backend.read(), context + ", restart " + restart);
        }
        throw new AssertionError(context + ": not converged after " + MAX_RESTARTS + " changes");
    }

    /** Asserts that the next reconcile pass repairs a half-applied change, such as a peer without its allowed IPs. */
    private static void assertRecoversFromTornChange(
            RandomScenario scenario,
            ObservedWireGuardState before,
            List<WireGuardChange> changes,
            int index,
            ObservedWireGuardState after,
            String context) {
        FakeWireGuardBackend backend = FakeWireGuardBackend.of(before);
        WireGuardChange torn = changes.get(index);
        WireGuardChange partial = torn;
        if (torn instanceof WireGuardChange.AddPeer add) {
            partial = new WireGuardChange.AddPeer(
                    add.slot(), new PeerConfig(add.peer().key(), Set.of(), null, 0));
        } else if (torn instanceof WireGuardChange.ReplaceAllowedIps replace) {
            partial = new WireGuardChange.ReplaceAllowedIps(replace.slot(), replace.key(), Set.of());
        } else if (torn instanceof WireGuardChange.SetPrivateKey set) {
            List<PeerConfig> firstHalf = set.peers().subList(0, set.peers().size() / 2);
            partial = new WireGuardChange.SetPrivateKey(set.slot(), set.key(), set.listenPort(), firstHalf);
        }
        backend.apply(changes.subList(0, index));
        backend.apply(List.of(partial));
        backend.apply(Reconciler.reconcile(scenario.desired(), backend.read(), scenario.now)
                .changes());
        assertEquals(after, backend.read(), context + ", partially applied " + torn);
    }

    private static void assertNothingUnchangedIsRemoved(
            DesiredWireGuardState desired, ObservedWireGuardState before, ReconcilePlan plan, String context) {
        for (WireGuardChange change : plan.changes()) {
            if (change instanceof WireGuardChange.RemovePeer remove) {
                boolean stillDesired = desired.peers().stream()
                        .anyMatch(peer -> Objects.equals(remove.key(), peer.key(remove.slot()))
                                && peer.psk(remove.slot()) != null);
                assertFalse(stillDesired, context);
            } else if (change instanceof WireGuardChange.SetPrivateKey set) {
                assertNotEquals(set.key().publicKey(), before.slot(set.slot()).publicKey(), context);
            }
        }
    }

    /**
     * Asserts that reconciling preserves live WireGuard sessions. A session must keep its handshake time and endpoint
     * unless either end's key changes.
     */
    private static void assertSessionsSurvive(
            RandomScenario scenario, ObservedWireGuardState before, ObservedWireGuardState after, String context) {
        DesiredWireGuardState desired = scenario.desired();
        for (int slot = 0; slot < 2; slot++) {
            if (isRekeyed(desired, before, slot)) {
                continue;
            }
            for (DesiredPeer peer : desired.peers()) {
                ObservedPeerState old = entry(before, slot, peer);
                ObservedPeerState current = entry(after, slot, peer);
                if (old != null && current != null) {
                    assertEquals(old.lastHandshake(), current.lastHandshake(), context);
                }
                if (old != null && current != null && old.isLive(scenario.now)) {
                    assertEquals(old.endpoint(), current.endpoint(), context);
                }
            }
        }
    }

    /**
     * Asserts that no configuration change interrupts an established WireGuard session with a peer. The exceptions are
     * a key change on the interface where the peer stays, and a missing PSK that is not known.
     */
    private static void assertConnectivityPreserved(
            RandomScenario scenario, ObservedWireGuardState before, ObservedWireGuardState during, String context) {
        DesiredWireGuardState desired = scenario.desired();
        for (DesiredPeer peer : desired.peers()) {
            for (Prefix prefix : peer.allowedIps()) {
                int slot = activeSlot(before, prefix);
                boolean stays = peer.slot() == slot;
                boolean rekeyed = isRekeyed(desired, before, slot);
                boolean pskMissing = peer.psk(slot) == null && !hasPresharedKey(before, slot, peer);
                if (isLive(before, slot, peer, prefix, scenario.now) && !(stays && rekeyed) && !pskMissing) {
                    assertTrue(
                            isLive(during, activeSlot(during, prefix), peer, prefix, scenario.now),
                            context + ", " + prefix);
                }
            }
        }
    }

    private static boolean isRekeyed(DesiredWireGuardState desired, ObservedWireGuardState before, int slot) {
        InterfaceKeyAndPort key = desired.slot(slot);
        return key == null
                || !Objects.equals(
                        key.privateKey().publicKey(), before.slot(slot).publicKey());
    }

    private static @Nullable ObservedPeerState entry(ObservedWireGuardState network, int slot, DesiredPeer peer) {
        PublicKey key = peer.key(slot);
        return key == null ? null : network.slot(slot).peers().get(key);
    }

    private static boolean hasPresharedKey(ObservedWireGuardState network, int slot, DesiredPeer peer) {
        ObservedPeerState entry = entry(network, slot, peer);
        return entry != null && !entry.presharedKey().isNone();
    }

    private static int activeSlot(ObservedWireGuardState network, Prefix prefix) {
        return network.spare().routes().containsKey(prefix)
                ? ObservedWireGuardState.SPARE
                : ObservedWireGuardState.MAIN;
    }

    private static boolean isLive(
            ObservedWireGuardState network, int slot, DesiredPeer peer, Prefix prefix, Instant now) {
        ObservedPeerState entry = entry(network, slot, peer);
        return entry != null && entry.isLive(now) && entry.allowedIps().contains(prefix);
    }

    private static void assertMatchesDesired(
            DesiredWireGuardState desired, ObservedWireGuardState after, Instant now, String context) {
        for (int slot = 0; slot < 2; slot++) {
            InterfaceKeyAndPort ownKey = desired.slot(slot);
            ObservedInterfaceState actual = after.slot(slot);
            if (ownKey == null && actual.exists()) {
                assertSpareIsDraining(desired, actual, now, context);
                continue;
            }
            assertEquals(ownKey != null, actual.exists(), context);
            Map<PublicKey, Set<Prefix>> expectedPeers = new TreeMap<>();
            if (ownKey != null) {
                assertEquals(ownKey.privateKey().publicKey(), actual.publicKey(), context);
                assertEquals(ownKey.listenPort(), actual.listenPort(), context);
                assertEquals(Set.copyOf(desired.addresses()), actual.addresses(), context);
            }
            for (DesiredPeer peer : desired.peers()) {
                PublicKey key = peer.key(slot);
                PresharedKey psk = peer.psk(slot);
                if (ownKey != null && key != null && (psk != null || hasPresharedKey(after, slot, peer))) {
                    expectedPeers.put(key, peer.allowedIps());
                }
                ObservedPeerState entry = key == null ? null : actual.peers().get(key);
                if (entry != null && psk != null) {
                    assertEquals(psk, entry.presharedKey(), context);
                }
            }
            Map<PublicKey, Set<Prefix>> actualPeers = new TreeMap<>();
            actual.peers().forEach((key, peer) -> actualPeers.put(key, peer.allowedIps()));
            assertEquals(expectedPeers, actualPeers, context);
        }
        for (DesiredPeer peer : desired.peers()) {
            peer.allowedIps().forEach(prefix -> assertEquals(peer.slot(), activeSlot(after, prefix), context));
        }
    }

    private static void assertSpareIsDraining(
            DesiredWireGuardState desired, ObservedInterfaceState slot, Instant now, String context) {
        assertTrue(slot.peers().values().stream().anyMatch(entry -> entry.isLive(now)), context);
        Set<Prefix> memberPrefixes = new TreeSet<>();
        desired.peers().forEach(peer -> memberPrefixes.addAll(peer.allowedIps()));
        for (ObservedPeerState entry : slot.peers().values()) {
            assertTrue(entry.allowedIps().stream().anyMatch(memberPrefixes::contains), context);
            assertEquals(0, entry.keepaliveSeconds(), context);
        }
    }

    /** A seeded generator of random changes to a node's desired and actual WireGuard state. */
    private static final class RandomScenario {
        private final Random random;
        final FakeWireGuardBackend backend = new FakeWireGuardBackend();
        Instant now = START;
        private InterfaceKeyAndPort main = KEYS.get(0);
        private @Nullable InterfaceKeyAndPort spare;
        private int mtu = DesiredWireGuardState.DEFAULT_MTU;
        private int address = 1;
        private final Map<String, DesiredPeer> peers = new TreeMap<>();

        RandomScenario(int seed) {
            this.random = new Random(seed);
        }

        DesiredWireGuardState desired() {
            List<Address> own = addresses("100.64.0." + address, "fd77::" + address);
            List<Prefix> pools = prefixes("100.64.0.0/16", "fd77::/48");
            return new DesiredWireGuardState(own, pools, mtu, main, spare, List.copyOf(peers.values()));
        }

        void mutate() {
            for (int i = random.nextInt(6); i >= 0; i--) {
                mutateOnce(random.nextInt(12));
            }
            now = now.plusSeconds(random.nextInt(100));
        }

        private void mutateOnce(int choice) {
            switch (choice) {
                case 0, 1, 2, 3 -> putPeer(1 + random.nextInt(NODES));
                case 4 -> peers.remove("n" + (1 + random.nextInt(NODES)));
                case 5 -> main = KEYS.get(random.nextInt(3));
                case 6 -> changeSpare();
                case 7, 8, 9 -> completeHandshakes();
                case 10 -> injectExternalChange();
                default -> address = 1 + random.nextInt(2);
            }
        }

        private void putPeer(int number) {
            int key = 6 * number;
            boolean hasSpare = spare != null && random.nextInt(4) > 0;
            PublicKey spareKey =
                    KEYS.get(key + 3 + random.nextInt(2)).privateKey().publicKey();
            peers.put(
                    "n" + number,
                    new DesiredPeer(
                            "n" + number,
                            Set.copyOf(prefixes("100.64.1." + number + "/32", "fd77::1:" + number + "/128")),
                            KEYS.get(key + random.nextInt(2)).privateKey().publicKey(),
                            hasSpare ? spareKey : null,
                            hasSpare ? random.nextInt(2) : 0,
                            randomEndpoint(number),
                            randomEndpoint(number),
                            random.nextInt(2) * 25,
                            randomPsk(),
                            randomPsk(),
                            false,
                            0,
                            0));
        }

        /** Returns a random PSK setting. It is one of two keys, "no PSK", or null for "not yet known". */
        private @Nullable PresharedKey randomPsk() {
            int choice = random.nextInt(8);
            return choice == 0 ? null : testPsk(Math.max(0, choice - 5));
        }

        private @Nullable Endpoint randomEndpoint(int number) {
            return random.nextInt(4) == 0
                    ? null
                    : Endpoint.parse("192.0.2." + number + ":" + (4000 + random.nextInt(2)));
        }

        private void changeSpare() {
            if (spare != null && random.nextBoolean()) {
                spare = null;
                peers.replaceAll((id, peer) -> new DesiredPeer(
                        id,
                        peer.allowedIps(),
                        peer.mainKey(),
                        random.nextBoolean() ? peer.spareKey() : null,
                        0,
                        peer.mainEndpoint(),
                        null,
                        peer.keepaliveSeconds(),
                        peer.mainPsk(),
                        PresharedKey.NONE,
                        false,
                        0,
                        0));
            } else {
                spare = KEYS.get(3 + random.nextInt(3));
            }
        }

        private void completeHandshakes() {
            for (int slot = 0; slot < 2; slot++) {
                for (PublicKey key : backend.read().slot(slot).peers().keySet()) {
                    if (random.nextInt(3) > 0) {
                        backend.handshake(slot, key, now.minusSeconds(random.nextInt(200)));
                    }
                }
            }
        }

        private void injectExternalChange() {
            int slot = random.nextInt(2);
            if (!backend.read().slot(slot).exists()) {
                return;
            }
            PublicKey unknownPeer = KEYS.get(6 * NODES + 5).privateKey().publicKey();
            switch (random.nextInt(4)) {
                case 0 -> backend.apply(List.of(new WireGuardChange.DeleteInterface(slot)));
                case 1 -> backend.apply(List.of(new WireGuardChange.SetMtu(slot, 1300)));
                case 2 ->
                    backend.apply(List.of(new WireGuardChange.PutRoute(slot, Prefix.parse("100.64.9.9/32"), null, 0)));
                default -> {
                    if (!backend.read().slot(slot).peers().containsKey(unknownPeer)) {
                        Set<Prefix> stolenPrefixes = Set.of(Prefix.parse("100.64.1.1/32"));
                        backend.apply(List.of(new WireGuardChange.AddPeer(
                                slot, new PeerConfig(unknownPeer, stolenPrefixes, null, 0))));
                    }
                }
            }
        }
    }
}
