package io.wgfabric.peer.internal.node;

import io.wgfabric.agent.internal.backend.UapiCodec;
import io.wgfabric.agent.internal.backend.WireGuardState;
import io.wgfabric.agent.internal.system.PortReservations;
import io.wgfabric.agent.internal.wireguard.InterfaceCounters;
import io.wgfabric.agent.internal.wireguard.IpRoute;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.agent.internal.wireguard.WireGuardChange.PeerChange;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.peer.internal.netstack.Netstack;
import io.wgfabric.peer.internal.netstack.NetstackConfig;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The WireGuard interfaces in the helper process. A read restarts a helper that has exited. Its interfaces are then
 * absent, and the agent recreates them as after a reboot. Thread-safe.
 */
final class NetstackBackend implements WireGuardBackend {
    static final String DESCRIPTION = "netstack";

    /** Keeps a request well below the size limit of {@link UapiCodec}. */
    private static final int MAX_PEERS_PER_REQUEST = 64;

    private final Netstack netstack;
    private final PortReservations ports;
    private final Map<Integer, Link> links = new TreeMap<>();

    /** The state of an interface that a kernel would keep. */
    private static final class Link {
        final Set<Address> addresses = new TreeSet<>();
        final Map<Prefix, IpRoute> routes = new TreeMap<>();
        int mtu = Netmap.DEFAULT_MTU;
        int port;

        @Nullable PrivateKey key;

        /** Derives the public key only if the private key has changed. */
        PublicKey publicKey(byte[] secret) {
            if (key == null || !key.matches(secret)) {
                key = PrivateKey.of(secret);
            }
            return key.publicKey();
        }
    }

    NetstackBackend(Netstack netstack, PortReservations ports) {
        this.netstack = netstack;
        this.ports = ports;
    }

    @Override
    public synchronized ObservedWireGuardState read() {
        try {
            if (netstack.restartIfExited()) {
                tearDown();
            }
        } catch (IOException e) {
            throw new NetworkConfigException(String.valueOf(e.getMessage()), e);
        }
        return observe();
    }

    /** Reads the interfaces without restarting the helper, which only the agent may do. */
    synchronized ObservedWireGuardState observe() {
        return new ObservedWireGuardState(
                readInterface(ObservedWireGuardState.MAIN), readInterface(ObservedWireGuardState.SPARE));
    }

    private ObservedInterfaceState readInterface(int slot) {
        Link link = links.get(slot);
        if (link == null) {
            return ObservedInterfaceState.absent();
        }
        WireGuardState state =
                UapiCodec.parse(uapi(slot, "get=1\n\n".getBytes(StandardCharsets.US_ASCII)), link::publicKey);
        return new ObservedInterfaceState(
                true,
                true,
                link.mtu,
                state.publicKey(),
                state.listenPort(),
                link.addresses,
                state.peers(),
                link.routes);
    }

    @Override
    public Optional<InterfaceCounters> counters() {
        try {
            Netstack.Statistics statistics = netstack.statistics();
            return Optional.of(new InterfaceCounters(statistics.received(), statistics.sent(), 0));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public synchronized void apply(List<WireGuardChange> changes) {
        for (int index = 0; index < changes.size(); ) {
            WireGuardChange change = changes.get(index);
            List<PeerChange> peers = changes.subList(index, changes.size()).stream()
                    .takeWhile(next -> next instanceof PeerChange && next.slot() == change.slot())
                    .limit(MAX_PEERS_PER_REQUEST)
                    .map(PeerChange.class::cast)
                    .toList();
            switch (change) {
                case WireGuardChange.LinkChange link -> changeLink(link);
                case WireGuardChange.PutRoute route ->
                    link(route)
                            .routes
                            .put(route.destination(), new IpRoute(route.destination(), route.source(), route.mtu()));
                case WireGuardChange.RemoveRoute route -> link(route).routes.remove(route.destination());
                case PeerChange _ -> set(change, UapiCodec.encodePeerChanges(peers));
            }
            index += Math.max(1, peers.size());
        }
        sendLinks();
    }

    private Link link(WireGuardChange change) {
        Link link = links.get(change.slot());
        if (link == null) {
            throw new NetworkConfigException("the network helper was restarted while it was being configured");
        }
        return link;
    }

    /** Configures WireGuard after all earlier changes have taken effect. */
    private void set(WireGuardChange change, byte[] request) {
        sendLinks();
        var unused = uapi(change.slot(), request);
    }

    private byte[] uapi(int slot, byte[] request) {
        try {
            return netstack.uapi(slot, request);
        } catch (IOException e) {
            throw new NetworkConfigException("WireGuard request to the network helper failed: " + e.getMessage(), e);
        }
    }

    private void sendLinks() {
        List<NetstackConfig.Route> routes = new ArrayList<>();
        links.forEach((slot, link) -> link.routes.forEach(
                (prefix, route) -> routes.add(new NetstackConfig.Route(prefix, slot, route.mtu()))));
        // The longest prefix wins, and then the spare interface.
        routes.sort(Comparator.<NetstackConfig.Route>comparingInt(
                        route -> route.destination().length())
                .thenComparingInt(NetstackConfig.Route::slot)
                .reversed());
        Link main = links.get(ObservedWireGuardState.MAIN);
        netstack.update(config -> main == null
                ? config.withoutLinks()
                : config.withLinks(List.copyOf(links.keySet()), main.mtu, List.copyOf(main.addresses), routes));
    }

    @Override
    public synchronized void tearDown() {
        List.copyOf(links.keySet()).forEach(this::delete);
    }

    private void delete(int slot) {
        Link deleted = links.remove(slot);
        sendLinks();
        if (deleted != null) {
            ports.reclaim(deleted.port);
        }
    }

    @Override
    public void onChange(Runnable listener) {
        netstack.onExit(listener);
    }

    @Override
    public String description() {
        return DESCRIPTION;
    }

    private void changeLink(WireGuardChange.LinkChange change) {
        switch (change) {
            case WireGuardChange.CreateInterface _ -> links.put(change.slot(), new Link());
            case WireGuardChange.AddAddress add -> link(change).addresses.add(add.address());
            case WireGuardChange.RemoveAddress remove -> link(change).addresses.remove(remove.address());
            case WireGuardChange.SetMtu set -> link(change).mtu = set.mtu();
            case WireGuardChange.BringUp _ -> sendLinks();
            case WireGuardChange.SetListenPort set -> setListenPort(set);
            case WireGuardChange.SetPrivateKey set -> setPrivateKey(set);
            case WireGuardChange.DeleteInterface _ -> delete(change.slot());
        }
    }

    private void setListenPort(WireGuardChange.SetListenPort change) {
        if (change.slot() == ObservedWireGuardState.MAIN && link(change).port != 0) {
            // The node is moving to other ports.
            ports.releaseAll();
        }
        ports.release(change.port());
        set(change, UapiCodec.encodeListenPort(change.port()));
        link(change).port = change.port();
    }

    private void setPrivateKey(WireGuardChange.SetPrivateKey change) {
        set(change, UapiCodec.encodeReset(change.key(), List.of()));
        apply(change.peers().stream()
                .<WireGuardChange>map(peer -> new WireGuardChange.AddPeer(change.slot(), peer))
                .toList());
    }
}
