package io.wgfabric.manager.internal.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.wgfabric.agent.internal.fuzz.FuzzTestBase;
import io.wgfabric.agent.internal.fuzz.StunInput;
import io.wgfabric.agent.internal.relay.RelayAddress;
import io.wgfabric.agent.internal.relay.RelayClient;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Endpoint;
import io.wgfabric.manager.internal.rest.TestManager;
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
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;

/**
 * Sends the parts of an input to a relay: as datagrams of a stranger and of a member, as signed registrations, and as the
 * chunks of an HTTP body. The first part also goes to the agent's client, as the signed response of a malicious relay.
 */
final class RelayFuzzTest extends FuzzTestBase implements RelayClient.Listener {
    private static final InetSocketAddress ANY_PORT = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private static final NodeId UDP_NODE = NodeId.of(1);
    private static final NodeId HTTP_NODE = NodeId.of(2);
    private static final String NONCE = "{current-nonce.}";

    private final TestManager manager = TestManager.start();
    private final Relay relay = manager.service.relay();
    private final InetSocketAddress address =
            new InetSocketAddress(ANY_PORT.getAddress(), relay.listen(ANY_PORT, List.of()));
    private final Bytes key = manager.context.relayKeys().keyOf(UDP_NODE);
    private final DatagramSocket member = new DatagramSocket(ANY_PORT);
    private final DatagramChannel stranger = DatagramChannel.open().bind(ANY_PORT);
    private final UdpEventLoop loop = new UdpEventLoop("test");
    private final Logger socketLogger = Logger.getLogger(UdpSocket.class.getName());
    private final List<Throwable> loggedErrors = new CopyOnWriteArrayList<>();
    private final RelayClient client;
    private final Bytes clientKey;
    private String nonce = NONCE;

    RelayFuzzTest() throws Exception {
        manager.addPeer(UDP_NODE);
        manager.addPeer(HTTP_NODE);
        stranger.configureBlocking(false);
        NodeId self = manager.context.self();
        clientKey = manager.context.relayKeys().keyOf(self);
        var api = new ControlPlaneClient(manager.managerTls, List.of("127.0.0.1:" + manager.port()), null);
        client = loop.call(() -> new RelayClient(
                self,
                loop,
                UdpSocket.bind(loop, ANY_PORT, (socket, datagram, sender) -> {}),
                api,
                new RoundTripEstimator(),
                this));
        socketLogger.setFilter(entry -> entry.getThrown() == null || loggedErrors.add(entry.getThrown()));
    }

    @AfterAll
    void close() throws IOException {
        socketLogger.setFilter(null);
        loop.close();
        member.close();
        stranger.close();
        manager.close();
    }

    @Override
    protected List<String> seeds() {
        String frame = "\200\1" + encode(UDP_NODE) + "packet";
        String delimited = "\0" + (char) frame.length() + frame;
        var success = StunInput.builder(StunMessage.SUCCESS).mappedAddress(Endpoint.parse("[2001:db8::1]:1"));
        var challenge = StunInput.builder(StunMessage.ERROR).add(StunMessage.NONCE, bytes(NONCE));
        return List.of(
                frame,
                delimited + "\0" + SEPARATOR + delimited.substring(1),
                registration(),
                text(success.build()) + SEPARATOR + frame,
                text(challenge.build()) + SEPARATOR + frame);
    }

    private static String registration() {
        return text(StunInput.builder(StunMessage.REQUEST)
                .username(UDP_NODE.text())
                .add(StunMessage.NONCE, bytes(NONCE))
                .build());
    }

    private static String encode(NodeId node) {
        return text(
                ByteBuffer.allocate(Long.BYTES).putLong(RelayFrame.bits(node)).array());
    }

