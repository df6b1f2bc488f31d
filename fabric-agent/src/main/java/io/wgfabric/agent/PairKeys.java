package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.PresharedKey;
import io.wgfabric.api.InterfaceSlot;
import io.wgfabric.api.KeyRotation;
import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.PresharedKeyRequest;
import io.wgfabric.core.wire.PresharedKeyRequest.PeerPair;
import io.wgfabric.core.wire.PresharedKeyResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The pre-shared keys of this node's pairs. It asks a manager for those that a configuration needs and it has not,
 * stores what it was given before it is used, so that a restart needs no manager, and forgets what is not needed any
 * more.
 *
 * <p>One thread calls {@link #follow}, another one asks the managers; any thread may read.
 */
final class PairKeys {
    private static final Logger LOGGER = System.getLogger(PairKeys.class.getName());

    private final NodeStore store;
    private final ControlClient client;
    private final NodeId self;
    private final ScheduledExecutorService talking;
    private final Runnable learned;

    private volatile Map<PeerPair, PresharedKey> known;
    private volatile Set<PeerPair> needed = Set.of();
    private StateVersion followed = StateVersion.NONE;
    /** This field and the next one are used by the talking thread alone. */
    private Duration pause = Watch.MIN_PAUSE;

    private boolean again;

    /** @param learned called when there are new keys */
    PairKeys(NodeStore store, ControlClient client, NodeId self, ScheduledExecutorService talking, Runnable learned) {
        this.store = store;
        this.client = client;
        this.self = self;
        this.talking = talking;
        this.learned = learned;
        known = stored(store);
    }

    private static Map<PeerPair, PresharedKey> stored(NodeStore store) {
        try {
            return store.pairKeys();
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "the stored pre-shared keys are asked for again: {0}", e.getMessage());
            return Map.of();
        }
    }

    /** Returns a pair on a plane, under the keys that everybody knows; of generation 0 if it has no pre-shared key. */
    static PeerPair pair(Member self, Member other, InterfaceSlot plane) {
        return new PeerPair(
                Math.min(self.keys().generation(plane), other.keys().generation(plane)),
                self.keys().key(plane),
                other.id(),
                other.keys().key(plane));
    }

    /** Returns the pre-shared key of a pair; null if it is not known yet. */
    @Nullable PresharedKey of(PeerPair pair) {
        return known.get(pair);
    }

    /**
     * Asks for the keys that a configuration needs and that are missing; does nothing if it is the same one as before.
     */
    void follow(Netmap netmap, Member member) throws IOException {
        if (netmap.stateVersion().equals(followed)) {
            return;
        }
        needed = needed(netmap, member);
        if (!needed.containsAll(known.keySet())) {
            change(Map.of());
        }
        followed = netmap.stateVersion();
        if (!missing().isEmpty()) {
            talking.execute(this::ask);
        }
    }

    /**
     * Returns the pairs that need a pre-shared key. Those without an entry now are among them: they may need one when
     * no manager is there.
     */
    static Set<PeerPair> needed(Netmap netmap, Member self) {
        Set<PeerPair> pairs = new LinkedHashSet<>();
        for (Member other : netmap.agents()) {
            boolean spokes = netmap.isHubAndSpoke() && !self.isHub() && !other.isHub();
            if (other.id().equals(self.id()) || spokes) {
                continue;
            }
            for (InterfaceSlot plane : knowsSpare(self) || knowsSpare(other)
                    ? InterfaceSlot.values()
                    : new InterfaceSlot[] {InterfaceSlot.MAIN}) {
                PeerPair pair = pair(self, other, plane);
                if (pair.generation() != 0) {
                    pairs.add(pair);
                }
            }
        }
        return pairs;
    }

    /** Whether a node's new spare key is published. The time until it is used serves to get the pre-shared keys. */
    private static boolean knowsSpare(Member member) {
        return member.usesSpare() || DesiredNetworks.phase(member) == KeyRotation.Phase.READY;
    }

    private List<PeerPair> missing() {
        Map<PeerPair, PresharedKey> have = known;
        return needed.stream().filter(pair -> !have.containsKey(pair)).toList();
    }

    private void ask() {
        try {
            List<PeerPair> missing = missing();
            for (int from = 0; from < missing.size(); from += Limits.MAX_PSKS_PER_REQUEST) {
                ask(missing.subList(from, Math.min(missing.size(), from + Limits.MAX_PSKS_PER_REQUEST)));
            }
        } catch (ControlException e) {
            LOGGER.log(Level.DEBUG, "pre-shared keys are not known yet: {0}", e.getMessage());
        } catch (RuntimeException | IOException e) {
            LOGGER.log(Level.WARNING, "pre-shared keys could not be taken in: {0}", e.getMessage());
        }
        if (missing().isEmpty()) {
            pause = Watch.MIN_PAUSE;
        } else if (!again) {
            again = true;
            // Jitter, as all nodes of a mesh may ask for the same reason.
            long nanos = pause.toNanos() / 2 + ThreadLocalRandom.current().nextLong(pause.toNanos());
            pause = Watch.next(pause, Watch.MAX_PAUSE);
            ScheduledFuture<?> unused = talking.schedule(this::askAgain, nanos, TimeUnit.NANOSECONDS);
        }
    }

    private void askAgain() {
        again = false;
        ask();
    }

    private void ask(List<PeerPair> pairs) throws IOException {
        PresharedKeyResponse answer = client.call(
                "POST",
                "/v1/nodes/" + self + "/preshared-keys",
                new PresharedKeyRequest(pairs),
                PresharedKeyResponse.class,
                PresenceTracker.HEARTBEAT_INTERVAL);
        Map<PeerPair, PresharedKey> given = new HashMap<>();
        for (PresharedKeyResponse.IssuedKey each : answer.keys()) {
            if (pairs.contains(each.pair())) {
                given.put(each.pair(), PresharedKey.of(each.key().toArray()));
            }
        }
        if (!given.isEmpty()) {
            change(given);
            learned.run();
        }
    }

    /** Takes new keys in and drops those that are not needed any more. The keys are stored before they are used. */
    private synchronized void change(Map<PeerPair, PresharedKey> given) throws IOException {
        Map<PeerPair, PresharedKey> next = new HashMap<>(known);
        next.putAll(given);
        next.keySet().retainAll(needed);
        if (!next.equals(known)) {
            store.savePairKeys(next);
            known = Map.copyOf(next);
        }
    }
}
