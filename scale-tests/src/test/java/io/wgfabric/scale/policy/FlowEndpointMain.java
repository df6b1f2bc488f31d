package io.wgfabric.scale.policy;

import io.wgfabric.api.net.Address;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The client and server of TCP and UDP test flows on one host. It executes one command per input line and sends only when
 * instructed, so that a test controls which side of a connection sends first. Every message is the 4-byte ID of its flow.
 *
 * <ul>
 *   <li>{@code listen ADDRESS PORT}, for both protocols
 *   <li>{@code open ID PROTOCOL SOURCE DESTINATION PORT}
 *   <li>{@code request} and {@code push} send one message on each flow, as its client and as its server
 *   <li>{@code report} prints the IDs received since the last report; they are negative if the client received them
 *   <li>{@code reset} closes all flows
 * </ul>
 */
final class FlowEndpointMain {
    private final Selector selector = Selector.open();
    private final Map<Integer, Sender> clients = new HashMap<>();
    private final Map<Integer, Sender> servers = new HashMap<>();
    private final List<SelectableChannel> connections = new ArrayList<>();
    private final Set<Integer> received = new TreeSet<>();

    private interface Sender {
        void send(ByteBuffer message) throws IOException;
    }

    private FlowEndpointMain() throws IOException {}

    public static void main(String[] args) throws IOException {
        FlowEndpointMain endpoint = new FlowEndpointMain();
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            endpoint.execute(line.split(" ", -1));
        }
    }

    private void execute(String[] words) throws IOException {
        switch (words[0]) {
            case "listen" -> {
                register(ServerSocketChannel.open().bind(address(words[1], words[2]), 1000), SelectionKey.OP_ACCEPT);
                register(DatagramChannel.open().bind(address(words[1], words[2])), SelectionKey.OP_READ);
            }
            case "open" ->
                open(Integer.parseInt(words[1]), words[2], address(words[3], "0"), address(words[4], words[5]));
            case "request" -> clients.forEach(FlowEndpointMain::send);
            case "push" -> servers.forEach((id, sender) -> send(-id, sender));
            case "report" -> {
                for (int ready = 1; ready > 0; ) {
                    ready = selector.selectNow(this::handle);
                }
                System.out.println(received.stream().map(String::valueOf).collect(Collectors.joining(" ")));
                received.clear();
            }
            case "reset" -> {
                for (SelectableChannel connection : connections) {
                    connection.close();
                }
                connections.clear();
                clients.clear();
                servers.clear();
            }
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        }
    }

    private void open(int id, String protocol, InetSocketAddress source, InetSocketAddress target) throws IOException {
        if (protocol.equals("udp")) {
            DatagramChannel channel = DatagramChannel.open().bind(source);
            connections.add(register(channel, SelectionKey.OP_READ));
            clients.put(id, message -> channel.send(message, target));
            return;
        }
        SocketChannel channel = track(SocketChannel.open().bind(source));
        clients.put(id, message -> {
            boolean started = channel.isConnected() || channel.isConnectionPending();
            if (started ? channel.finishConnect() : channel.connect(target)) {
                register(channel, SelectionKey.OP_READ);
                channel.write(message);
            }
        });
    }

    private SocketChannel track(SocketChannel channel) throws IOException {
        channel.setOption(StandardSocketOptions.SO_LINGER, 0).setOption(StandardSocketOptions.TCP_NODELAY, true);
        connections.add(channel.configureBlocking(false));
        return channel;
    }

    private void handle(SelectionKey key) {
        ByteBuffer message = ByteBuffer.allocate(Integer.BYTES);
        try {
            if (key.channel() instanceof ServerSocketChannel listener) {
                register(track(listener.accept()), SelectionKey.OP_READ);
            } else if (key.channel() instanceof DatagramChannel channel) {
                SocketAddress sender = channel.receive(message);
                record(message, reply -> channel.send(reply, sender));
            } else if (key.channel() instanceof SocketChannel channel && channel.read(message) >= 0) {
                record(message, channel::write);
            } else {
                key.cancel();
            }
        } catch (IOException e) {
            key.cancel();
        }
    }

    private void record(ByteBuffer message, Sender replies) {
        int id = message.getInt(0);
        received.add(id);
        if (id > 0) {
            servers.put(id, replies);
        }
    }

    private static void send(int id, Sender sender) {
        try {
            sender.send(ByteBuffer.allocate(Integer.BYTES).putInt(0, id));
        } catch (IOException e) {
            // The flow is blocked or has no route. The test sees that its message does not arrive.
        }
    }

    private SelectableChannel register(SelectableChannel channel, int operation) throws IOException {
        return channel.configureBlocking(false).register(selector, operation).channel();
    }

    private static InetSocketAddress address(String address, String port) {
        return new InetSocketAddress(Address.parse(address).toInetAddress(), Integer.parseInt(port));
    }
}
