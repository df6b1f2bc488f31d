package io.wgfabric.agent.internal.wireguard;

import static io.wgfabric.agent.internal.TestFixtures.desiredPeer;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Test WireGuard configurations for each stage of a key rotation. Each covers a node and its peer. The keys are the
 * same in every process.
 */
public enum KeyRotationStateFixture {
    INITIAL,
    SPARE_CREATED,
    ON_SPARE,
    REKEYED,
    BACK_ON_MAIN,
    SPARE_RETIRED,
    PEERS_CHANGED;

    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));
    private static final int KEY_COUNT = 20;

    private static PrivateKey key(int number) {
        byte[] bytes = new byte[PrivateKey.BYTES];
        bytes[3] = (byte) (number + 1);
        return PrivateKey.of(bytes);
    }

    private static PublicKey publicKey(int number) {
        return key(number).publicKey();
    }

    /** Returns every public key that any node uses at any stage of the key rotation. */
    public static Set<PublicKey> keys() {
        return IntStream.range(0, KEY_COUNT)
                .mapToObj(KeyRotationStateFixture::publicKey)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private boolean hasSpare() {
        return compareTo(SPARE_CREATED) >= 0 && compareTo(SPARE_RETIRED) < 0;
    }

    private int slot() {
        return this == ON_SPARE || this == REKEYED ? ObservedWireGuardState.SPARE : ObservedWireGuardState.MAIN;
    }

    private InterfaceKeyAndPort nodeMainKey() {
        return new InterfaceKeyAndPort(key(compareTo(REKEYED) < 0 ? 0 : 2), 51820);
    }

    private static Address v4(int number) {
        return Address.parse("100.64.0." + number);
    }

    private static Set<Prefix> allowedIps(int number) {
        return Set.of(v4(number).toPrefix(), Address.parse("fd77:1::" + number).toPrefix());
    }

    private static List<Address> addresses(int number) {
        return List.of(v4(number), Address.parse("fd77:1::" + number));
    }

    /** Returns the desired WireGuard state of the node under test. It has one real peer and several dummy peers. */
    public DesiredWireGuardState nodeState(Address peer) {
        boolean last = this == PEERS_CHANGED;
        List<DesiredPeer> peers = new ArrayList<>();
        peers.add(desiredPeer(
                "peer",
                allowedIps(2),
                publicKey(10),
                hasSpare() ? publicKey(11) : null,
                slot(),
                true,
                new Endpoint(peer, 51820),
                hasSpare() ? new Endpoint(peer, 51821) : null,
                25));
        // In the last stage, one peer is replaced by another with the same addresses, one has a new key, and one has a
        // new endpoint.
        peers.add(idlePeer(last ? "joined" : "left", 3, last ? 13 : 12, 1));
        peers.add(idlePeer("rekeyed", 4, last ? 15 : 14, 1));
        peers.add(idlePeer("moved", 5, 16, last ? 2 : 1));
        return new DesiredWireGuardState(
                last ? List.of(v4(1), Address.parse("fd77:1::9")) : addresses(1),
                POOLS,
                last ? 1400 : DesiredWireGuardState.DEFAULT_MTU,
                nodeMainKey(),
                hasSpare() ? new InterfaceKeyAndPort(key(1), 51821) : null,
                peers);
    }

    private static DesiredPeer idlePeer(String id, int number, int key, int host) {
        Endpoint endpoint = Endpoint.parse("10.99.0." + (100 + host) + ":51820");
        return desiredPeer(
                id, allowedIps(number), publicKey(key), null, ObservedWireGuardState.MAIN, true, endpoint, null, 0);
    }

    /** Returns the desired WireGuard state of the remote peer. That peer does not initiate handshakes. */
    public DesiredWireGuardState peerState() {
        @Nullable PublicKey spare = hasSpare() ? publicKey(1) : null;
        DesiredPeer node = desiredPeer(
                "node", allowedIps(1), nodeMainKey().privateKey().publicKey(), spare, slot(), false, null, null, 0);
        return new DesiredWireGuardState(
                addresses(2),
                POOLS,
                DesiredWireGuardState.DEFAULT_MTU,
                new InterfaceKeyAndPort(key(10), 51820),
                hasSpare() ? new InterfaceKeyAndPort(key(11), 51821) : null,
                List.of(node));
    }
}
