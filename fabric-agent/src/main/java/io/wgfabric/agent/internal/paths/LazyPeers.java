package io.wgfabric.agent.internal.paths;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import io.wgfabric.protocol.internal.relay.StunMessage;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which peers have a WireGuard entry and a connection. In a small netmap, all do. In a large one, a plain peer
 * gets them only once a packet waits for it in the {@link io.wgfabric.agent.internal.firewall.FirstPacketQueue}, or an
 * authentic check arrives from it. It loses them after its session has expired.
 *
 * <p>Confined to the reconcile thread unless a method states otherwise.
 */
public final class LazyPeers {
    private static final String THRESHOLD_VARIABLE = "FABRIC_LAZY_PEERS_ABOVE";
    private static final int DEFAULT_THRESHOLD = 256;

    /** Keeps a requested peer until its connection shows that it is in use. */
    private static final Duration MIN_LIFETIME = Duration.ofMinutes(1);

    /** The kernel repeats a request that is dropped at this limit. */
    private static final int MAX_REQUESTED_ADDRESSES = 4_096;

    /** What is needed to verify a check. The keys are cached, so that forged checks cost no key agreement each. */
    private record Credentials(Netmap netmap, PrivateKey ownKey, Map<PublicKey, Optional<Bytes>> checkKeys) {}

    private final int threshold;
    private final Set<Address> requestedAddresses = ConcurrentHashMap.newKeySet();
    private final Set<NodeId> requestedNodes = ConcurrentHashMap.newKeySet();
    private final Map<NodeId, Instant> usedAt = new HashMap<>();

    /** The peers whose packets are queued again. They keep their entry for one more pass, so that no packet is lost. */
    private Set<NodeId> retiring = Set.of();

    private boolean isSupported = true;
    private List<Member> summarized = List.of();
    private List<Prefix> summary = List.of();

    /** Null while all peers are configured. */
    private volatile @Nullable Credentials credentials;

    /** @param threshold the most agents in a netmap for which all peers are configured */
    LazyPeers(int threshold) {
        this.threshold = threshold;
    }

    static int configuredThreshold() {
        String text = System.getenv().getOrDefault(THRESHOLD_VARIABLE, "");
        if (!text.matches("[0-9]{0,9}")) {
            throw new IllegalArgumentException(
                    THRESHOLD_VARIABLE + " must be a number of nodes, such as " + DEFAULT_THRESHOLD);
        }
        return text.isEmpty() ? DEFAULT_THRESHOLD : Integer.parseInt(text);
    }

    /** Returns whether an agent may leave out a peer. Others forward traffic, or have no agent that would send a check. */
    public static boolean isEligible(Member peer) {
        return peer.isLeafPeer() && !peer.endpoints().isFixed();
    }

    boolean isEnabled() {
        return credentials != null;
    }

    /** Configures all peers from the next {@link #refresh} on, because the host cannot queue packets. */
    void markUnsupported() {
        isSupported = false;
    }

    /** Ignores all requests until the next {@link #refresh}. */
    void suspend() {
        credentials = null;
    }

    /** Returns whether the netmap has crossed the threshold, so that a {@link #refresh} is due. */
    boolean needsRefresh(PathInput input) {
        return isEnabled() != shouldEnable(input);
    }

    private boolean shouldEnable(PathInput input) {
        // The lower limit keeps a cluster whose size varies around the threshold from switching back and forth.
        int limit = isEnabled() ? threshold / 2 : threshold;
        return isSupported
                && !input.netmap().isSpoke(input.self())
                && input.netmap().agents().size() > limit;
    }

    /**
     * Reconsiders all peers.
     *
     * @param isInUse whether a peer has a connection or a session
     */
    void refresh(PathInput input, Predicate<Member> isInUse) {
        credentials = shouldEnable(input)
                ? new Credentials(input.netmap(), input.keys().apply(InterfaceSlot.MAIN), new ConcurrentHashMap<>())
                : null;
        usedAt.values()
                .removeIf(time -> Duration.between(time, input.now()).abs().compareTo(MIN_LIFETIME) > 0);
        Set<NodeId> unused = new HashSet<>();
        for (Member peer : isEnabled() ? input.netmap().members() : List.<Member>of()) {
            if (isInUse.test(peer)) {
                usedAt.put(peer.id(), input.now());
            } else if (!usedAt.containsKey(peer.id())
                    && !retiring.contains(peer.id())
                    && input.entry(peer, InterfaceSlot.MAIN) != null) {
                unused.add(peer.id());
            }
        }
        retiring = unused;
    }

