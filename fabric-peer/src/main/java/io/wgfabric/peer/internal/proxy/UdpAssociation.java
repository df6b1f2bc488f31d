package io.wgfabric.peer.internal.proxy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.socksx.v5.Socks5AddressDecoder;
import io.netty.handler.codec.socksx.v5.Socks5AddressType;
import io.wgfabric.agent.internal.dns.InProcessResolver;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Relays the datagrams of one SOCKS5 client (RFC 1928, section 7). Each direction may have its own thread. */
final class UdpAssociation {
    /** The reserved field and the fragment number. Fragments are not supported, so all are zero. */
    private static final int PREFIX_BYTES = 3;

    private static final int MAX_DESTINATIONS = 256;

    private final SocketProvider overlay;
    private final DatagramSocket local;
    private final DatagramSocket remote;
    private final InetAddress clientAddress;
    private volatile int clientPort;

    /** The address in use for each host, least recently used first. Confined to the thread that forwards requests. */
    private final Map<String, InetAddress> destinations = new LinkedHashMap<>();

    /** @param clientPort 0 to take it from the first datagram */
    UdpAssociation(
            SocketProvider overlay,
            DatagramSocket local,
            DatagramSocket remote,
            InetAddress clientAddress,
            int clientPort) {
        this.overlay = overlay;
        this.local = local;
        this.remote = remote;
        this.clientAddress = clientAddress;
        this.clientPort = clientPort;
    }

    void forwardRequest(DatagramPacket packet) throws IOException {
        if (!packet.getAddress().equals(clientAddress) || (clientPort != 0 && packet.getPort() != clientPort)) {
            return;
        }
        ByteBuf request = Unpooled.wrappedBuffer(packet.getData(), 0, packet.getLength());
        InetSocketAddress destination = readHeader(request);
        clientPort = packet.getPort();
        InetAddress address = resolve(destination.getHostString());
        remote.send(new DatagramPacket(
                packet.getData(), request.readerIndex(), request.readableBytes(), address, destination.getPort()));
    }

    /** Stays with one replica of a service, until an answer shows that it is no longer one. */
    private InetAddress resolve(String host) throws UnknownHostException {
        List<InetAddress> addresses = overlay.resolve(host);
        InetAddress previous = destinations.remove(host);
        boolean mayBePartial = addresses.stream()
                        .filter(addresses.get(0).getClass()::isInstance)
                        .count()
                == InProcessResolver.MAX_REPLICAS;
        InetAddress address =
                previous != null && (mayBePartial || addresses.contains(previous)) ? previous : addresses.get(0);
        destinations.put(host, address);
        if (destinations.size() > MAX_DESTINATIONS) {
            destinations.remove(destinations.keySet().iterator().next());
        }
        return address;
    }

    private static InetSocketAddress readHeader(ByteBuf request) throws IOException {
        try {
            if (request.readMedium() == 0) {
                String host = Socks5AddressDecoder.DEFAULT.decodeAddress(
                        Socks5AddressType.valueOf(request.readByte()), request);
                return InetSocketAddress.createUnresolved(host, request.readUnsignedShort());
            }
        } catch (Exception e) {
            throw new IOException("malformed SOCKS5 datagram", e);
        }
        throw new IOException("fragmented SOCKS5 datagram");
    }

    void forwardReply(DatagramPacket packet) throws IOException {
        ByteBuf reply = Unpooled.buffer()
                .writeZero(PREFIX_BYTES)
                .writeByte(SocksHandler.typeOf(packet.getAddress()).byteValue())
                .writeBytes(packet.getAddress().getAddress())
                .writeShort(packet.getPort())
                .writeBytes(packet.getData(), 0, packet.getLength());
        try {
            local.send(new DatagramPacket(reply.array(), reply.readableBytes(), clientAddress, clientPort));
        } finally {
            reply.release();
        }
    }
}
