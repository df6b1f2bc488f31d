package io.wgfabric.manager.internal.relay;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.relay.RelayAddress;
import io.wgfabric.agent.internal.relay.RelayClient;
import io.wgfabric.agent.internal.relay.RelayStatus.Transport;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.api.nodes.InterfaceSlot;
import io.wgfabric.api.policy.AccessPolicy;
import io.wgfabric.api.policy.AccessRule;
import io.wgfabric.api.policy.PolicySelector;
import io.wgfabric.core.internal.mesh.MeshCommands.SetMeshSettings;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.policy.PolicyCommands.SetPolicy;
import io.wgfabric.manager.internal.rest.ManagerTestBase;
import io.wgfabric.manager.internal.rest.TestManager.JoinedNode;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.relay.RelayFrame;
import io.wgfabric.protocol.internal.relay.StunMessage;
import io.wgfabric.protocol.internal.udp.RoundTripEstimator;
import io.wgfabric.protocol.internal.udp.UdpEventLoop;
import io.wgfabric.protocol.internal.udp.UdpSocket;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the relay through its UDP and HTTPS ports, with the agent's client and with raw datagrams. */
@Tag("slow")
class RelayTest extends ManagerTestBase {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int RECEIVE_TIMEOUT_MILLIS = 20_000;

    private final UdpEventLoop loop = new UdpEventLoop("test");
    private final int udpPort;

    RelayTest() throws IOException {
        udpPort = manager.service.relay().listen(new InetSocketAddress(LOOPBACK, 0), List.of());
    }

    @AfterEach
    void closeLoop() {
        loop.close();
    }

    /** A node with the agent's relay client. */
    private final class Client implements RelayClient.Listener {
        final NodeId id;
        final List<String> received = new CopyOnWriteArrayList<>();
        private final RelayClient relays;

        Client(String name, Transport transport) throws Exception {
            JoinedNode node = manager.join(name);
            id = node.id();
            String api = "127.0.0.1:" + manager.port();
            var client = new ControlPlaneClient(node.tls(), List.of(api), null);
            relays = loop.call(() -> new RelayClient(
                    id,
                    loop,
                    UdpSocket.bind(loop, new InetSocketAddress(LOOPBACK, 0), this::onDatagram),
                    client,
                    new RoundTripEstimator(),
                    this));
            List<Endpoint> endpoints =
                    transport == Transport.UDP ? List.of(new Endpoint(Address.of(LOOPBACK), udpPort)) : List.of();
            loop.execute(() -> relays.setRelays(List.of(new RelayAddress(manager.context.self(), api, endpoints))));
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> loop.call(relays::status).get(0).transport() == transport);
        }

        private void onDatagram(UdpSocket socket, ByteBuf datagram, InetSocketAddress sender) {
            if (RelayFrame.isValid(datagram)) {
                relays.onFrame(datagram, sender);
            } else {
                relays.onStunMessage(StunMessage.parse(datagram).orElseThrow(), sender);
            }
        }

        void send(Client to, String text) {
            ByteBuf payload = Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
            loop.execute(
                    () -> relays.send(manager.context.self(), InterfaceSlot.SPARE, RelayFrame.bits(to.id), payload));
        }

        /** Frames keep their order, so the arrival of this one shows that the earlier ones have been handled. */
        void sendAndAwait(Client to, String text) {
            send(to, text);
            await().until(() -> to.received.contains(id + " SPARE " + text));
        }

        @Override
        public void onFrame(NodeId relay, ByteBuf frame) {
            received.add(NodeId.of(RelayFrame.node(frame)) + " " + RelayFrame.slot(frame) + " "
                    + RelayFrame.payload(frame).toString(StandardCharsets.US_ASCII));
        }

