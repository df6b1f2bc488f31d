package io.wgfabric.scale.userspace;

import io.wgfabric.agent.internal.local.ExitNodeSelector;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import io.wgfabric.scale.probe.Probe;
import io.wgfabric.scale.probe.ProbeSockets;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.PortUnreachableException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;

/**
 * Makes single requests: {@code service NAME PORT}, which tries all addresses,
 * {@code tcp HOST PORT}, {@code udp ADDRESS PORT}, {@code resolve NAME} and {@code exit-node
 * NAME|off}. The result is {@code ok}, a list of addresses, {@code refused}, {@code silent}, {@code unroutable} or {@code
 * unknown}.
 */
public final class RequestProbe extends Probe {
    private static final int TIMEOUT_MILLIS = 2_000;

    public RequestProbe(ProbeSockets sockets) {
        super(sockets);
    }

    @Override
    protected String execute(String[] words) throws IOException {
        try {
            switch (words[0]) {
                case "tcp" -> connect(target(words));
                case "service" -> connect(InetSocketAddress.createUnresolved(words[1], Integer.parseInt(words[2])));
                case "udp" -> exchange(target(words));
                case "exit-node" -> selectExitNode(words[1]);
                case "resolve" -> {
                    return sockets.resolve(words[1]).stream()
                            .map(Address::of)
                            .toList()
                            .toString();
                }
                default -> throw new IllegalArgumentException("unknown command: " + words[0]);
            }
            return "ok";
        } catch (ConnectException | PortUnreachableException e) {
            return "refused";
        } catch (SocketTimeoutException e) {
            return "silent";
        } catch (NoRouteToHostException e) {
            return "unroutable";
        } catch (UnknownHostException e) {
            return "unknown";
        }
    }

    private InetSocketAddress target(String[] words) throws UnknownHostException {
        return new InetSocketAddress(sockets.resolve(words[1]).get(0), Integer.parseInt(words[2]));
    }

    private void connect(InetSocketAddress target) throws IOException {
        try (Socket socket = sockets.newSocket()) {
            socket.connect(target, TIMEOUT_MILLIS);
        }
    }

    private void exchange(InetSocketAddress target) throws IOException {
        try (DatagramSocket socket = sockets.datagramSocket(new InetSocketAddress(0))) {
            var packet = new DatagramPacket(new byte[1], 1, target);
            socket.connect(target);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.send(packet);
            socket.receive(packet);
        }
    }

    private static void selectExitNode(String name) throws IOException {
        var store = new LocalNodeStore(PeerApplicationMain.dataDirectory());
        if (name.equals("off")) {
            ExitNodeSelector.clear(store);
        } else {
            ExitNodeSelector.select(store, name);
        }
    }
}
