package io.wgfabric.peer.internal.proxy;

import io.netty.handler.codec.socksx.v5.DefaultSocks5CommandResponse;
import io.netty.handler.codec.socksx.v5.DefaultSocks5InitialResponse;
import io.netty.handler.codec.socksx.v5.DefaultSocks5PasswordAuthResponse;
import io.netty.handler.codec.socksx.v5.Socks5AddressType;
import io.netty.handler.codec.socksx.v5.Socks5AuthMethod;
import io.netty.handler.codec.socksx.v5.Socks5CommandRequest;
import io.netty.handler.codec.socksx.v5.Socks5CommandRequestDecoder;
import io.netty.handler.codec.socksx.v5.Socks5CommandStatus;
import io.netty.handler.codec.socksx.v5.Socks5CommandType;
import io.netty.handler.codec.socksx.v5.Socks5InitialRequest;
import io.netty.handler.codec.socksx.v5.Socks5InitialRequestDecoder;
import io.netty.handler.codec.socksx.v5.Socks5Message;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthRequest;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthRequestDecoder;
import io.netty.handler.codec.socksx.v5.Socks5PasswordAuthStatus;
import io.netty.handler.codec.socksx.v5.Socks5ServerEncoder;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.ConnectException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import org.jspecify.annotations.Nullable;

/** Serves the commands CONNECT and UDP ASSOCIATE of SOCKS5 (RFC 1928). */
final class SocksHandler implements ProxySession.Handler {
    private final SocketProvider overlay;
    private final @Nullable SocksCredential credential;

    /**
     * @param credential what a client must present, or null to serve any client. It disables UDP ASSOCIATE, because
     *     datagrams carry no credential.
     */
    SocksHandler(SocketProvider overlay, @Nullable SocksCredential credential) {
        this.overlay = overlay;
        this.credential = credential;
    }

    @Override
    public void serve(ProxySession session) throws IOException {
        Connection client = session.client();
        if (!authenticate(client)) {
            client.shutdownAndDrain();
            return;
        }
        var request = MessageCodec.readOne(client, new Socks5CommandRequestDecoder(), Socks5CommandRequest.class);
        if (request.type().equals(Socks5CommandType.CONNECT)) {
            connect(session, InetSocketAddress.createUnresolved(request.dstAddr(), request.dstPort()));
        } else if (request.type().equals(Socks5CommandType.UDP_ASSOCIATE) && credential == null) {
            associate(session, request.dstPort());
        } else {
            reject(client, Socks5CommandStatus.COMMAND_UNSUPPORTED);
        }
    }

    private boolean authenticate(Connection client) throws IOException {
        var greeting = MessageCodec.readOne(client, new Socks5InitialRequestDecoder(), Socks5InitialRequest.class);
        Socks5AuthMethod method = credential == null ? Socks5AuthMethod.NO_AUTH : Socks5AuthMethod.PASSWORD;
        if (!greeting.authMethods().contains(method)) {
            send(client, new DefaultSocks5InitialResponse(Socks5AuthMethod.UNACCEPTED));
            return false;
        }
        send(client, new DefaultSocks5InitialResponse(method));
        if (credential == null) {
            return true;
        }
        var login =
                MessageCodec.readOne(client, new Socks5PasswordAuthRequestDecoder(), Socks5PasswordAuthRequest.class);
        boolean valid = credential.matches(login.username(), login.password());
        var status = valid ? Socks5PasswordAuthStatus.SUCCESS : Socks5PasswordAuthStatus.FAILURE;
        send(client, new DefaultSocks5PasswordAuthResponse(status));
        return valid;
    }

    private void connect(ProxySession session, InetSocketAddress destination) throws IOException {
        Connection server;
        try {
            server = session.connect(overlay, destination);
        } catch (IOException e) {
            reject(session.client(), statusOf(e));
            return;
        }
        accept(
                session.client(),
                server.socket().getLocalAddress(),
                server.socket().getLocalPort());
        session.relay(server);
    }

    /** Relays datagrams until the client closes its TCP connection. */
    private void associate(ProxySession session, int clientPort) throws IOException {
        Connection client = session.client();
        client.reserve(2 * ProxyLimits.MAX_DATAGRAM_BYTES);
        try (var local = new DatagramSocket(0, client.socket().getLocalAddress());
                DatagramSocket remote = overlay.newDatagramSocket(new InetSocketAddress(0))) {
            var association =
                    new UdpAssociation(overlay, local, remote, client.socket().getInetAddress(), clientPort);
            SocketTask.start(() -> DatagramHandler.receiveAll(local, association::forwardRequest));
            SocketTask.start(() -> DatagramHandler.receiveAll(remote, association::forwardReply));
            accept(client, local.getLocalAddress(), local.getLocalPort());
            client.drain(0);
        }
    }

    private static Socks5CommandStatus statusOf(IOException failure) {
        if (failure instanceof ConnectException) {
            return Socks5CommandStatus.CONNECTION_REFUSED;
        }
        return failure instanceof NoRouteToHostException
                ? Socks5CommandStatus.NETWORK_UNREACHABLE
                : Socks5CommandStatus.HOST_UNREACHABLE;
    }

    static Socks5AddressType typeOf(InetAddress address) {
        return address instanceof Inet4Address ? Socks5AddressType.IPv4 : Socks5AddressType.IPv6;
    }

    private static void accept(Connection client, InetAddress bound, int port) throws IOException {
        send(
                client,
                new DefaultSocks5CommandResponse(
                        Socks5CommandStatus.SUCCESS, typeOf(bound), NetUtil.toAddressString(bound), port));
    }

    private static void reject(Connection client, Socks5CommandStatus status) throws IOException {
        send(client, new DefaultSocks5CommandResponse(status, Socks5AddressType.IPv4));
        client.shutdownAndDrain();
    }

    private static void send(Connection client, Socks5Message message) throws IOException {
        MessageCodec.writeOne(client, Socks5ServerEncoder.DEFAULT, message);
    }
}