        @Override
        public void onStatusChange() {}
    }

    @ParameterizedTest
    @CsvSource({"UDP,UDP", "UDP,TLS", "TLS,TLS"})
    void forwardsInBothDirectionsAndNamesSender(Transport first, Transport second) throws Exception {
        Client a = new Client("a", first);
        Client b = new Client("b", second);

        a.sendAndAwait(b, "x".repeat(1_452));
        b.sendAndAwait(a, "reply");
    }

    @Test
    void streamsMoreThanRequestLimitOverTlsInOrder() throws Exception {
        Client a = new Client("a", Transport.TLS);
        Client b = new Client("b", Transport.TLS);
        List<String> texts =
                IntStream.range(0, 300).mapToObj(i -> i + "x".repeat(1_000 + i)).toList();

        texts.forEach(text -> a.send(b, text));

        await().until(() -> b.received.stream()
                .filter(frame -> frame.startsWith(a.id.text()))
                .toList()
                .equals(texts.stream().map(text -> a.id + " SPARE " + text).toList()));
    }

    @Test
    void quarantinedNodeCanNeitherSendNorReceive() throws Exception {
        Client a = new Client("a", Transport.UDP);
        Client b = new Client("b", Transport.UDP);
        Client witness = new Client("c", Transport.UDP);
        manager.submit(new QuarantineNode(b.id, "test"));

        a.send(b, "to b");
        b.send(a, "from b");
        witness.sendAndAwait(a, "last");

        assertEquals(List.of(witness.id + " SPARE last"), a.received);
        assertEquals(List.of(), b.received);
    }

    @Test
    void spokesCannotReachEachOther() throws Exception {
        Client a = new Client("a", Transport.UDP);
        Client b = new Client("b", Transport.UDP);
        manager.submit(new SetMeshSettings(MeshSettings.DEFAULT.withTopology(Topology.HUB)));

        a.send(b, "to b");
        b.sendAndAwait(b, "last");

        assertEquals(List.of(b.id + " SPARE last"), b.received);
    }

    @Test
    void hiddenNodesCannotReachEachOther() throws Exception {
        Client a = new Client("a", Transport.UDP);
        Client b = new Client("b", Transport.UDP);
        a.sendAndAwait(b, "visible");
        var rule = new AccessRule(List.of(PolicySelector.ANY), List.of(PolicySelector.parse("role:manager")), null);
        manager.submit(new SetPolicy(new AccessPolicy(new TreeMap<>(), List.of(rule), List.of())));

        a.send(b, "to b");
        b.sendAndAwait(b, "last");
        assertEquals(List.of(a.id + " SPARE visible", b.id + " SPARE last"), b.received);
    }

    @Test
    void registrationNeedsKeyAndNonceOfSourceAddress() throws Exception {
        Client victim = new Client("victim", Transport.UDP);
        NodeId node = manager.join("member").id();
        Bytes key = manager.context.relayKeys().keyOf(node);
        try (DatagramSocket member = socket();
                DatagramSocket attacker = socket()) {
            // Neither another node's key nor a frame without a session has any effect.
            send(attacker, request(victim.id, Bytes.sha256()).sign(key));
            ByteBuf frame = Unpooled.buffer();
            RelayFrame.write(
                    frame, InterfaceSlot.MAIN, RelayFrame.bits(victim.id), Unpooled.wrappedBuffer(new byte[32]));
            send(attacker, ByteBufUtil.getBytes(frame));

            byte[] first = request(node, Bytes.sha256()).sign(key);
            StunMessage challenge = exchange(member, first);
            assertEquals(StunMessage.ERROR, challenge.type());
            byte[] registration = request(
                            node, challenge.attribute(StunMessage.NONCE).orElseThrow())
                    .sign(key);
            assertEquals(
                    member.getLocalPort(),
                    exchange(member, registration).mappedAddress().orElseThrow().port());

            assertEquals(StunMessage.ERROR, exchange(member, registration).type(), "a replay from the same address");
            StunMessage replayed = exchange(attacker, registration);
            assertEquals(StunMessage.ERROR, replayed.type());
            assertEquals(StunMessage.parse(registration).orElseThrow().transaction(), replayed.transaction());
        }
        victim.sendAndAwait(victim, "last");
        assertEquals(1, victim.received.size());
    }

    private static StunMessage.Builder request(NodeId node, Bytes nonce) {
        return StunMessage.builder(StunMessage.REQUEST, StunMessage.newTransaction())
                .username(node.text())
                .add(StunMessage.NONCE, nonce.toArray());
    }

    private DatagramSocket socket() throws IOException {
        DatagramSocket socket = new DatagramSocket(0, LOOPBACK);
        socket.connect(LOOPBACK, udpPort);
        socket.setSoTimeout(RECEIVE_TIMEOUT_MILLIS);
        return socket;
    }

    private static void send(DatagramSocket socket, byte[] datagram) throws IOException {
        socket.send(new DatagramPacket(datagram, datagram.length));
    }

    private static StunMessage exchange(DatagramSocket socket, byte[] request) throws IOException {
        send(socket, request);
        DatagramPacket response = new DatagramPacket(new byte[StunMessage.MAX_BYTES], StunMessage.MAX_BYTES);
        socket.receive(response);
        assertTrue(response.getLength() <= request.length, "a response must not amplify its request");
        return StunMessage.parse(Arrays.copyOf(response.getData(), response.getLength()))
                .orElseThrow();
    }
}
