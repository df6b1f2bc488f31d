package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.routing.LinkMonitor;
import io.wgfabric.agent.internal.routing.LinkStateCache;
import io.wgfabric.agent.internal.routing.PolicyRoutingRules;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.InterfaceCounters;
import io.wgfabric.agent.internal.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.internal.wireguard.ObservedWireGuardState;
import io.wgfabric.agent.internal.wireguard.PeerConfig;
import io.wgfabric.agent.internal.wireguard.PortInUseException;
import io.wgfabric.agent.internal.wireguard.RouteConfig;
import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.agent.internal.wireguard.WireGuardBackend;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Base class of the kernel and userspace WireGuard backends. Manages interfaces and routes with {@code ip}. */
abstract sealed class AbstractWireGuardBackend implements WireGuardBackend
        permits KernelWireGuardBackend, UserspaceWireGuardBackend {
    /**
     * The maximum size of a WireGuard configuration request. A request of this size fits in one write to a pipe. If
     * this process were killed while writing a longer one, the reader might accept the truncated request.
     */
    static final int MAX_REQUEST_BYTES = 48 << 10;

    /** An upper bound on the encoded size of one peer change, excluding its allowed IPs. */
    private static final int CHANGE_BYTES = 320;

    private static final int PREFIX_BYTES = 64;

    /** The interval between checks of the policy routing rules while they fail or {@code ip monitor} is unavailable. */
    private static final long ROUTING_POLL_NANOS = Duration.ofSeconds(5).toNanos();

    private final List<String> names;
    private final Iproute2Client iproute;
    private final LinkMonitor monitor;
    private final LinkStateCache cache;
    private final PolicyRoutingRules rules;
    private final Set<PublicKey> ownKeys;

    /** The interfaces that belonged to this node when they were last read. */
    private final Set<String> ownInterfaces = new HashSet<>();

    private @Nullable AppliedRouting appliedRouting;

    /**
     * The most recently applied route configuration. {@code generation} is {@link LinkMonitor}'s change count just
     * before it was applied.
     */
    private record AppliedRouting(
            RouteConfig config,
            RoutingCheck check,
            long generation,
            long appliedNanos,
            List<RoutingCheck.Fault> faults,
            @Nullable NetworkConfigException failure) {
        boolean isCurrent(RouteConfig newConfig, RoutingCheck newCheck, long newGeneration, long now) {
            boolean polls = generation == LinkMonitor.UNAVAILABLE || failure != null || !faults.isEmpty();
            return config.equals(newConfig)
                    && check.equals(newCheck)
                    && generation == newGeneration
                    && now - appliedNanos < (polls ? ROUTING_POLL_NANOS : LinkStateCache.MAX_AGE_NANOS);
        }
    }

    /** @param ownKeys this node's past and present public keys; an interface with another key is not its own */
    AbstractWireGuardBackend(
            InterfaceNames names, ProcessRunner runner, Iproute2Client iproute, Set<PublicKey> ownKeys) {
        this.names = List.of(names.main(), names.spare());
        this.iproute = iproute;
        monitor = new LinkMonitor(runner, this.names);
        cache = new LinkStateCache(iproute, monitor, this.names);
        rules = new PolicyRoutingRules(runner, new HostResources(names.main()));
        this.ownKeys = new HashSet<>(ownKeys);
    }

    /**
     * Reads the WireGuard state of an existing interface. A non-null {@code peerFilter} selects the peers to include.
     */
    abstract WireGuardState readState(String name, @Nullable Set<PublicKey> peerFilter);

    /** Reads the key and listen port of an existing interface, without its peers. */
    final WireGuardState readState(String name) {
        return readState(name, Set.of());
    }

    /** Like {@link #readState(String, Set)}, but returns null if WireGuard has no such interface. */
    abstract @Nullable WireGuardState findState(String name, @Nullable Set<PublicKey> peerFilter);

    abstract void create(String name);

    /** Throws if the WireGuard implementation does not behave as the agent requires. */
    void requireConformance() {}

    /** Throws if something on this host prevents creating the interface. */
    void requireCreatable(String name) {}

    final void requireCreatable() {
        Set<String> existing = cache.getLast().keySet();
        names.stream().filter(name -> !existing.contains(name)).forEach(this::requireCreatable);
    }

    abstract void delete(String name);

    /** Cleans up after an interface that no longer exists. */
    abstract void cleanUp(String name);

    /** Waits until a WireGuard interface is ready after {@code ip link set up}. */
    abstract void awaitUp(String name);

    /** Binds the WireGuard listen port. Returns false if the port is in use. */
    abstract boolean bind(String name, int port);

    /** Sets the private key and replaces all peers. */
    abstract void reset(String name, WireGuardChange.SetPrivateKey change);

    /** Applies peer changes in as few transactions as possible. */
    abstract void changePeers(String name, List<WireGuardChange.PeerChange> changes);

    @Override
    public final ObservedWireGuardState read() {
        return read(cache.get(), null);
    }

    @Override
    public final ObservedWireGuardState read(Set<PublicKey> peers) {
        return read(cache.getUnlessChanged(), peers);
    }

    @Override
    public final ObservedWireGuardState readPeers() {
        return new ObservedWireGuardState(
                readPeers(names.get(ObservedWireGuardState.MAIN), null),
                readPeers(names.get(ObservedWireGuardState.SPARE), null));
    }

    private ObservedInterfaceState readPeers(String name, @Nullable Set<PublicKey> peerFilter) {
        WireGuardState state = findState(name, peerFilter);
        return state == null || !ownKeys.contains(state.publicKey())
                ? ObservedInterfaceState.absent()
                : new ObservedInterfaceState(
                        true, true, 0, state.publicKey(), state.listenPort(), Set.of(), state.peers(), Map.of());
    }

    @Override
    public final Optional<InterfaceCounters> counters() {
        return monitor.routingGeneration() == LinkMonitor.UNAVAILABLE
                ? Optional.empty()
                : InterfaceCounters.read(names.get(ObservedWireGuardState.MAIN));
    }

    /** Seeds the cache with freshly read interface state. Throws if an interface belongs to another program. */
    final void initialize(Map<String, Iproute2Client.LinkSnapshot> snapshots) {
        var unused = read(snapshots, Set.of());
        cache.seed(snapshots);
    }

    private ObservedWireGuardState read(
            Map<String, Iproute2Client.LinkSnapshot> snapshot, @Nullable Set<PublicKey> peerFilter) {
        String main = names.get(ObservedWireGuardState.MAIN);
        String spare = names.get(ObservedWireGuardState.SPARE);
        return new ObservedWireGuardState(
                read(main, snapshot.get(main), peerFilter), read(spare, snapshot.get(spare), peerFilter));
    }

    private ObservedInterfaceState read(
            String name, Iproute2Client.@Nullable LinkSnapshot snapshot, @Nullable Set<PublicKey> peerFilter) {
        if (snapshot == null) {
            ownInterfaces.remove(name);
            return ObservedInterfaceState.absent();
        }
        WireGuardState state;
        try {
            state = readState(name, peerFilter);
        } catch (NetworkConfigException e) {
            // The interface may have disappeared because its userspace process was killed.
            cache.invalidate();
            if (iproute.find(name) == null) {
                return ObservedInterfaceState.absent();
            }
            throw e;
        }
        ownInterfaces.remove(name);
        requireOwned(name, state);
        ownInterfaces.add(name);
        Iproute2Client.LinkState link = snapshot.link();
        return new ObservedInterfaceState(
                true,
                link.up(),
                link.mtu(),
                state.publicKey(),
                state.listenPort(),
                link.addresses(),
                state.peers(),
                snapshot.routes());
    }

    private void requireOwned(String name, WireGuardState state) {
        PublicKey key = state.publicKey();
        if (key != null && !ownKeys.contains(key)) {
            throw new NetworkConfigException("interface " + name + " does not belong to this node (its public key is "
                    + key + "): if it is unused, run 'ip link delete " + name
                    + "', or set up this node with another --interface");
        }
    }

    @Override
    public final void apply(List<WireGuardChange> changes) {
        try {
            applyChanges(changes);
        } finally {
            if (!changes.stream().allMatch(WireGuardChange.PeerChange.class::isInstance)) {
                cache.invalidate();
            }
        }
    }

    private void applyChanges(List<WireGuardChange> changes) {

        int index = 0;
        while (index < changes.size()) {
            WireGuardChange change = changes.get(index);
            String name = names.get(change.slot());
            List<WireGuardChange.LinkChange> settings = consecutiveLinkSettings(changes, index);
            if (settings.size() > 1 && applyTogether(name, settings)) {
                index += settings.size();
                continue;
            }
            switch (change) {
                case WireGuardChange.LinkChange link -> {
                    changeLink(name, link);
                    index++;
                }
                case WireGuardChange.PeerChange _ -> {
                    var batch = nextBatch(changes, index, WireGuardChange.PeerChange.class);
                    changePeers(name, batch);
                    index += batch.size();
                }
                case WireGuardChange.RouteChange _ -> {
                    var batch = nextBatch(changes, index, WireGuardChange.RouteChange.class);
                    iproute.changeRoutes(names, batch);
                    index += batch.size();
                }
            }
        }
    }

    /** Returns false if a setting has failed. Applying them one by one then identifies it. */
    private boolean applyTogether(String name, List<WireGuardChange.LinkChange> settings) {
        boolean bringsUp = settings.stream().anyMatch(WireGuardChange.BringUp.class::isInstance);
        if (bringsUp) {
            iproute.setLooseRpFilter(name);
        }
        boolean isApplied = iproute.applyBatch(name, settings);
        if (isApplied && bringsUp) {
            awaitUp(name);
        }
        return isApplied;
    }

    private static List<WireGuardChange.LinkChange> consecutiveLinkSettings(List<WireGuardChange> changes, int start) {
        int slot = changes.get(start).slot();
        return changes.subList(start, changes.size()).stream()
                .takeWhile(change -> change.slot() == slot
                        && (change instanceof WireGuardChange.AddAddress
                                || change instanceof WireGuardChange.SetMtu
                                || change instanceof WireGuardChange.BringUp))
                .map(WireGuardChange.LinkChange.class::cast)
                .toList();
    }

    /**
     * Returns consecutive changes of the given class, beginning at index {@code start}. The result is limited to what
     * one call to WireGuard or {@code ip} can apply.
     */
    static <T extends WireGuardChange> List<T> nextBatch(List<WireGuardChange> changes, int start, Class<T> type) {
        int slot = changes.get(start).slot();
        List<T> batch = new ArrayList<>();
        int bytes = 0;
        for (WireGuardChange change : changes.subList(start, changes.size())) {
            bytes += estimateBytes(change);
            boolean full = !batch.isEmpty() && bytes > MAX_REQUEST_BYTES;
            boolean otherSlot = change instanceof WireGuardChange.PeerChange && change.slot() != slot;
            if (full || otherSlot || !type.isInstance(change)) {
                break;
            }
            batch.add(type.cast(change));
        }
        return batch;
    }

    private static int estimateBytes(WireGuardChange change) {
        int prefixes = switch (change) {
            case WireGuardChange.AddPeer add -> add.peer().allowedIps().size();
            case WireGuardChange.AddAllowedIps add -> add.allowedIps().size();
            case WireGuardChange.ReplaceAllowedIps replace ->
                replace.allowedIps().size();
            default -> 1;
        };
        return CHANGE_BYTES + PREFIX_BYTES * prefixes;
    }

    @Override
    public final List<RoutingCheck.Fault> applyRouting(RouteConfig config, RoutingCheck check) {
        ownInterfaces.forEach(iproute::restoreLooseRpFilter);
        long generation = monitor.routingGeneration();
        AppliedRouting last = appliedRouting;
        long now = System.nanoTime();
        if (last == null || !last.isCurrent(config, check, generation, now)) {
            try {
                last = new AppliedRouting(config, check, generation, now, rules.apply(config, check), null);
            } catch (NetworkConfigException e) {
                last = new AppliedRouting(config, check, generation, now, List.of(), e);
            }
            appliedRouting = last;
        }
        NetworkConfigException failure = last.failure();
        if (failure != null) {
            throw failure;
        }
        return last.faults();
    }

    @Override
    public final void onChange(Runnable listener) {
        monitor.onChange(listener);
    }

    @Override
    public final void release() {
        cache.stop();
    }

    @Override
    public final void tearDown() {
        try {
            tearDown(names.get(ObservedWireGuardState.SPARE));
        } finally {
            tearDown(names.get(ObservedWireGuardState.MAIN));
        }
    }

    private void tearDown(String name) {
        cache.invalidate();
        if (existsAndIsOwned(name)) {
            delete(name);
            ownInterfaces.remove(name);
        } else {
            cleanUp(name);
        }
    }

    /**
     * An interface that can pass traffic has this node's key, so only the others depend on {@code ip}. Falls back to the
     * last read, because an interface that can no longer be configured must still be deleted.
     */
    private boolean existsAndIsOwned(String name) {
        try {
            return readPeers(name, Set.of()).exists()
                    || read(name, iproute.query(List.of(name)).get(name), Set.of())
                            .exists();
        } catch (RuntimeException e) {
            if (ownInterfaces.contains(name)) {
                return true;
            }
            throw e;
        }
    }

    private void changeLink(String name, WireGuardChange.LinkChange change) {
        switch (change) {
            case WireGuardChange.CreateInterface _ -> create(name);
            case WireGuardChange.AddAddress add -> iproute.addAddress(name, add.address());
            case WireGuardChange.RemoveAddress remove -> iproute.removeAddress(name, remove.address());
            case WireGuardChange.SetMtu set -> iproute.setMtu(name, set.mtu());
            case WireGuardChange.BringUp _ -> bringUp(name);
            case WireGuardChange.SetListenPort set -> setListenPort(set);
            case WireGuardChange.SetPrivateKey set -> setPrivateKey(set);
            case WireGuardChange.DeleteInterface _ -> delete(name);
        }
    }

    private void bringUp(String name) {
        iproute.setLooseRpFilter(name);
        ProcessRunner.Result result = iproute.bringUp(name);
        if (!result.isSuccess() && result.stderr().contains("Address already in use")) {
            throw new PortInUseException(name, readState(name).listenPort());
        }
        Iproute2Client.checkSuccess(result, "cannot bring up interface " + name);
        awaitUp(name);
    }

    /** Binds the listen port. If it is in use, deletes a new interface, or restores an existing one's port. */
    private void setListenPort(WireGuardChange.SetListenPort change) {
        String name = names.get(change.slot());
        WireGuardState before = readState(name);
        if (bind(name, change.port())) {
            return;
        }
        if (before.publicKey() == null) {
            delete(name);
        } else if (before.listenPort() != 0) {
            bind(name, before.listenPort());
        }
        throw new PortInUseException(name, change.port());
    }

    /** Sets the interface's private key. The same request carries the first batch of peers; the rest follow. */
    private void setPrivateKey(WireGuardChange.SetPrivateKey change) {
        ownKeys.add(change.key().publicKey());
        List<WireGuardChange> peers = new ArrayList<>();
        change.peers().forEach(peer -> peers.add(new WireGuardChange.AddPeer(change.slot(), peer)));
        int batchSize = peers.isEmpty()
                ? 0
                : nextBatch(peers, 0, WireGuardChange.PeerChange.class).size();
        List<PeerConfig> initialPeers = change.peers().subList(0, batchSize);
        var first = new WireGuardChange.SetPrivateKey(change.slot(), change.key(), change.listenPort(), initialPeers);
        reset(names.get(change.slot()), first);
        apply(peers.subList(batchSize, peers.size()));
    }
}
