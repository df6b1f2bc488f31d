package io.wgfabric.agent.internal.keys;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.state.KeyRotationPhase;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.client.Backoff;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.PresharedKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.protocol.internal.node.WireGuardKeyStore;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest;
import io.wgfabric.protocol.internal.wire.PresharedKeyRequest.PeerPair;
import io.wgfabric.protocol.internal.wire.PresharedKeyResponse;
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
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Caches the PSKs for this node's peers. It fetches missing keys from a manager, persists them before use so that a
 * restart needs no manager, and evicts keys that are no longer needed.
 *
 * <p>One thread calls {@link #sync} and another fetches the keys. Any thread may read.
 */
public final class PresharedKeyCache {
    private static final Logger LOGGER = System.getLogger(PresharedKeyCache.class.getName());

    private static final Duration FETCH_TIMEOUT = Duration.ofSeconds(5);

    private final WireGuardKeyStore store;
    private final ControlPlaneClient client;
    private final NodeId self;
    private final ScheduledExecutorService executor;
    private final Runnable onNewKeys;

    private volatile Map<PeerPair, PresharedKey> cached;
    private volatile Set<PeerPair> needed = Set.of();
    private StateVersion syncedVersion = StateVersion.NONE;
    // This field and the next are confined to the reporter thread.
    private final Backoff backoff = new Backoff();

    private boolean retryScheduled;

    public PresharedKeyCache(
            LocalNodeStore store,
            ControlPlaneClient client,
            NodeId self,
            ScheduledExecutorService executor,
            Runnable onNewKeys) {
        this.store = store.keyStore();
        this.client = client;
        this.self = self;
        this.executor = executor;
        this.onNewKeys = onNewKeys;
        cached = load(this.store);
    }

    private static Map<PeerPair, PresharedKey> load(WireGuardKeyStore store) {
        try {
            return store.presharedKeys();
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot read the stored PSKs; fetching them again: {0}", FileErrors.describe(e));
            return Map.of();
        }
    }

    /** Returns the cache key for the PSK of two nodes. Its generation is 0 if they use no PSK. */
    public static PeerPair pair(Member self, Member other, InterfaceSlot slot) {
        return new PeerPair(
                Math.min(self.keys().generation(slot), other.keys().generation(slot)),
                self.keys().key(slot),
                other.id(),
                other.keys().key(slot));
    }

    public @Nullable PresharedKey get(PeerPair pair) {
        return cached.get(pair);
    }

    /**
     * Fetches any missing pre-shared keys that the netmap requires. Does nothing if the netmap version is unchanged.
     */
    public void sync(Netmap netmap, Member member) throws IOException {
        if (netmap.stateVersion().equals(syncedVersion)) {
            return;
        }
        needed = needed(netmap, member);
        if (!needed.containsAll(cached.keySet())) {
            update(Map.of());
        }
        syncedVersion = netmap.stateVersion();
        if (!missing().isEmpty()) {
            executor.execute(this::fetch);
        }
    }

    /**
     * Lists the PSKs that this node should cache. The cache bridges manager outages, so it includes peers that have no
     * tunnel yet.
     */
    static Set<PeerPair> needed(Netmap netmap, Member self) {
        Set<PeerPair> pairs = new LinkedHashSet<>();
        for (Member other : netmap.agents()) {
            boolean bothSpokes = netmap.isHubAndSpoke() && !self.isHub() && !other.isHub();
            if (other.id().equals(self.id()) || bothSpokes) {
                continue;
            }
            boolean rotating = hasPublishedSpareKey(self) || hasPublishedSpareKey(other);
            for (InterfaceSlot slot : rotating ? List.of(InterfaceSlot.values()) : List.of(InterfaceSlot.MAIN)) {
                PeerPair pair = pair(self, other, slot);
                if (pair.generation() != 0) {
                    pairs.add(pair);
                }
            }
        }
        return pairs;
    }

    private static boolean hasPublishedSpareKey(Member member) {
        return member.usesSpare() || KeySelector.phase(member) == KeyRotationPhase.READY;
    }

    private List<PeerPair> missing() {
        Map<PeerPair, PresharedKey> current = cached;
        return needed.stream().filter(pair -> !current.containsKey(pair)).toList();
    }

    private void fetch() {
        try {
            List<PeerPair> missing = missing();
            Map<PeerPair, PresharedKey> fetched = new HashMap<>();
            try {
                for (int from = 0; from < missing.size(); from += ClusterLimits.MAX_PSKS_PER_REQUEST) {
                    fetched.putAll(fetch(missing.subList(
                            from, Math.min(missing.size(), from + ClusterLimits.MAX_PSKS_PER_REQUEST))));
                }
            } finally {
                if (!fetched.isEmpty()) {
                    update(fetched);
                    onNewKeys.run();
                }
            }
        } catch (ControlPlaneException e) {
            LOGGER.log(Level.DEBUG, "Cannot fetch PSKs; retrying: {0}", e.getMessage());
        } catch (RuntimeException | IOException e) {
            LOGGER.log(
                    Level.WARNING, "Failed to process the pre-shared keys fetched from a manager: {0}", e.getMessage());
        }
        if (missing().isEmpty()) {
            backoff.reset();
        } else if (!retryScheduled) {
            retryScheduled = true;
            long nanos = backoff.next().toNanos();

            ScheduledFuture<?> unused = executor.schedule(this::retry, nanos, TimeUnit.NANOSECONDS);
        }
    }

    private void retry() {
        retryScheduled = false;
        fetch();
    }

    private Map<PeerPair, PresharedKey> fetch(List<PeerPair> pairs) {
        PresharedKeyResponse response = client.call(
                "POST",
                "/v1/nodes/" + self + "/preshared-keys",
                new PresharedKeyRequest(pairs),
                PresharedKeyResponse.class,
                FETCH_TIMEOUT);
        Map<PeerPair, PresharedKey> fetched = new HashMap<>();
        for (PresharedKeyResponse.IssuedKey entry : response.keys()) {
            if (pairs.contains(entry.pair())) {
                fetched.put(entry.pair(), PresharedKey.of(entry.key().toArray()));
            }
        }
        return fetched;
    }

    /**
     * Adds newly fetched PSKs to the cache and evicts those that are no longer needed. The keys are persisted before
     * use.
     */
    private synchronized void update(Map<PeerPair, PresharedKey> fetched) throws IOException {
        Map<PeerPair, PresharedKey> next = new HashMap<>(cached);
        next.putAll(fetched);
        next.keySet().retainAll(needed);
        if (!next.equals(cached)) {
            store.savePresharedKeys(next);
            cached = Map.copyOf(next);
        }
    }
}
