package io.wgfabric.agent.internal.wireguard;

import static io.wgfabric.agent.internal.wireguard.ObservedWireGuardState.MAIN;
import static io.wgfabric.agent.internal.wireguard.ObservedWireGuardState.SPARE;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Computes the changes that bring the WireGuard interfaces from their actual to their desired state. It is a pure
 * function and never touches what already matches.
 *
 * <p>The order makes each step safe on its own: interfaces, initial keys, new peers, routes, key rotations on drained
 * interfaces, and finally removals. After a partially applied plan, the next plan reaches the same end state. Removals
 * that revoke access cannot wait that long, so the caller makes them beforehand.
 *
 * <p>A key is not replaced, and the spare interface is not deleted, while a migrating peer has its only live session
 * there; {@link ReconcilePlan#isConverged} is false until it has migrated. A peer that stays on the interface does not
 * delay the change.
 */
public final class Reconciler {

    private Reconciler() {}

    /**
     * Returns the plan that turns {@code actual} into {@code desired}.
     *
     * @param now the current time on the wall clock that produced the handshake times in {@code actual}
     */
    public static ReconcilePlan reconcile(DesiredWireGuardState desired, ObservedWireGuardState actual, Instant now) {
        PeerMigrationPlanner assignment = PeerMigrationPlanner.decide(desired, actual, now);
        List<InterfaceDiff> diffs = new ArrayList<>();
        diffs.add(new InterfaceDiff(MAIN, desired, desired.main(), actual.main(), assignment, now));
        InterfaceKeyAndPort spare = desired.spare();
        if (spare != null) {
            diffs.add(new InterfaceDiff(SPARE, desired, spare, actual.spare(), assignment, now));
        }
        List<WireGuardChange> changes = new ArrayList<>();

        diffs.forEach(diff -> diff.setUpLink(changes));
        diffs.forEach(diff -> diff.setInitialKey(changes));
        diffs.forEach(diff -> diff.addPeers(changes));
        putRoutes(desired, actual, assignment, changes);
        diffs.forEach(diff -> diff.rotateKey(changes));
        diffs.forEach(diff -> diff.removeStalePeers(changes));
        removeRoutes(desired, actual.main(), changes);
        diffs.forEach(diff -> diff.removeAddresses(changes));
        if (spare == null && actual.spare().exists()) {
            retireSpare(desired, actual.spare(), assignment, now, changes);
        }
        return new ReconcilePlan(changes, assignment.pendingPeers());
    }

    /**
     * Deletes the temporary WireGuard interface of a key rotation. It first waits until that interface has no live
     * session. Waiting for the last local migration is not enough, because the remote agent may have stopped before
     * moving its own route. Only the remote end's packets keep such a session alive. A node that has left the cluster
     * is removed immediately.
     */
    private static void retireSpare(
            DesiredWireGuardState desired,
            ObservedInterfaceState spare,
            PeerMigrationPlanner assignment,
            Instant now,
            List<WireGuardChange> changes) {
        Set<Prefix> memberPrefixes = new TreeSet<>();
        desired.peers().forEach(peer -> memberPrefixes.addAll(peer.allowedIps()));
        boolean inUse = assignment.isStillInUse(SPARE);
        for (Map.Entry<PublicKey, ObservedPeerState> peer : spare.peers().entrySet()) {
            if (Collections.disjoint(peer.getValue().allowedIps(), memberPrefixes)) {
                changes.add(new WireGuardChange.RemovePeer(SPARE, peer.getKey()));
                continue;
            }
            inUse |= peer.getValue().isLive(now);
            boolean idle = Collections.disjoint(peer.getValue().allowedIps(), assignment.sparePrefixes());
            if (idle && peer.getValue().keepaliveSeconds() > 0) {
                changes.add(new WireGuardChange.SetKeepalive(SPARE, peer.getKey(), 0));
            }
        }
        if (!inUse) {
            changes.add(new WireGuardChange.DeleteInterface(SPARE));
        }
    }

    /**
     * Appends the required route changes to {@code changes}. They cover the overlay address pools and the peers
     * affected by a key rotation. A more specific route moves a peer to the spare interface, and removing it moves the
     * peer back.
     */
    private static void putRoutes(
            DesiredWireGuardState desired,
            ObservedWireGuardState actual,
            PeerMigrationPlanner assignment,
            List<WireGuardChange> changes) {
        Map<Prefix, IpRoute> desiredRoutes = mainRoutes(desired);
        desiredRoutes.forEach((prefix, route) -> {
            if (!Objects.equals(route, actual.main().routes().get(prefix))) {
                changes.add(new WireGuardChange.PutRoute(MAIN, prefix, route.source(), route.mtu()));
            }
        });
        Map<Prefix, IpRoute> spareRoutes = actual.spare().routes();
        for (Prefix prefix : assignment.sparePrefixes()) {
            Address source = desired.sourceFor(prefix);
            IpRoute onMain = desiredRoutes.get(prefix);
            int mtu = onMain == null ? 0 : onMain.mtu();
            // A spare interface that is being retired only has routes removed.
            if (desired.spare() != null && !Objects.equals(new IpRoute(prefix, source, mtu), spareRoutes.get(prefix))) {
                changes.add(new WireGuardChange.PutRoute(SPARE, prefix, source, mtu));
            }
        }
        for (Prefix prefix : spareRoutes.keySet()) {
            if (!assignment.sparePrefixes().contains(prefix)) {
                changes.add(new WireGuardChange.RemoveRoute(SPARE, prefix));
            }
        }
    }

    private static void removeRoutes(
            DesiredWireGuardState desired, ObservedInterfaceState main, List<WireGuardChange> changes) {
        Map<Prefix, IpRoute> desiredRoutes = mainRoutes(desired);
        for (Prefix prefix : main.routes().keySet()) {
            if (!desiredRoutes.containsKey(prefix)) {
                changes.add(new WireGuardChange.RemoveRoute(MAIN, prefix));
            }
        }
    }

    /** Returns the routes to the pools, and to each peer whose path has a lower MTU than the interface. */
    private static Map<Prefix, IpRoute> mainRoutes(DesiredWireGuardState desired) {
        Map<Prefix, IpRoute> routes = new TreeMap<>();
        desired.pools().forEach(pool -> routes.put(pool, new IpRoute(pool, desired.sourceFor(pool), 0)));
        for (DesiredPeer peer : desired.peers()) {
            if (peer.mtu() > 0 && peer.mtu() < desired.mtu()) {
                peer.allowedIps()
                        .forEach(prefix -> routes.put(
                                prefix,
                                new IpRoute(
                                        prefix,
                                        desired.sourceFor(prefix),
                                        prefix.isV4() ? peer.mtu() : peer.ipv6Mtu())));
            }
        }
        routes.values().removeIf(route -> route.source() == null);
        return routes;
    }
}
