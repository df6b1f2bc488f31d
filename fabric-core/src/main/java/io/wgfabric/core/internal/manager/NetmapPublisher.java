package io.wgfabric.core.internal.manager;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.netmap.HubAndSpokeNetmapFactory;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.NetmapSigner;
import io.wgfabric.protocol.internal.netmap.PublishedNetmap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Signs and caches netmaps. Each change is signed once, regardless of how many nodes request it. In a hub-and-spoke
 * topology, a change is signed once for the hubs and once per affected spoke. Thread-safe.
 */
public final class NetmapPublisher {

    /** A cached signed netmap. {@code checkedAt} is the last state version it was checked against. */
    private record CachedNetmap(PublishedNetmap published, StateVersion checkedAt) {}

    private final Supplier<NetmapSigner> signers;
    private final NetmapCache shared = new NetmapCache(Netmap::of);
    private final Map<NodeId, NetmapCache> spokes = new ConcurrentHashMap<>();
    private volatile @Nullable HubAndSpokeNetmapFactory spokeNetmaps;

    public NetmapPublisher(Supplier<NetmapSigner> signers) {
        this.signers = signers;
    }

    /** Returns a publisher that serves netmaps only while the replica is consistent with the other replicas. */
    public static NetmapPublisher of(FabricStateReplica replica, ClusterKeyring keyring) {
        return new NetmapPublisher(() -> {
            replica.requireConsistent();
            return keyring.signer();
        });
    }

    /**
     * Returns the signed netmap that all mesh nodes receive. Empty before bootstrap. Spokes get their own netmap
     * instead. The result reflects the given view or a later one. While the content is unchanged, the same instance is
     * returned, with its earlier revision.
     */
    public Optional<PublishedNetmap> at(FabricStateView view) {
        return at(view, StateVersion.NONE);
    }

    /**
     * Returns the signed netmap that all full-mesh nodes receive. Spokes get their own. The result is no older than
     * {@code nodeVersion}, which the node already has, unless the view itself is older. Managers sample the state at
     * different times, so another manager may have sent the node a change that was later reverted.
     */
    public Optional<PublishedNetmap> at(FabricStateView view, StateVersion nodeVersion) {
        return view.cluster().map(cluster -> shared.at(view, nodeVersion));
    }

    /**
     * Returns a node's signed netmap. The result is no older than {@code nodeVersion}, the version that the node
     * already has, unless the view itself is older.
     */
    public Optional<PublishedNetmap> at(FabricStateView view, NodeId node, StateVersion nodeVersion) {
        return view.cluster().map(cluster -> cacheFor(view, node).at(view, nodeVersion));
    }

    /** Returns a node's netmap at {@code minVersion} or later. Concurrent joins can thus share a cached netmap. */
    public Optional<PublishedNetmap> atLeast(StateVersion minVersion, FabricStateView view, NodeId node) {
        return view.cluster().map(cluster -> cacheFor(view, node).atLeast(minVersion, view, StateVersion.NONE));
    }

    /** Returns a node's full netmap as a compact JWS. */
    public Optional<String> signed(FabricStateView view, NodeId node) {
        return view.cluster().map(cluster -> cacheFor(view, node).signed(view));
    }

    /** Returns the full netmap as a compact JWS. All nodes except spokes receive this netmap. */
    public Optional<String> signed(FabricStateView view) {
        return view.cluster().map(cluster -> shared.signed(view));
    }

    private NetmapCache cacheFor(FabricStateView view, NodeId node) {
        if (!HubAndSpokeNetmapFactory.isSpoke(view, node)) {
            return shared;
        }
        return spokes.computeIfAbsent(
                node,
                id -> new NetmapCache(state -> Optional.of(spokeNetmaps(state).of(id))));
    }

    /** Evicts the cached netmaps of nodes that are no longer spokes. Only spokes need their own netmap. */
    public void retain(FabricStateView view) {
        spokes.keySet().removeIf(node -> !HubAndSpokeNetmapFactory.isSpoke(view, node));
    }

    private HubAndSpokeNetmapFactory spokeNetmaps(FabricStateView view) {
        HubAndSpokeNetmapFactory cached = spokeNetmaps;
        if (cached == null || !cached.stateVersion().equals(view.stateVersion())) {
            cached = HubAndSpokeNetmapFactory.of(view);
            spokeNetmaps = cached;
        }
        return cached;
    }

    /** Caches one signed netmap. Each spoke has its own netmap, and all other nodes share one. */
    private final class NetmapCache {
        private final Function<FabricStateView, Optional<Netmap>> netmaps;
        private volatile @Nullable CachedNetmap latest;

        NetmapCache(Function<FabricStateView, Optional<Netmap>> netmaps) {
            this.netmaps = netmaps;
        }

        PublishedNetmap at(FabricStateView view, StateVersion nodeVersion) {
            return atLeast(view.stateVersion(), view, nodeVersion);
        }

        PublishedNetmap atLeast(StateVersion minVersion, FabricStateView view, StateVersion nodeVersion) {
            CachedNetmap cached = latest;
            if (cached == null || !isUsable(cached, minVersion, view, nodeVersion)) {
                cached = publish(minVersion, view, nodeVersion);
            }
            return cached.published();
        }

        private boolean isUsable(
                CachedNetmap cached, StateVersion minVersion, FabricStateView view, StateVersion nodeVersion) {
            boolean behindNode = cached.published().stateVersion().isBefore(nodeVersion)
                    && !view.stateVersion().isBefore(nodeVersion);
            return cached.published().signer() == signers.get()
                    && !cached.checkedAt().isBefore(minVersion)
                    && !behindNode;
        }

        private synchronized CachedNetmap publish(
                StateVersion minVersion, FabricStateView view, StateVersion nodeVersion) {
            CachedNetmap cached = latest;
            NetmapSigner signer = signers.get();
            if (cached == null) {
                cached = new CachedNetmap(
                        PublishedNetmap.of(netmaps.apply(view).orElseThrow(), signer), view.stateVersion());
            } else if (!isUsable(cached, minVersion, view, nodeVersion)
                    && !view.stateVersion().isBefore(cached.checkedAt())) {
                PublishedNetmap previous = cached.published();
                Netmap current = netmaps.apply(view).orElseThrow();
                boolean changed = signer != previous.signer() || !current.contentEquals(previous.netmap());
                boolean behindNode = previous.stateVersion().isBefore(nodeVersion)
                        && !current.stateVersion().isBefore(nodeVersion);
                cached = new CachedNetmap(
                        changed || behindNode ? previous.next(current, signer) : previous, view.stateVersion());
            }
            latest = cached;
            return cached;
        }

        String signed(FabricStateView view) {
            return compact(at(view, StateVersion.NONE)).signed().base();
        }

        private synchronized PublishedNetmap compact(PublishedNetmap published) {
            PublishedNetmap compacted = published.rebase();
            CachedNetmap cached = latest;
            if (cached != null && cached.published() == published) {
                latest = new CachedNetmap(compacted, cached.checkedAt());
            }
            return compacted;
        }
    }
}
