package io.wgfabric.jgroups;

import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.jgroups.util.DefaultSocketFactory;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * Gives JGroups sockets that have completed a mutual TLS 1.3 handshake. JGroups' own TLS support handshakes on its only
 * acceptor thread, where one silent client blocks all others, and never gives up on a silent connection.
 */
final class TlsSocketFactory extends DefaultSocketFactory {
    static final int MAX_HANDSHAKES = 64;

    private static final System.Logger LOG = System.getLogger(TlsSocketFactory.class.getName());
    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(100);
    private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);

    private final SSLContext context;
    private final ThreadFactory threads = new DefaultThreadFactory("fabric-jgroups-tls", true, true);
    private final AtomicLong nextWarningNanos = new AtomicLong(System.nanoTime());

    TlsSocketFactory(SSLContext context) {
        this.context = context;
    }

    @Override
    public Socket createSocket(String service) {
        return new TlsSocket();
    }

    @Override
    public ServerSocket createServerSocket(String service) throws IOException {
        return new TlsServerSocket();
    }

    /** A TCP socket whose streams are encrypted. Closing it never blocks, and wakes a blocked writer. */
    private final class TlsSocket extends Socket {
        private volatile @Nullable SSLSocket tls;

        @Override
        public void connect(SocketAddress address, int timeoutMillis) throws IOException {
            super.connect(address, timeoutMillis);
            try {
                handshake(true);
            } catch (SSLHandshakeException e) {
                long now = System.nanoTime();
                if (e.getCause() instanceof CertificateException && now - nextWarningNanos.get() >= 0) {
                    nextWarningNanos.set(now + WARNING_INTERVAL.toNanos());
                    LOG.log(System.Logger.Level.WARNING, "Cannot connect to {0}: {1}", address, e.getMessage());
                }
                throw e;
            }
        }

        void handshake(boolean client) throws IOException {
            var deadline = new CompletableFuture<Boolean>();
            var unused = deadline.completeOnTimeout(true, HANDSHAKE_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                    .thenAccept(expired -> Util.close(expired ? this : null));
            try {
                setTcpNoDelay(true);
                SSLSocket layer = (SSLSocket) context.getSocketFactory()
                        .createSocket(this, getInetAddress().getHostAddress(), getPort(), true);
                layer.setUseClientMode(client);
                layer.setEnabledProtocols(new String[] {"TLSv1.3"});
                layer.setNeedClientAuth(true);
                layer.startHandshake();
                setSoTimeout((int) TcpStack.SILENCE_TIMEOUT.toMillis());
                tls = layer;
            } finally {
                deadline.complete(false);
            }
        }

        /** Members send heartbeats, so a read that fails or times out closes the connection. */
        @Override
        public InputStream getInputStream() throws IOException {
            SSLSocket layer = tls;
            if (layer == null) {
                return super.getInputStream(); // for the TLS layer itself
            }
            return new FilterInputStream(layer.getInputStream()) {
                @Override
                public int read(byte[] buffer, int offset, int length) throws IOException {
                    try {
                        int count = super.read(buffer, offset, length);
                        if (count < 0) {
                            throw new EOFException("closed by the peer");
                        }
                        return count;
                    } catch (IOException e) {
                        throw abort(e);
                    }
                }
            };
        }

        @Override
        public OutputStream getOutputStream() throws IOException {
            SSLSocket layer = tls;
            if (layer == null) {
                return super.getOutputStream();
            }
            return new FilterOutputStream(layer.getOutputStream()) {
                @Override
                public void write(byte[] buffer, int offset, int length) throws IOException {
                    try {
                        out.write(buffer, offset, length);
                    } catch (IOException e) {
                        throw abort(e);
                    }
                }
            };
        }

        /** Closes the socket and returns an exception of the type that JGroups treats as an ordinary disconnect. */
        private SocketException abort(IOException cause) {
            Util.close(this);
            var disconnect = new SocketException(cause.getMessage());
            disconnect.initCause(cause);
            return disconnect;
        }
    }

    /** Handshakes concurrently, and accepts only authenticated connections. */
    private final class TlsServerSocket extends ServerSocket {
        private final BlockingDeque<Socket> handshaking = new LinkedBlockingDeque<>(MAX_HANDSHAKES);
        private final BlockingQueue<Socket> authenticated = new LinkedBlockingQueue<>(MAX_HANDSHAKES);

        TlsServerSocket() throws IOException {}

        @Override
        public void bind(SocketAddress address, int backlog) throws IOException {
            super.bind(address, Math.max(backlog, MAX_HANDSHAKES));
            threads.newThread(this::listen).start();
        }

        private void listen() {
            while (!isClosed()) {
                var socket = new TlsSocket();
                try {
                    implAccept(socket);
                } catch (IOException e) {
                    LockSupport.parkNanos(ACCEPT_RETRY_DELAY.toNanos());
                    continue;
                }
                // Evicting the oldest handshake keeps silent clients from locking members out.
                while (!handshaking.offerLast(socket)) {
                    Util.close(handshaking.pollFirst());
                }
                threads.newThread(() -> authenticate(socket)).start();
            }
        }

        private void authenticate(TlsSocket socket) {
            try {
                socket.handshake(false);
                if (!authenticated.offer(socket) || isClosed()) {
                    socket.close();
                }
            } catch (IOException e) {
                LOG.log(System.Logger.Level.DEBUG, "Rejected {0}: {1}", socket.getInetAddress(), e.getMessage());
                Util.close(socket);
            } finally {
                handshaking.remove(socket);
            }
        }

        /** Blocks until a peer has authenticated. JGroups ends the wait by interrupting the thread. */
        @Override
        public Socket accept() throws IOException {
            try {
                return authenticated.take();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new SocketException("the listener is closed");
            }
        }

        @Override
        public void close() throws IOException {
            super.close();
            handshaking.forEach(Util::close);
            authenticated.forEach(Util::close);
        }
    }
}
