package io.wgfabric.raft.net;

import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the addresses at which other Raft members may listen. They come from the application, whose host names are
 * resolved periodically, and from gossip by connected members. One thread resolves names; another reads the result and
 * dials.
 */
final class RaftMemberAddressResolver {
    private static final System.Logger LOG = System.getLogger(RaftMemberAddressResolver.class.getName());
    private static final int MAX_TARGETS = 256;

    private static final long INITIAL_BACKOFF_MILLIS = 200;
    private static final long MAX_BACKOFF_MILLIS = 1000;
    /**
     * The limit on consecutive connection failures for a gossiped address. At the limit, an address known only from
     * gossip is forgotten.
     */
    private static final int MAX_GOSSIP_FAILURES = 600;

    /** The state of the attempts to connect to one address. Confined to the event loop. */
    static final class DialTarget {
        final InetSocketAddress address;
        /** The member last seen at this address. */
        @Nullable String member;

        boolean dialing;
        /** Whether this address has responded to a connection attempt. Any result other than a timeout counts. */
        boolean responded;

        long nextDialAt;
        private long backoffMillis = INITIAL_BACKOFF_MILLIS;
        private int failures;

        DialTarget(InetSocketAddress address) {
            this.address = address;
        }

        void onDialFailed(long now) {
            onClosed(now);
            failures++;
            backoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        }

        void onClosed(long now) {
            dialing = false;
            nextDialAt = now + backoffMillis;
        }

        void onConnected(String memberId) {
            member = memberId;
            dialing = false;
            responded = true;
            backoffMillis = INITIAL_BACKOFF_MILLIS;
            failures = 0;
        }
    }

    private final Supplier<List<InetSocketAddress>> members;
    /** The most recently resolved addresses of each hostname. They are kept when a later DNS lookup fails. */
    private final Map<InetSocketAddress, List<InetSocketAddress>> resolved = new ConcurrentHashMap<>();

    /** Names that failed to resolve and have already been logged as a warning. */
    private final Set<InetSocketAddress> unresolvable = new HashSet<>();

    private volatile List<InetSocketAddress> configured = List.of();
    private volatile boolean allResolved;
    private final Map<String, InetSocketAddress> gossiped = new LinkedHashMap<>();
    private List<InetSocketAddress> addresses = List.of();
    private List<DialTarget> targets = List.of();

    RaftMemberAddressResolver(Supplier<List<InetSocketAddress>> members) {
        this.members = members;
    }

    /** Fetches and resolves the member addresses. May block on DNS, so each result is published immediately. */
    void refresh() {
        try {
            List<InetSocketAddress> current = List.copyOf(members.get());
            resolved.keySet().retainAll(current);
            unresolvable.retainAll(current);
            for (InetSocketAddress address : current) {
                if (!address.isUnresolved()) {
                    resolved.put(address, List.of(address));
                }
            }
            publish(current);
            for (InetSocketAddress address : current) {
                if (address.isUnresolved()) {
                    resolve(address);
                    publish(current);
                }
            }
            allResolved = resolved.keySet().containsAll(current);
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "Failed to get the addresses of the Raft members", e);
        }
    }

    private void resolve(InetSocketAddress name) {
        try {
            List<InetSocketAddress> found = Arrays.stream(InetAddress.getAllByName(name.getHostString()))
                    .map(host -> new InetSocketAddress(host, name.getPort()))
                    .toList();
            resolved.put(name, found);
            unresolvable.remove(name);
        } catch (UnknownHostException e) {
            Level level = unresolvable.add(name) ? Level.WARNING : Level.DEBUG;
            LOG.log(level, "Cannot resolve manager address {0}; retrying", name.getHostString());
        }
    }

    private void publish(List<InetSocketAddress> current) {
        configured = current.stream()
                .flatMap(address -> resolved.getOrDefault(address, List.of()).stream())
                .distinct()
                .toList();
    }

    /**
     * Returns whether the predicate accepts the address of every Raft member. False until all members' host names are
     * resolved. The order of the checks matters: the target list is empty before the first refresh, so a bootstrapping
     * member would wrongly conclude that it has contacted every member.
     */
    boolean allMatch(Predicate<DialTarget> predicate) {
        return allResolved && targets().stream().allMatch(predicate);
    }

    /** Records a member's address as reported by another connected member. */
    void addGossiped(String member, InetSocketAddress address) {
        if (gossiped.size() < MAX_TARGETS || gossiped.containsKey(member)) {
            gossiped.put(member, address);
        }
        for (DialTarget target : targets) {
            if (target.address.equals(address) && !member.equals(target.member)) {
                target.member = null; // the address now belongs to another member
            }
        }
    }

    List<DialTarget> targets() {
        List<InetSocketAddress> current = new ArrayList<>(configured);
        current.addAll(gossiped.values());
        if (!current.equals(addresses)) {
            Map<InetSocketAddress, DialTarget> previous = new HashMap<>();
            targets.forEach(target -> previous.put(target.address, target));
            targets = current.stream()
                    .distinct()
                    .limit(MAX_TARGETS)
                    .map(address -> previous.getOrDefault(address, new DialTarget(address)))
                    .toList();
            addresses = current;
        }
        for (DialTarget target : targets) {
            if (target.failures > MAX_GOSSIP_FAILURES && !configured.contains(target.address)) {
                gossiped.values().remove(target.address);
            }
        }
        return targets;
    }
}