    /** Requests the peer that has an address. Thread-safe. */
    void request(Address address) {
        if (requestedAddresses.size() < MAX_REQUESTED_ADDRESSES) {
            requestedAddresses.add(address);
        }
    }

    /** Requests the sender of a check if that is authentic and starts a connection, and returns whether it does. A routine
     * check does not count, because nodes send one to every peer while the relays are down. Thread-safe. */
    boolean request(NodeId sender, StunMessage check) {
        Credentials current = credentials;
        boolean isRequest = current != null
                && current.netmap()
                        .member(sender)
                        .filter(LazyPeers::isEligible)
                        .flatMap(peer -> current.checkKeys()
                                .computeIfAbsent(
                                        peer.keys().main(), key -> ConnectivityCheck.deriveKey(current.ownKey(), key)))
                        .flatMap(key -> ConnectivityCheck.verify(check, key))
                        .filter(verified -> verified.initiation() != null
                                || verified.purpose() == ConnectivityCheck.Purpose.DISCOVERY)
                        .isPresent();
        if (isRequest) {
            requestedNodes.add(sender);
        }
        return isRequest;
    }

    /** Returns the peers that have been requested since the last call. They need an entry from now on. */
    Set<NodeId> takeRequested(Netmap netmap, Instant now) {
        Credentials current = credentials;
        if (current == null) {
            return Set.of();
        }
        credentials = new Credentials(netmap, current.ownKey(), current.checkKeys());
        Set<NodeId> peers = take(requestedNodes);
        Set<Address> addresses = take(requestedAddresses);
        for (Member member : addresses.isEmpty() ? List.<Member>of() : netmap.members()) {
            if (!Collections.disjoint(addresses, member.addresses())) {
                peers.add(member.id());
            }
        }
        peers.forEach(peer -> usedAt.put(peer, now));
        return peers;
    }

    private static <T> Set<T> take(Set<T> source) {
        Set<T> taken = new HashSet<>(source);
        taken.forEach(source::remove);
        return taken;
    }

    boolean needsEntry(Member peer) {
        return !isEnabled() || !isEligible(peer) || usedAt.containsKey(peer.id()) || retiring.contains(peer.id());
    }

    /** Returns the addresses whose packets need not wait, once the selected paths have been applied. */
    Set<Address> configuredAddresses(Netmap netmap) {
        return usedAt.keySet().stream()
                .flatMap(peer -> netmap.member(peer).stream())
                .flatMap(peer -> peer.addresses().stream())
                .collect(Collectors.toSet());
    }

    /** Returns the addresses of all eligible peers, as few prefixes as possible. */
    @SuppressWarnings("ReferenceEquality")
    List<Prefix> eligibleAddresses(Netmap netmap) {
        if (summarized != netmap.members()) {
            summarized = netmap.members();
            Deque<Prefix> prefixes = new ArrayDeque<>();
            summarized.stream()
                    .filter(LazyPeers::isEligible)
                    .flatMap(peer -> peer.addresses().stream())
                    .sorted()
                    .forEachOrdered(address -> append(prefixes, address.toPrefix()));
            summary = List.copyOf(prefixes);
        }
        return summary;
    }

    /** Appends a prefix, and merges it with the previous one if the two are the halves of a shorter one. */
    private static void append(Deque<Prefix> sorted, Prefix next) {
        Prefix last = sorted.peekLast();
        Prefix parent = Prefix.of(next.address(), next.length() - 1);
        if (last != null && last.length() == next.length() && last.address().equals(parent.address())) {
            sorted.removeLast();
            append(sorted, parent);
        } else {
            sorted.addLast(next);
        }
    }
}
