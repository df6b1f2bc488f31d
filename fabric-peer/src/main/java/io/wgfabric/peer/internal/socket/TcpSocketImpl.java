package io.wgfabric.peer.internal.socket;

import io.wgfabric.peer.internal.netstack.ConnectionInfo;
import io.wgfabric.peer.internal.netstack.Deadline;
import io.wgfabric.peer.internal.netstack.HelperChannel;
import io.wgfabric.peer.internal.netstack.Netstack;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketImpl;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/** A TCP connection or listener on the userspace stack. Thread-safe. */
final class TcpSocketImpl extends SocketImpl {
    private static final int MAX_WRITE_BYTES = 64 << 10;

    private final OverlaySockets sockets;
    private final SocketOptionValues options = new SocketOptionValues();
    private final Lock readLock = new ReentrantLock();
    private final Lock writeLock = new ReentrantLock();
    private volatile InetAddress localAddress = OverlaySockets.WILDCARD;
    private volatile @Nullable HelperChannel channel;
    private volatile @Nullable ReopeningChannel listener;
    private volatile @Nullable ConnectionInfo established;
    private volatile boolean inbound;
    private volatile boolean inputShutDown;
    private volatile boolean outputShutDown;
    private volatile boolean closed;

    TcpSocketImpl(OverlaySockets sockets) {
        this.sockets = sockets;
    }

    @Override
    protected void create(boolean stream) {
        // The helper has no socket until this one connects.
    }

    @Override
    protected void connect(String host, int remotePort) throws IOException {
        connect(InetSocketAddress.createUnresolved(host, remotePort), 0);
    }

    @Override
    protected void connect(InetAddress remote, int remotePort) throws IOException {
        connect(new InetSocketAddress(remote, remotePort), 0);
    }

    @Override
    protected void connect(SocketAddress destination, int timeoutMillis) throws IOException {
        Deadline deadline = Deadline.ofSocketTimeout(timeoutMillis);
        var remote = (InetSocketAddress) destination;
        if (localport != 0) {
            throw new BindException("A client socket of a peer cannot choose its local port");
        }
        setConnection(sockets.connect(remote, /* unframed= */ false, deadline, this::setChannel));
    }

    private void setInbound(Netstack.Connection connection) {
        inbound = true;
        setConnection(connection);
    }

    private void setConnection(Netstack.Connection connection) {
        ConnectionInfo info = connection.info();
        established = info;
        address = info.remote().getAddress();
        port = info.remote().getPort();
        localport = info.local().getPort();
        localAddress = info.local().getAddress();
        setChannel(connection.channel());
    }

    private synchronized void setChannel(HelperChannel opened) {
        channel = opened;
        if (closed) {
            opened.close();
        }
    }

    private HelperChannel channel() throws SocketException {
        HelperChannel current = channel;
        if (current == null || closed) {
            throw new SocketException(closed ? "Socket closed" : "Socket is not connected");
        }
        return current;
    }

    @Override
    protected void bind(InetAddress local, int localPort) throws IOException {
        sockets.requireBindable(local);
        address = local;
        localAddress = local;
        localport = localPort;
    }

    @Override
    protected synchronized void listen(int backlog) throws IOException {
        if (closed) {
            throw new SocketException("Socket closed");
        }
        localport = sockets.listen(localport);
        listener = new ReopeningChannel(
                sockets.netstack(), () -> sockets.netstack().accept(localport));
    }

    @Override
    protected void accept(SocketImpl accepted) throws IOException {
        ReopeningChannel source = Objects.requireNonNull(listener);
        ((TcpSocketImpl) accepted).setInbound(source.read(options.readDeadline(), ready -> {
            Netstack.Connection connection = Netstack.Connection.receive(ready, Deadline.NONE);
            source.detach();
            return connection;
        }));
    }

    @Override
    protected InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] single = new byte[1];
                return read(single, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(single[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                return length == 0 ? 0 : receive(ByteBuffer.wrap(bytes, offset, length));
            }

            @Override
            public int available() throws IOException {
                return TcpSocketImpl.this.available();
            }
        };
    }

    private int receive(ByteBuffer destination) throws IOException {
        readLock.lock();
        try {
            return inputShutDown && !closed ? -1 : channel().read(destination, options.readDeadline());
        } catch (SocketException e) {
            if (inputShutDown && !closed) {
                return -1;
            }
            throw closed ? new SocketException("Socket closed") : e;
        } finally {
            readLock.unlock();
        }
    }

    @Override
    protected int available() throws IOException {
        if (inputShutDown || !readLock.tryLock()) {
            return 0;
        }
        try {
            return channel().available();
        } finally {
            readLock.unlock();
        }
    }

    @Override
    protected OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int single) throws IOException {
                write(new byte[] {(byte) single}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                send(ByteBuffer.wrap(bytes, offset, length));
            }
        };
    }

    private void send(ByteBuffer data) throws IOException {
        writeLock.lock();
        try {
            for (int end = data.limit(); data.position() < end; ) {
                if (outputShutDown) {
                    throw new SocketException("Socket output is shut down");
                }
                channel()
                        .send(
                                data.limit(data.position() + Math.min(end - data.position(), MAX_WRITE_BYTES)),
                                Deadline.NONE);
            }
        } finally {
            writeLock.unlock();
        }
    }

    @Override
    protected void shutdownInput() throws IOException {
        inputShutDown = true;
        channel().shutdownInput();
    }

    @Override
    protected void shutdownOutput() throws IOException {
        outputShutDown = true;
        channel().send(ByteBuffer.allocate(0), Deadline.NONE);
    }

    @Override
    protected void sendUrgentData(int data) throws IOException {
        throw new SocketException("Urgent data is not supported");
    }

    @Override
    public void setOption(int id, Object value) throws SocketException {
        options.set(id, value);
    }

    @Override
    protected <T> void setOption(SocketOption<T> option, T value) throws IOException {
        options.set(SocketOptionValues.idOf(option), value);
    }

    @Override
    public Object getOption(int id) throws SocketException {
        return id == SO_BINDADDR ? localAddress : options.get(id);
    }

    @Override
    protected <T> T getOption(SocketOption<T> option) throws IOException {
        if (established != null && new ConnectionOption(sockets, inbound).equals(option)) {
            return option.type().cast(established);
        }
        return option.type().cast(options.get(SocketOptionValues.idOf(option)));
    }

    @Override
    protected Set<SocketOption<?>> supportedOptions() {
        return SocketOptionValues.IDS.keySet();
    }

    @Override
    protected synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        if (listener != null) {
            listener.close();
            sockets.stopListening(localport);
        }
        if (port != 0 && options.get(SO_LINGER).equals(0)) {
            sockets.netstack().reset(localport, new InetSocketAddress(address, port));
            // That request fails without a free file descriptor.
            Optional.ofNullable(channel).ifPresent(HelperChannel::abort);
        }
        Optional.ofNullable(channel).ifPresent(HelperChannel::close);
    }
}