    @Override
    protected boolean run(String input) throws Exception {
        List<String> parts = parts(input);
        respondToClient(parts.get(0));
        assertEquals(List.of(), registerAndReceive());
        long dropped = relay.droppedPackets();
        List<String> expected = new ArrayList<>();

        Iterator<String> chunks = parts.stream().filter(part -> !part.isEmpty()).iterator();
        relay.forward(HTTP_NODE, () -> CompletableFuture.completedFuture(bytes(chunks.hasNext() ? chunks.next() : "")))
                .toCompletableFuture()
                .get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        RelayFrame.readDelimited(
                Unpooled.wrappedBuffer(bytes(String.join("", parts))),
                frame -> forwarded(ByteBufUtil.getBytes(frame), HTTP_NODE).ifPresent(expected::add));
        for (String part : parts) {
            stranger.send(ByteBuffer.wrap(bytes(part)), address);
            for (byte[] datagram : List.of(bytes(part), sign(part, StunMessage.newTransaction()))) {
                member.send(new DatagramPacket(datagram, datagram.length, address));
                forwarded(datagram, UDP_NODE).ifPresent(expected::add);
            }
        }

        List<String> received = registerAndReceive();
        List<String> frames = received.stream()
                .filter(each -> StunMessage.parse(bytes(each)).isEmpty())
                .toList();
        assertTrue(relay.droppedPackets() == dropped ? expected.equals(frames) : expected.containsAll(frames));
        assertNull(stranger.receive(ByteBuffer.allocate(1)), "answered a stranger");
        assertEquals(List.of(), loggedErrors);
        return !received.isEmpty();
    }

    /** Returns what the UDP node must receive when a node sends a frame. */
    private static Optional<String> forwarded(byte[] frame, NodeId source) {
        return Optional.of(text(frame))
                .filter(sent ->
                        RelayFrame.isValid(Unpooled.wrappedBuffer(frame)) && sent.startsWith(encode(UDP_NODE), 2))
                .map(sent -> sent.substring(0, 2) + encode(source) + sent.substring(RelayFrame.HEADER_BYTES));
    }

    private byte[] sign(String message, Bytes transaction) {
        return StunInput.sign(message.replace(NONCE, nonce), transaction, key);
    }

    /** Registers the UDP node, and returns the other datagrams that arrive first. The relay keeps their order. */
    private List<String> registerAndReceive() throws IOException {
        Bytes transaction = StunMessage.newTransaction();
        byte[] request = sign(registration(), transaction);
        member.send(new DatagramPacket(request, request.length, address));
        List<String> received = new ArrayList<>();
        while (true) {
            byte[] datagram = receive(member);
            StunMessage response = StunMessage.parse(datagram).orElse(null);
            assertTrue(response == null || (response.isSignedWith(key) && datagram.length <= request.length));
            if (response != null && Objects.equals(response.transaction(), transaction)) {
                nonce = text(response.attribute(StunMessage.NONCE).orElseThrow().toArray());
                if (response.type() != StunMessage.SUCCESS) {
                    received.addAll(registerAndReceive());
                }
                return received;
            }
            received.add(text(datagram));
        }
    }

    private void respondToClient(String response) throws IOException {
        try (var socket = new DatagramSocket(ANY_PORT)) {
            var source = (InetSocketAddress) socket.getLocalSocketAddress();
            var malicious = new RelayAddress(NodeId.of(3), "127.0.0.1:" + manager.port(), List.of(Endpoint.of(source)));
            loop.execute(() -> client.setRelays(List.of(malicious)));
            Bytes transaction = StunMessage.parse(receive(socket)).orElseThrow().transaction();
            Optional<StunMessage> signed = StunMessage.parse(StunInput.sign(response, transaction, clientKey));
            CompletableFuture.runAsync(
                            () -> {
                                signed.ifPresent(message -> client.onStunMessage(message, source));
                                client.setRelays(List.of());
                            },
                            loop)
                    .join();
        }
    }

    private static byte[] receive(DatagramSocket socket) throws IOException {
        byte[] buffer = new byte[RelayFrame.HEADER_BYTES + RelayFrame.MAX_PAYLOAD_BYTES];
        var packet = new DatagramPacket(buffer, buffer.length);
        socket.setSoTimeout(TIMEOUT_SECONDS * 1_000);
        socket.receive(packet);
        return Arrays.copyOf(buffer, packet.getLength());
    }

    @Override
    public void onFrame(NodeId source, ByteBuf frame) {}

    @Override
    public void onStatusChange() {}
}
