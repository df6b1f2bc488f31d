package io.wgfabric.core.manager;

import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapSigner;
import io.wgfabric.core.netmap.NetmapViews;
import io.wgfabric.core.netmap.PublishedNetmap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Signs each change of the configuration once, however many nodes ask for it; in a hub topology once for the hubs, and
 * once for each spoke that it concerns. Thread-safe.
 */
public final class NetmapPublisher {

    /** @param looked the newest state at which it was known to be what nodes see */
    private record Newest(PublishedNetmap published, StateVersion looked) {}

    private final Supplier<NetmapSigner> signers;
    private final Publication whole = new Publication(Netmap::of);
    private final Map<NodeId, Publication> spokes = new ConcurrentHashMap<>();
    private volatile @Nullable NetmapViews views;

    /** @param signers gives the signer of now */
    public NetmapPublisher(Supplier<NetmapSigner> signers) {
        this.signers = signers;
    }

    /**
     * Returns what nodes that are no spokes see, at this view or at a later one; of an earlier revision, if nothing of
     * it has changed since. It is the same object as before while there is no news. Empty before the cluster was
     * bootstrapped.
     */
    public Optional<PublishedNetmap> at(FabricView view) {
        return at(view, StateVersion.NONE);
    }

    /**
     * Returns what nodes that are no spokes see, of no earlier revision than a node has seen unless the view is earlier
     * too: another manager looks at other moments, and may have told the node of a change that was taken back.
     */
    public Optional<PublishedNetmap> at(FabricView view, StateVersion seen) {
        return view.cluster().map(cluster -> whole.at(view, seen));
    }

    /** Returns what one node sees, of no earlier revision than it has seen unless the view is earlier too. */
    public Optional<PublishedNetmap> at(FabricView view, NodeId node, StateVersion seen) {
        return view.cluster().map(cluster -> publication(view, node).at(view, seen));
    }

    /**
     * Returns what a node sees, at the state {@code since} at which it joined or was looked at, or at any later one: so
     * those who join together need all nodes to be looked at only once.
     */
    public Optional<PublishedNetmap> since(StateVersion since, FabricView view, NodeId node) {
        return view.cluster().map(cluster -> publication(view, node).since(since, view, StateVersion.NONE));
    }

    /** Returns one full configuration of what a node sees, in compact form. */
    public Optional<String> signed(FabricView view, NodeId node) {
        return view.cluster().map(cluster -> publication(view, node).signed(view));
    }

    /** Returns one full configuration of what nodes that are no spokes see, in compact form. */
    public Optional<String> signed(FabricView view) {
        return view.cluster().map(cluster -> whole.signed(view));
    }

    private Publication publication(FabricView view, NodeId node) {
        return NetmapViews.isSpoke(view, node)
                ? spokes.computeIfAbsent(
                        node, id -> new Publication(at -> Optional.of(views(at).of(id))))
                : whole;
    }

    /** Forgets what was published for nodes that are no spokes any more. */
    public void retain(FabricView view) {
        spokes.keySet().removeIf(node -> !NetmapViews.isSpoke(view, node));
    }

    /** Returns the views of a state; they are kept from one spoke to the next. */
    private NetmapViews views(FabricView view) {
        NetmapViews known = views;
        if (known == null || !known.edition().equals(view.stateVersion())) {
            known = NetmapViews.of(view);
            views = known;
        }
        return known;
    }

    /** The signed configuration that one kind of node sees. */
    private final class Publication {
        private final Function<FabricView, Optional<Netmap>> netmaps;
        private volatile @Nullable Newest newest;

        Publication(Function<FabricView, Optional<Netmap>> netmaps) {
            this.netmaps = netmaps;
        }

        PublishedNetmap at(FabricView view, StateVersion seen) {
            return since(view.stateVersion(), view, seen);
        }

        PublishedNetmap since(StateVersion since, FabricView view, StateVersion seen) {
            Newest known = newest;
            if (known == null || !serves(known, since, view, seen)) {
                known = publish(since, view, seen);
            }
            return known.published();
        }

        private boolean serves(Newest known, StateVersion since, FabricView view, StateVersion seen) {
            boolean early = known.published().edition().isBefore(seen)
                    && !view.stateVersion().isBefore(seen);
            return known.published().signer() == signers.get()
                    && !known.looked().isBefore(since)
                    && !early;
        }

        private synchronized Newest publish(StateVersion since, FabricView view, StateVersion seen) {
            Newest known = newest;
            NetmapSigner signer = signers.get();
            if (known == null) {
                known = new Newest(
                        PublishedNetmap.begin(netmaps.apply(view).orElseThrow(), signer), view.stateVersion());
            } else if (!serves(known, since, view, seen) && !view.stateVersion().isBefore(known.looked())) {
                PublishedNetmap before = known.published();
                Netmap fresh = netmaps.apply(view).orElseThrow();
                boolean news = signer != before.signer() || !fresh.saysTheSameAs(before.netmap());
                boolean early =
                        before.edition().isBefore(seen) && !fresh.edition().isBefore(seen);
                known = new Newest(news || early ? before.next(fresh, signer) : before, view.stateVersion());
            }
            newest = known;
            return known;
        }

        String signed(FabricView view) {
            return whole(at(view, StateVersion.NONE)).signed().base();
        }

        private synchronized PublishedNetmap whole(PublishedNetmap published) {
            PublishedNetmap all = published.whole();
            Newest known = newest;
            if (known != null && known.published() == published) {
                newest = new Newest(all, known.looked());
            }
            return all;
        }
    }
}
