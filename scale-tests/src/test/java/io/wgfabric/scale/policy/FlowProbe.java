package io.wgfabric.scale.policy;

import io.wgfabric.scale.probe.Probe;
import io.wgfabric.scale.probe.ProbeSockets;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The client and server of TCP and UDP test flows on one host. It sends only when instructed, so that a test controls
 * which side of a connection sends first. A message is the 4-byte ID of its flow, padded in a large datagram.
 *
 * <ul>
 *   <li>{@code listen ADDRESS PORT}, for both protocols
 *   <li>{@code open ID PROTOCOL SOURCE DESTINATION PORT DATAGRAM_BYTES}
 *   <li>{@code request} and {@code push} send one message on each flow, as its client and as its server
 *   <li>{@code report} returns the IDs received since the last report; they are negative if the client received them
 *   <li>{@code reset} closes all flows
 * </ul>
 */
public final class FlowProbe extends Probe {
    private static final int MAX_DATAGRAM_BYTES = 8192;

    private final Map<Integer, SocketTask> clients = new ConcurrentHashMap<>();
    private final Map<Integer, SocketTask> servers = new ConcurrentHashMap<>();
    private final Set<InetSocketAddress> listeners = new HashSet<>();
    private final Queue<Closeable> connections = new ConcurrentLinkedQueue<>();
    private final Queue<Integer> received = new ConcurrentLinkedQueue<>();

    public FlowProbe(ProbeSockets sockets) {
        super(sockets);
    }

    @Override
    protected String execute(String[] words) throws IOException {
        switch (words[0]) {
            case "listen" -> listen(sockets.localEndpoint(words[1], Integer.parseInt(words[2])));
            case "open" -> open(words);
            case "request" -> clients.values().forEach(FlowProbe::send);
            case "push" -> servers.values().forEach(FlowProbe::send);
            case "report" -> {
                return Stream.generate(received::remove)
                        .limit(received.size())
                        .map(String::valueOf)
                        .collect(Collectors.joining(" "));
            }
            case "reset" -> {
                while (!connections.isEmpty()) {
                    connections.remove().close();
                }
                clients.clear();
                servers.clear();
            }
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        }
        return "";
    }

    private void listen(InetSocketAddress local) throws IOException {
        if (!listeners.add(local)) {
            return;
        }
        DatagramSocket datagrams = own(sockets.datagramSocket(local));
        start(() -> receive(datagrams));
        ServerSocket listener = own(sockets.listen(local));
        start(() -> {
            while (true) {
                Socket socket = track(listener.accept());
                start(() -> receive(socket));
            }
        });
    }

    private void open(String[] words) throws IOException {
        int id = Integer.parseInt(words[1]);
        InetSocketAddress source = sockets.localEndpoint(words[3], 0);
        var target = new InetSocketAddress(words[4], Integer.parseInt(words[5]));
        if (words[2].equals("udp")) {
            DatagramSocket socket = own(sockets.datagramSocket(source));
            connections.add(socket);
            clients.put(id, sender(socket, target, id, Integer.parseInt(words[6])));
            start(() -> receive(socket));
            return;
        }
        Socket socket = track(sockets.newSocket());
        socket.bind(source);
        clients.put(id, () -> {
            clients.remove(id);
            start(() -> {
                socket.connect(target);
                clients.put(id, sender(socket, id));
                receive(socket);
            });
        });
    }

    private Socket track(Socket socket) throws IOException {
        socket.setSoLinger(true, 0);
        socket.setTcpNoDelay(true);
        connections.add(own(socket));
        return socket;
    }

    private void receive(Socket socket) throws IOException {
        var in = new DataInputStream(socket.getInputStream());
        while (true) {
            int id = in.readInt();
            record(id, sender(socket, -id));
        }
    }

    private void receive(DatagramSocket socket) throws IOException {
        byte[] buffer = new byte[MAX_DATAGRAM_BYTES];
        while (true) {
            var packet = new DatagramPacket(buffer, buffer.length);
            socket.receive(packet);
            int id = ByteBuffer.wrap(buffer).getInt();
            if (Arrays.equals(Arrays.copyOf(buffer, packet.getLength()), message(id, packet.getLength()))) {
                record(id, sender(socket, packet.getSocketAddress(), -id, packet.getLength()));
            }
        }
    }

    private void record(int id, SocketTask reply) {
        if (id > 0) {
            servers.put(id, reply);
        }
        received.add(id);
    }

    private static SocketTask sender(Socket socket, int id) {
        return () -> socket.getOutputStream().write(message(id, Integer.BYTES));
    }

    private static SocketTask sender(DatagramSocket socket, SocketAddress target, int id, int bytes) {
        return () -> socket.send(new DatagramPacket(message(id, bytes), bytes, target));
    }

    /** The padding depends on the length, so that a truncated message is invalid. */
    private static byte[] message(int id, int bytes) {
        ByteBuffer message = ByteBuffer.allocate(bytes).putInt(id);
        while (message.hasRemaining()) {
            message.put((byte) message.remaining());
        }
        return message.array();
    }

    private static void send(SocketTask sender) {
        try {
            sender.run();
        } catch (IOException e) {
            // The flow is blocked or has no route. The test sees that its message does not arrive.
        }
    }
}
