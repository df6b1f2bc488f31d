package io.wgfabric.agent.paths;

import static io.wgfabric.agent.TestFixtures.addresses;
import static io.wgfabric.agent.TestFixtures.mainOnly;
import static io.wgfabric.agent.TestFixtures.netmapOf;
import static io.wgfabric.agent.TestFixtures.prefixes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.agent.wireguard.ObservedInterfaceState;
import io.wgfabric.agent.wireguard.ObservedPeerState;
import io.wgfabric.agent.wireguard.ObservedWireGuardState;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.node.InterfaceSlot;
import io.wgfabric.api.node.KeyRotation;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodeEndpoints.ReflexiveCandidate;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.api.node.Topology;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import io.wgfabric.core.peering.EndpointCandidate;
import io.wgfabric.core.peering.PeerPath;
import io.wgfabric.core.peering.Reachability;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PathSelectorTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final List<Prefix> POOLS = prefixes("10.9.0.0/24");

    private final Member hubA = member(1, NodeRole.MGMT, "192.0.2.1", null);
    private final Member hubB = member(2, NodeRole.MGMT, "192.0.2.2", null);
    private final Member publicPeer = member(3, NodeRole.PEER, "192.0.2.3", null);
    private final Member left = member(4, NodeRole.PEER, "10.1.0.4", nat("198.51.100.4:4004", true));
    private final Member right = member(5, NodeRole.PEER, "10.1.0.5", nat("198.51.100.5:5005", true));

    private Instant now = START;

    private static Member member(long id, NodeRole role, String address, @Nullable ReflexiveCandidate reflexive) {
        return new Member(
                NodeId.of(id),
                new NodeName("n" + id),
                role,
                List.of(Address.parse("10.9.0." + id), Address.parse("fd00::" + id)),
                new NodePublicKeys(key(2 * id), key(2 * id + 1)),
                new NodeEndpoints(addresses(address.split(" ")), 51820, 51821, reflexive),
                START.minusSeconds(1000 - id),
                role == NodeRole.MGMT ? "m" + id + ".example.net:7443" : null,
                null);
    }

    private static Member with(Member member, @Nullable ReflexiveCandidate reflexive, @Nullable KeyRotation rotation) {
        return new Member(
                member.id(),
                member.name(),
                member.role(),
                member.addresses(),
                member.keys(),
                new NodeEndpoints(member.endpoints().addresses(), 51820, 51821, reflexive),
                member.joined(),
                member.api(),
                rotation);
    }

    private static ReflexiveCandidate nat(String endpoint, boolean independent) {
        return new ReflexiveCandidate(Endpoint.parse(endpoint), independent);
    }

    private static PublicKey key(long number) {
        byte[] bytes = new byte[32];
        bytes[31] = (byte) number;
        return PublicKey.of(bytes);
    }

    /** A simulated node that runs its own {@link PathSelector}. */
    private final class TestNode {
        private final PathSelector paths = new PathSelector();
        private final Member self;
        private final Map<PublicKey, ObservedPeerState> peers = new HashMap<>();
        private final Map<NodeId, PingResult> pings = new HashMap<>();

        TestNode(Member self) {
            this.self = self;
        }

        void session(Member other, Instant handshake, long received) {
            peers.put(other.keys().main(), new ObservedPeerState(Set.of(), null, 0, handshake, received, 0));
        }

        void addRoute(Member nextHop, Member other, Instant handshake) {
            Set<Prefix> prefixes = new TreeSet<>();
            other.addresses().forEach(address -> prefixes.add(address.toPrefix()));
            peers.put(nextHop.keys().main(), new ObservedPeerState(prefixes, null, 0, handshake, 1, 0));
        }

        PeerPath pathTo(Member other, Member... others) {
            List<Member> members = new ArrayList<>(List.of(hubA, hubB, publicPeer));
            members.removeIf(
                    member -> member.id().equals(self.id()) || member.id().equals(other.id()));
            members.addAll(List.of(self, other));
            members.addAll(List.of(others));
            PeerPath path = select(netmapOf(5, POOLS, members)).get(other.id());
            assertNotNull(path);
            return path;
        }

        /** Returns the path to another node in a hub-and-spoke topology. */
        @Nullable PeerPath hubPathTo(Member other, List<Member> members) {
            return select(netmapOf(POOLS, members, Topology.HUB, null)).get(other.id());
        }

        private Map<NodeId, PeerPath> select(Netmap netmap) {
            ObservedWireGuardState actual = mainOnly(key(99), peers);
            return paths.select(netmap, self, actual, node -> pings.getOrDefault(node, PingResult.NONE), now);
        }

        void refreshHubSessions() {
            session(hubA, now, now.toEpochMilli());
            session(hubB, now, now.toEpochMilli());
        }
    }

    @Test
    void newPeerShortcutMatchesFullEvaluation() {
        Member newer = member(6, NodeRole.PEER, "192.0.2.6", null);
        Netmap netmap = netmapOf(6, List.of(), List.of(hubA, hubB, publicPeer, left, right, newer));
        TestNode evaluated = new TestNode(publicPeer);
        TestNode fastTracked = new TestNode(publicPeer);
        fastTracked.pathTo(hubA);

        assertTrue(fastTracked.paths.addNewPeers(netmap, List.of(newer), publicPeer, now));

        assertEquals(evaluated.pathTo(newer), fastTracked.paths.selected().get(newer.id()));
        now = now.plus(PathSelector.DIRECT_TIMEOUT);
        assertInstanceOf(PeerPath.Relayed.class, evaluated.pathTo(newer));
        assertEquals(
                evaluated.pathTo(newer),
                fastTracked.pathTo(newer),
                "both selectors must fall back to the relay at the same time");
        assertFalse(
                new PathSelector().addNewPeers(netmap, List.of(right), left, now),
                "no shortcut if both nodes are behind NATs");
        assertFalse(
                new PathSelector().addNewPeers(netmap, List.of(publicPeer), newer, now),
                "no shortcut if this node is the initiator");
        assertFalse(
                fastTracked.paths.addNewPeers(netmap, List.of(newer), publicPeer, now), "no shortcut for a known peer");
    }

    @Test
    void partialEvaluationKeepsOtherPathsAndReportsRelayChanges() {
        TestNode local = new TestNode(left);
        local.refreshHubSessions();
        PeerPath relayed = local.pathTo(right);
        Member newer = member(6, NodeRole.PEER, "192.0.2.6", null);
        Member natPeer = member(7, NodeRole.PEER, "10.2.0.7", nat("198.51.100.7:7007", true));
        Netmap all = netmapOf(6, List.of(), List.of(hubA, hubB, publicPeer, left, right, newer, natPeer));
        ObservedWireGuardState actual = mainOnly(key(99), local.peers);
        Predicate<Member> affectsOthers = peer -> {
            Netmap subset = all.filterMembers(member -> member.isHub() || member.equals(peer));
            return local.paths.select(all, subset, left, actual, node -> PingResult.NONE, now);
        };

        assertEquals(Set.of(right.id()), local.paths.unstable());
        assertFalse(affectsOthers.test(newer));
        assertEquals(relayed, local.paths.selected().get(right.id()));
        assertTrue(affectsOthers.test(natPeer), "a newly relayed peer affects the relay's entry");
        assertFalse(affectsOthers.test(natPeer), "an unchanged path affects no other entry");
        advance(Duration.ofMinutes(4));
        assertTrue(affectsOthers.test(newer), "relay failures affect other entries");
    }

    private void advance(Duration duration) {
        now = now.plus(duration);
    }

    private static PeerPath.@Nullable Direct attempt(PeerPath path) {
        return assertInstanceOf(PeerPath.Relayed.class, path, path.toString()).attempt();
    }

    private static NodeId via(PeerPath path) {
        return assertInstanceOf(PeerPath.Relayed.class, path, path.toString()).via();
    }

    private static PeerPath.Direct direct(PeerPath path) {
        return assertInstanceOf(PeerPath.Direct.class, path, path.toString());
    }

    private static String endpoint(PeerPath.Direct path) {
        EndpointCandidate candidate = path.candidate();
        return String.valueOf(candidate == null ? null : candidate.main());
    }

    @Test
    void nodeBehindNatInitiatesToPublicNode() {
        PeerPath.Direct toPublic = direct(new TestNode(left).pathTo(publicPeer));
        assertTrue(toPublic.initiator());
        assertEquals("192.0.2.3:51820", endpoint(toPublic));
        assertEquals(Reachability.KEEPALIVE_SECONDS, toPublic.keepaliveSeconds());
        PeerPath.Direct toLeft = direct(new TestNode(publicPeer).pathTo(left));
        assertFalse(toLeft.initiator());
        assertNull(toLeft.candidate());
        assertEquals(0, toLeft.keepaliveSeconds());
    }

    @Test
    void peersBehindNatsStartRelayedAndStaggerHandshakes() {
        TestNode nodeA = new TestNode(left);
        TestNode nodeB = new TestNode(right);
        nodeA.refreshHubSessions();
        nodeB.refreshHubSessions();
        PeerPath.Direct first = attempt(nodeB.pathTo(left));
        assertNotNull(first);
        assertTrue(first.initiator(), "the newer node must initiate");
        assertEquals("198.51.100.4:4004", endpoint(first));
        PeerPath.Direct passive = attempt(nodeA.pathTo(right));
        assertNotNull(passive, "the responder must accept handshakes during the head start");
        assertFalse(passive.initiator());
        advance(PathSelector.HEAD_START);
        PeerPath.Direct delayed = attempt(nodeA.pathTo(right));
        assertNotNull(delayed);
        assertTrue(delayed.initiator());
        advance(PathSelector.CANDIDATE_TIMEOUT);
        assertNull(attempt(nodeA.pathTo(right)), "the attempt must time out");
    }

    @Test
    void switchesToDirectPathAtFixedDelayAfterHandshake() {
        TestNode local = new TestNode(left);
        local.refreshHubSessions();
        via(local.pathTo(right));
        advance(Duration.ofSeconds(1));
        local.session(right, now, 100);
        via(local.pathTo(right));
        advance(PathSelector.SWITCH_DELAY.minusMillis(1));
        via(local.pathTo(right));
        assertTrue(
                local.paths.nextDelay().compareTo(Duration.ofMillis(1)) <= 0,
                "the next evaluation must run by the switch time");
        advance(Duration.ofMillis(1));
        PeerPath.Direct path = direct(local.pathTo(right));
        assertEquals(Reachability.KEEPALIVE_SECONDS, path.keepaliveSeconds());
        assertTrue(local.paths.monitored().contains(right.id()));
    }

    private TestNode holePunchedNode() {
        TestNode local = new TestNode(left);
        local.refreshHubSessions();
        via(local.pathTo(right));
        local.session(right, now, 100);
        advance(PathSelector.SWITCH_DELAY);
        direct(local.pathTo(right));
        return local;
    }

    @Test
    void abandonsSilentDirectPathAndDropsSession() {
        TestNode local = holePunchedNode();
        advance(PathFailureDetector.DEAD_TIMEOUT);
        direct(local.pathTo(right));
        local.pings.put(right.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        assertNull(attempt(local.pathTo(right)), "the peer entry must be removed to drop its session");
        local.peers.remove(right.keys().main());
        Member moved = with(right, nat("198.51.100.5:6006", true), null);
        PeerPath.Direct retry = attempt(local.pathTo(moved));
        assertNotNull(retry, "a new candidate must be tried immediately");
        local.session(moved, now, 10);
        advance(PathSelector.SWITCH_DELAY);
        direct(local.pathTo(moved));
    }

    /**
     * Tests the retry schedule for a lost direct path through a NAT. After a NAT reboots, the peer's new endpoint can
     * arrive long before the old path is detected as dead.
     */
    @Test
    void retriesLostNatPathImmediatelyThenEveryFifteenSeconds() {
        TestNode local = holePunchedNode();
        Member moved = with(right, nat("198.51.100.5:6006", true), null);
        direct(local.pathTo(moved));
        advance(Duration.ofSeconds(30));
        local.refreshHubSessions();
        local.pings.put(right.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        via(local.pathTo(moved));
        local.peers.remove(right.keys().main());

        assertNotNull(attempt(local.pathTo(moved)), "the first retry must be immediate");
        Instant lastAttempt = now;
        for (int second = 0; second < 120; second++) {
            advance(Duration.ofSeconds(1));
            local.refreshHubSessions();
            lastAttempt = attempt(local.pathTo(moved)) == null ? lastAttempt : now;
            assertTrue(now.isBefore(lastAttempt.plusSeconds(15)), "no retry since " + lastAttempt);
        }
    }

    @Test
    void retriesContinuouslyWhenLostPeerLeavesNat() {
        TestNode local = holePunchedNode();
        advance(PathFailureDetector.DEAD_TIMEOUT);
        local.pings.put(right.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        via(local.pathTo(right));
        local.peers.remove(right.keys().main());

        Member reachable = member(5, NodeRole.PEER, "192.0.2.5", null);
        for (int second = 0; second < 30; second++) {
            advance(Duration.ofSeconds(1));
            local.refreshHubSessions();
            assertNotNull(attempt(local.pathTo(reachable)), "no direct attempt after " + second + " s");
        }
    }

    @Test
    void abandonsPathThatReceivesOnlyHandshakeInitiations() {
        TestNode local = holePunchedNode();
        local.pings.put(right.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        advance(PathFailureDetector.DEAD_TIMEOUT);
        local.session(right, now.minus(PathFailureDetector.DEAD_TIMEOUT), 100 + 148);
        via(local.pathTo(right));
        assertTrue(
                local.paths.untilSwitch(now).toMillis() > 0,
                "the leave signal must be sent before the peer entry is removed");
        assertTrue(local.paths.nextDelay().compareTo(PathSelector.HEAD_START) < 0);
    }

    @Test
    void keepsDirectPathWithInboundTrafficDespiteLostPings() {
        TestNode local = holePunchedNode();
        local.pings.put(right.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        advance(PathFailureDetector.DEAD_TIMEOUT);
        local.session(right, now.minus(PathFailureDetector.DEAD_TIMEOUT), 101);
        direct(local.pathTo(right));
    }

    /** Returns how long a node takes to fall back to a relay when every ping to the peer is lost. */
    private Duration timeUntilFallback(TestNode local, Member other) {
        Instant died = now;
        Instant pingSentAt = null;
        while (local.pathTo(other) instanceof PeerPath.Direct) {
            assertTrue(now.isBefore(died.plusSeconds(60)), "the dead path was not abandoned within 60 s");
            PingResult lastResult = local.pings.getOrDefault(other.id(), PingResult.NONE);
            if (pingSentAt == null && local.paths.suspected().contains(other.id())) {
                pingSentAt = now;
            }
            advance(local.paths.nextDelay());
            if (pingSentAt != null
                    && !now.isBefore(pingSentAt.plus(PingProber.suspectTimeout(lastResult.lost(), null)))) {
                local.pings.put(other.id(), new PingResult(lastResult.lost() + 1, null));
                pingSentAt = null;
            }
            local.refreshHubSessions();
        }
        return Duration.between(died, now);
    }

    @Test
    void activePathFailsOverWithinSecondsAndRecoversAfterHandshake() {
        TestNode local = new TestNode(publicPeer);
        Member other = member(6, NodeRole.PEER, "192.0.2.6", null);
        Instant handshake = now;
        for (int bytes = 0; bytes < 100_000; bytes += 10_000) {
            local.refreshHubSessions();
            local.session(other, handshake, bytes);
            direct(local.pathTo(other));
            advance(Duration.ofMillis(500));
        }
        Duration elapsed = timeUntilFallback(local, other);
        assertTrue(elapsed.compareTo(Duration.ofMillis(2_500)) < 0, elapsed::toString);
        assertNotNull(attempt(local.pathTo(other)), "the direct path must be retried immediately");
        local.session(other, handshake, 100_000);
        via(local.pathTo(other));
        local.session(other, now, 100_200);
        advance(PathSelector.SWITCH_DELAY);
        direct(local.pathTo(other));
    }

    /**
     * Tests that the failure of an idle tunnel is detected. One end pings periodically, and the other notices when the
     * pings stop.
     */
    @Test
    void detectsDeadIdlePathWithinFifteenSeconds() {
        Member other = member(6, NodeRole.PEER, "192.0.2.6", null);
        for (Member self : List.of(publicPeer, member(7, NodeRole.PEER, "192.0.2.7", null))) {
            TestNode local = new TestNode(self);
            local.refreshHubSessions();
            local.session(other, now, 1);
            direct(local.pathTo(other));
            Duration elapsed = timeUntilFallback(local, other);
            assertTrue(elapsed.compareTo(Duration.ofSeconds(15)) < 0, elapsed::toString);
        }
    }

    @Test
    void offlineNodeDoesNotFallBackToRelay() {
        TestNode local = new TestNode(publicPeer);
        Member other = member(6, NodeRole.PEER, "192.0.2.6", null);
        local.refreshHubSessions();
        local.session(other, now, 1);
        direct(local.pathTo(other));
        advance(Duration.ofSeconds(20));
        local.pings.put(other.id(), new PingResult(9, null));
        direct(local.pathTo(other));
        assertTrue(local.paths.suspected().containsAll(Set.of(other.id())));
    }

    @Test
    void bothEndsSelectSameRelayAndPairsSpreadAcrossRelays() {
        Set<NodeId> chosen = new HashSet<>();
        for (long id = 10; id < 30; id++) {
            Member other = member(id, NodeRole.PEER, "10.1.0.1", nat("198.51.100." + id + ":1", true));
            TestNode nodeA = new TestNode(left);
            TestNode nodeB = new TestNode(other);
            nodeA.refreshHubSessions();
            nodeB.refreshHubSessions();
            NodeId relay = via(nodeA.pathTo(other));
            assertEquals(relay, via(nodeB.pathTo(left)));
            chosen.add(relay);
        }
        assertEquals(Set.of(hubA.id(), hubB.id()), chosen);
    }

    @Test
    void replacesSilentRelayUntilItRecovers() {
        TestNode local = new TestNode(left);
        local.refreshHubSessions();
        NodeId first = via(local.pathTo(right));
        assertTrue(local.paths.monitored().contains(first));
        Member relay = first.equals(hubA.id()) ? hubA : hubB;
        advance(PathFailureDetector.DEAD_TIMEOUT);
        local.pings.put(first, new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        NodeId second = via(local.pathTo(right));
        assertFalse(second.equals(first));
        local.session(relay, now, now.toEpochMilli());
        assertEquals(first, via(local.pathTo(right)));
    }

    @Test
    void skipsHolePunchingBetweenSymmetricNats() {
        Member nodeA = with(left, nat("198.51.100.4:4004", false), null);
        Member nodeB = with(right, nat("198.51.100.5:5005", false), null);
        assertNull(attempt(new TestNode(nodeA).pathTo(nodeB)));
        assertNotNull(
                attempt(new TestNode(nodeA).pathTo(right)),
                "hole punching must be attempted if only one NAT is symmetric");
    }

    @Test
    void peersBehindSameNatStartDirect() {
        Member lanPeer = with(right, nat("198.51.100.4:5005", true), null);
        PeerPath.Direct path = direct(new TestNode(lanPeer).pathTo(left));
        assertEquals("10.1.0.4:51820", endpoint(path));
    }

    @Test
    void relaysReachablePeerUntilHandshakeSucceeds() {
        TestNode local = new TestNode(publicPeer);
        local.refreshHubSessions();
        Member other = member(6, NodeRole.PEER, "192.0.2.6 192.0.2.66", null);
        direct(local.pathTo(other));
        advance(PathSelector.DIRECT_TIMEOUT);
        local.refreshHubSessions();
        PeerPath.Direct attempt = attempt(local.pathTo(other));
        assertNotNull(attempt, "the peer entry must remain, because the peer may connect at any time");
        local.session(other, now, 1);
        advance(PathSelector.SWITCH_DELAY);
        direct(local.pathTo(other));
    }

    @Test
    void cyclesThroughCandidateAddresses() {
        Member other = member(3, NodeRole.PEER, "192.0.2.3 192.0.2.33", null);
        Member self = member(6, NodeRole.PEER, "192.0.2.6", null);
        TestNode local = new TestNode(self);
        Set<String> tried = new TreeSet<>();
        for (int i = 0; i < 60; i++) {
            PeerPath path = local.pathTo(other);
            PeerPath.Direct direct = path instanceof PeerPath.Relayed ? attempt(path) : direct(path);
            assertNotNull(direct);
            tried.add(endpoint(direct));
            advance(Duration.ofSeconds(1));
        }
        assertEquals(Set.of("192.0.2.3:51820", "192.0.2.33:51820"), tried);
    }

    @Test
    void restartedAgentKeepsExistingPaths() {
        TestNode direct = new TestNode(left);
        direct.refreshHubSessions();
        direct.addRoute(right, right, now);
        direct(direct.pathTo(right));
        TestNode relayed = new TestNode(publicPeer);
        relayed.refreshHubSessions();
        relayed.addRoute(hubA, right, now);
        via(relayed.pathTo(right));
    }

    @Test
    void relaysNatPeersDuringKeyRotationThenRetries() {
        TestNode local = holePunchedNode();
        KeyRotation rotation = new KeyRotation(KeyRotation.Phase.MOVE_OUT, now, new Revision(7));
        Member rotating = with(right, right.endpoints().reflexive(), rotation);
        assertNull(attempt(local.pathTo(rotating)));
        local.peers.remove(right.keys().main());
        advance(Duration.ofSeconds(30));
        local.refreshHubSessions();
        assertNull(attempt(local.pathTo(rotating)));
        assertNotNull(attempt(local.pathTo(right)));
    }

    @Test
    void retriesHolePunchingInSynchronizedWindows() {
        TestNode nodeA = new TestNode(left);
        TestNode nodeB = new TestNode(right);
        nodeA.pathTo(right);
        nodeB.pathTo(left);
        advance(PathSelector.CANDIDATE_TIMEOUT);
        int windows = 0;
        boolean wasAttempting = false;
        for (int second = 0; second < 120; second++) {
            boolean attempting = attempt(nodeA.pathTo(right)) != null;
            assertEquals(attempting, attempt(nodeB.pathTo(left)) != null);
            windows += attempting && !wasAttempting ? 1 : 0;
            wasAttempting = attempting;
            advance(Duration.ofSeconds(1));
        }
        assertTrue(windows >= 2, "too few retry windows in two minutes: " + windows);
    }

    @Test
    void prefersGlobalIpv6OverReflexiveCandidate() {
        Member nodeA = member(4, NodeRole.PEER, "10.1.0.4 2001:db8::4", nat("198.51.100.4:4004", true));
        Member nodeB = member(5, NodeRole.PEER, "10.1.0.5 2001:db8::5", nat("198.51.100.5:5005", true));
        assertEquals(
                List.of("[2001:db8::4]:51820", "198.51.100.4:4004"),
                EndpointCandidate.of(nodeB, nodeA, address -> false).stream()
                        .map(candidate -> candidate.main().toString())
                        .toList());
    }

    @Test
    void usesDirectPathWhenNoRelayExists() {
        Netmap withoutRelays = netmapOf(5, POOLS, List.of(left, right));
        ObservedWireGuardState actual =
                new ObservedWireGuardState(ObservedInterfaceState.absent(), ObservedInterfaceState.absent());
        Map<NodeId, PeerPath> all =
                new PathSelector().select(withoutRelays, left, actual, node -> PingResult.NONE, now);
        assertTrue(all.get(right.id()) instanceof PeerPath.Direct);
    }

    @Test
    void spokeReachesHubsDirectlyAndPeersThroughFirstLiveHub() {
        List<Member> members = List.of(hubA, hubB, publicPeer, left);
        TestNode spoke = new TestNode(left);
        spoke.refreshHubSessions();
        assertTrue(spoke.hubPathTo(hubB, members) instanceof PeerPath.Direct);
        assertEquals(new PeerPath.Relayed(hubA.id(), null), spoke.hubPathTo(publicPeer, members));
        spoke.pings.put(hubA.id(), new PingResult(PathFailureDetector.MAX_LOST_PINGS, null));
        advance(PathFailureDetector.DEAD_TIMEOUT);
        assertEquals(new PeerPath.Relayed(hubB.id(), null), spoke.hubPathTo(publicPeer, members));
        assertNull(
                new TestNode(left).hubPathTo(publicPeer, List.of(publicPeer, left)),
                "a spoke without a hub must have no path");
    }

    /**
     * Tests that two nodes switch from a hub to a direct path at the same time. If one switched earlier, its packets
     * would be dropped until the other followed.
     */
    @Test
    void formerSpokesLeaveHubTogetherAfterHandshake() {
        TestNode spoke = new TestNode(left);
        List<Member> members = List.of(hubA, hubB, publicPeer, left);
        spoke.refreshHubSessions();
        spoke.hubPathTo(publicPeer, members);
        advance(PathSelector.DIRECT_TIMEOUT);
        spoke.refreshHubSessions();
        assertTrue(
                spoke.pathTo(publicPeer) instanceof PeerPath.Relayed relayed && relayed.attempt() != null,
                "a direct path must be attempted after the switch to a mesh topology");
        assertTrue(
                spoke.paths.nextDelay().compareTo(Duration.ofMillis(100)) < 0,
                "paths must be polled quickly during the attempt");
        spoke.session(publicPeer, now, 1);
        assertTrue(spoke.pathTo(publicPeer) instanceof PeerPath.Relayed);
        assertTrue(spoke.paths.nextDelay().compareTo(Duration.ofMillis(100)) < 0);
        advance(PathSelector.SWITCH_DELAY);
        assertTrue(spoke.pathTo(publicPeer) instanceof PeerPath.Direct);
    }

    @Test
    void stopsFastPollingForPeerThatNeverConnects() {
        TestNode spoke = new TestNode(left);
        spoke.refreshHubSessions();
        spoke.hubPathTo(publicPeer, List.of(hubA, hubB, publicPeer, left));
        advance(PathSelector.DIRECT_TIMEOUT);
        spoke.refreshHubSessions();
        spoke.pathTo(publicPeer);
        advance(PathSelector.DIRECT_TIMEOUT);
        spoke.refreshHubSessions();
        assertTrue(spoke.pathTo(publicPeer) instanceof PeerPath.Relayed);
        assertTrue(spoke.paths.nextDelay().compareTo(Duration.ofSeconds(1)) > 0);
    }

    @Test
    void hubReachesSpokesDirectly() {
        assertTrue(
                new TestNode(hubA).hubPathTo(left, List.of(hubA, hubB, publicPeer, left)) instanceof PeerPath.Direct);
    }

    /** Another node's overlay address must not be used as an endpoint. Packets would loop back into the tunnel. */
    @Test
    void ignoresOverlayAddressOfAnotherNodeAsCandidate() {
        Member malicious = member(6, NodeRole.PEER, "10.9.0.3 192.0.2.6", null);
        EndpointCandidate candidate = direct(
                        new TestNode(member(7, NodeRole.PEER, "192.0.2.7", null)).pathTo(malicious))
                .candidate();
        assertNotNull(candidate);
        assertEquals("192.0.2.6:51820", candidate.main().toString());
    }

    /** Tests that bogus endpoints advertised by a malicious node, such as 127.0.0.1, are never tried. */
    @Test
    void ignoresLoopbackMulticastAndOverlayCandidates() {
        Predicate<Address> isOverlay = Address.parse("10.9.0.4")::equals;
        Member malicious = member(6, NodeRole.PEER, "127.0.0.1 0.0.0.0 224.0.0.1 10.9.0.4 192.0.2.6", null);
        assertEquals(
                List.of("192.0.2.6:51820"),
                EndpointCandidate.of(publicPeer, malicious, isOverlay).stream()
                        .map(candidate -> String.valueOf(candidate.on(InterfaceSlot.MAIN)))
                        .toList());
        Member mapped = member(7, NodeRole.PEER, "10.1.0.7", nat("10.9.0.4:51820", true));
        assertEquals(1, EndpointCandidate.of(publicPeer, mapped, isOverlay).size());
    }
}
