package io.wgfabric.examples;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;

/** Finds ephemeral TCP ports for servers that must know their port before they bind it. */
final class LoopbackPorts {
    private LoopbackPorts() {}

    /** Returns distinct ports that are free on the host, in ascending order. */
    static List<String> find(String host, int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            while (sockets.size() < count) {
                sockets.add(new ServerSocket(0, 1, InetAddress.getByName(host)));
            }
            return sockets.stream()
                    .map(ServerSocket::getLocalPort)
                    .sorted()
                    .map(String::valueOf)
                    .toList();
        } finally {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        }
    }
}
