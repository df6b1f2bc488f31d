package io.wgfabric.peer.internal.proxy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;

/** Processes received datagrams. */
interface DatagramHandler {
    /** Handles a packet, which is valid only during the call. A failure drops it. */
    void handle(DatagramPacket packet) throws IOException;

    /** Receives until the socket fails, times out or is closed. */
    static void receiveAll(DatagramSocket socket, DatagramHandler handler) throws IOException {
        byte[] buffer = new byte[ProxyLimits.MAX_DATAGRAM_BYTES];
        while (!socket.isClosed()) {
            var packet = new DatagramPacket(buffer, buffer.length);
            socket.receive(packet);
            SocketTask.runQuietly(() -> handler.handle(packet));
        }
    }
}
