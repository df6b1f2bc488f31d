package io.wgfabric.agent.internal.reconcile;

import io.wgfabric.agent.internal.paths.PathCoordinator;
import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.agent.internal.wireguard.InterfaceCounters;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.netmap.SubnetRouteFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Selects which peers the next reconcile pass covers: all of them, or only those that changed. The cost of a pass is
 * therefore proportional to the change. An incremental pass covers peers whose netmap entry changed or whose path needs
 * attention. A full pass runs after a change that other peers depend on, or when the system reports an external change.
 *
 * <p>A resync runs every {@link ReconcileScheduler#RESYNC_INTERVAL} regardless. An idle node only reads its counters,
 * and runs a full pass if they have changed, or after half an hour. A node with connections runs one at an interval that
 * grows with the cluster, because so does its cost.
 *
 * <p>Confined to the reconcile thread, except for {@link #requestFullPass}. Times are monotonic nanoseconds.
 */
final class ChangedPeerTracker {
    private static final Duration MAX_FULL_PASS_INTERVAL = Duration.ofMinutes(30);

    /** Bounds the age of the statistics and tunnel reports, which only a full pass updates. */
    private static final Duration MAX_ACTIVE_FULL_PASS_INTERVAL = Duration.ofSeconds(40);

    private static final Duration FULL_PASS_INTERVAL_PER_MEMBER = Duration.ofMillis(400);

    private final AtomicBoolean fullPassRequested = new AtomicBoolean();
    private final Supplier<Optional<ActivityCounters>> counterSource;

    /** The netmap that is fully applied to the WireGuard interfaces, or null while changes are pending. */
    private @Nullable Netmap converged;

    private Optional<ActivityCounters> baseline = Optional.empty();

    private long lastFullPassNanos;
    private long lastResyncNanos;

    /** What the connections need of a resync. */
    enum Activity {
        /** Nothing; see {@link PathCoordinator#isIdle}. */
        IDLE,
        /** A read of their entries. */
        ACTIVE,
        /** A full pass, which retries a failed step or reports a change to the managers. */
        OUT_OF_DATE
    }

    /** A sample of the counters that reveal whether this node is idle. They cover packets and the host's resolver. */
    record ActivityCounters(InterfaceCounters packets, long resolverVersion) {}

    ChangedPeerTracker(Supplier<Optional<ActivityCounters>> counterSource) {
        this.counterSource = counterSource;
    }

    /**
     * The peers covered by an incremental reconcile pass.
     *
     * @param evaluated the nodes whose paths are evaluated: those that have changed or are unsettled
     * @param reconciled those among them that forward nothing, whose entries are reconciled
     * @param removed the members that were replaced or removed since the last pass
     * @param affectsHost whether the packet filter or the DNS names may have changed
     * @param idle whether the netmap is unchanged and no path needs attention
     */
    record PeerSubset(Netmap evaluated, Netmap reconciled, List<Member> removed, boolean affectsHost, boolean idle) {
        Set<PublicKey> keys(Netmap netmap) {
            Set<PublicKey> keys = new HashSet<>();
            netmap.members().forEach(member -> keys.add(member.keys().main()));
            removed.forEach(member -> keys.add(member.keys().main()));
            return keys;
        }
    }

    void requestFullPass() {
        fullPassRequested.set(true);
    }

    /**
     * Selects the peers for the next reconcile pass. Null means all peers. The next pass is a full one unless {@link
     * #markConverged} is called first.
     *
     * @param unsettled the peers whose paths need attention
     */
    @Nullable PeerSubset next(Netmap current, Member self, Set<NodeId> unsettled, Activity activity, long now) {
        Netmap before = converged;
        converged = null;
        boolean resync = untilResync(now).isZero();
        boolean fullPass = fullPassRequested.getAndSet(false)
                || (resync && needsFullResync(activity, current.members().size(), now));
        PeerSubset subset = fullPass || before == null ? null : subset(before, current, self, new HashSet<>(unsettled));
        if (subset == null) {
            lastFullPassNanos = now;
            baseline = counterSource.get();
        }
        lastResyncNanos = resync || subset == null ? now : lastResyncNanos;
        return subset;
    }

    private boolean needsFullResync(Activity activity, int members, long now) {
        if (activity == Activity.IDLE) {
            return !isIdle(now);
        }
        if (activity == Activity.OUT_OF_DATE || mayHostHaveChanged()) {
            return true;
        }
        long age = now - lastFullPassNanos;
        return age >= MAX_ACTIVE_FULL_PASS_INTERVAL.toNanos()
                || age >= members * FULL_PASS_INTERVAL_PER_MEMBER.toNanos();
    }

    /** Returns whether the host may have changed in a way that no monitor reports. */
    private boolean mayHostHaveChanged() {
        return baseline.isEmpty()
                || !baseline.map(ActivityCounters::resolverVersion)
                        .equals(counterSource.get().map(ActivityCounters::resolverVersion));
    }

    private boolean isIdle(long now) {
        return now - lastFullPassNanos < MAX_FULL_PASS_INTERVAL.toNanos()
                && baseline.isPresent()
                && baseline.equals(counterSource.get());
    }

    void markConverged(Netmap current) {
        converged = current;
    }

    /** Returns the time until the next periodic reconcile pass. */
    Duration untilResync(long now) {
        return Duration.ofNanos(Math.max(0, ReconcileScheduler.RESYNC_INTERVAL.toNanos() - (now - lastResyncNanos)));
    }

    /**
     * Returns the peers whose WireGuard configuration may need an update. Null means all peers.
     *
     * @param selected the nodes whose paths need attention; changed nodes are added to this set
     */
    @SuppressWarnings("ReferenceEquality")
    private static @Nullable PeerSubset subset(Netmap before, Netmap current, Member self, Set<NodeId> selected) {
        if (self.isGateway()) {
            return null;
        }
        if (before == current && selected.isEmpty()) {
            Netmap empty = current.header();
            return new PeerSubset(empty, empty, List.of(), false, true);
        }
        if (!before.headerWithoutRules().equals(current.headerWithoutRules())) {
            return null;
        }
        List<Member> removed = new ArrayList<>();
        List<Member> changed = new ArrayList<>();
        diff(before.members(), current.members(), removed, changed);
        if (Stream.concat(removed.stream(), changed.stream()).anyMatch(member -> affectsOthers(member, self))) {
            return null;
        }
        changed.forEach(member -> selected.add(member.id()));
        Netmap evaluated = current.filterMembers(member -> selected.contains(member.id()));
        boolean onlyKeysChanged = removed.size() == changed.size()
                && IntStream.range(0, changed.size())
                        .allMatch(i -> changed.get(i).equalsIgnoringKeys(removed.get(i)));
        boolean policyChanged = !Objects.equals(before.rules(), current.rules());
        // On a leaf peer, only the packet filter and the subnet routes depend on the policy.
        if (!self.isLeafPeer() && (policyChanged || (current.rules() != null && !onlyKeysChanged))) {
            return null;
        }
        if (policyChanged
                && !SubnetRouteFilter.unusableRoutes(before, self)
                        .equals(SubnetRouteFilter.unusableRoutes(current, self))) {
            return null;
        }
        return new PeerSubset(
                evaluated,
                evaluated.filterMembers(member -> !member.id().equals(self.id()) && !current.routesThrough(member)),
                removed,
                policyChanged || !onlyKeysChanged,
                false);
    }

    private static boolean affectsOthers(Member member, Member self) {
        return member.id().equals(self.id()) || !member.isLeafPeer();
    }

    /** Diffs two member lists that are sorted by ID. Members that a delta did not touch are the same instances. */
    private static void diff(List<Member> before, List<Member> after, List<Member> removed, List<Member> changed) {
        int index = 0;
        for (Member member : after) {
            while (index < before.size() && before.get(index).id().compareTo(member.id()) < 0) {
                removed.add(before.get(index++));
            }
            if (index < before.size() && member.equals(before.get(index))) {
                index++;
            } else {
                changed.add(member);
            }
        }
        removed.addAll(before.subList(index, before.size()));
    }
}
