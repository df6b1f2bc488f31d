package io.wgfabric.javalin.internal;

import io.wgfabric.manager.internal.storage.ReverseProxySettings;
import io.wgfabric.protocol.internal.ratelimit.ClientIpNormalizer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.io.AbstractEndPoint;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ArrayUtil;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.eclipse.jetty.util.thread.Scheduler;
import org.jspecify.annotations.Nullable;

/**
 * Admits only as many TLS handshakes as the server can finish. Only a few threads answer new clients, which leaves
 * CPU time for established connections and Raft. Other clients wait in a {@link HandshakeQueue}, and are shed before any
 * cryptography if their turn does not come. A turn covers only the server's own work, so a slow client cannot prolong it.
 * Thread-safe.
 */
final class HandshakeLimiter {
    enum Outcome {
        ADMITTED,
        SHED,
        ABANDONED
    }

    /**
     * A fatal {@code user_canceled} alert (RFC 8446 section 6.1). Unlike a plain close, it makes agents back off. Unlike
     * {@code internal_error}, it is not what a proxy sends that has no certificate for the requested name.
     */
    private static final byte[] OVERLOAD_ALERT = {21, 3, 3, 0, 2, 2, 90};

    /** Ends the turn of a thread that has gone on to handle the client's first request, which may block. */
    private static final Duration MAX_TURN = Duration.ofMillis(250);

    /** Fits a ClientHello with a post-quantum key share. TLS reads the rest of a longer one itself. */
    private static final int HELLO_BYTES = 4 << 10;

    /** How long refused connections are collected. Most ClientHellos arrive meanwhile, and then cause no reset. */
    private static final Duration HELLO_DELAY = Duration.ofMillis(100);

    private static final int MAX_REFUSED = 512;
    private static final int MAX_OPERATOR_ADDRESSES = 256;

    private final ReverseProxySettings proxies;
    private final ProxyProtocolFactory proxyProtocol;
    private final Map<Outcome, LongAdder> counts = new EnumMap<>(Outcome.class);

    // Guarded by this.
    private final HandshakeQueue<QueuedConnection> queue;
    private final Set<String> operatorAddresses = new LinkedHashSet<>();
    private final List<SocketChannel> refused = new ArrayList<>();
    private int freeTurns;

    HandshakeLimiter(int concurrency, int capacity, ReverseProxySettings proxies) {
        this.proxies = proxies;
        proxyProtocol = new ProxyProtocolFactory(proxies);
        freeTurns = concurrency;
        queue = new HandshakeQueue<>(capacity);
        Stream.of(Outcome.values()).forEach(outcome -> counts.put(outcome, new LongAdder()));
    }

    LongAdder count(Outcome outcome) {
        return Objects.requireNonNull(counts.get(outcome));
    }

    /** Prefers further handshakes from an address at which an operator has authenticated, like those from this host. */
    synchronized void addOperatorAddress(String address) {
        operatorAddresses.remove(address);
        operatorAddresses.add(address);
        if (operatorAddresses.size() > MAX_OPERATOR_ADDRESSES) {
            operatorAddresses.remove(operatorAddresses.iterator().next());
        }
    }

    /** Returns a factory for TLS connections whose handshakes wait for their turn. */
    SslConnectionFactory connectionFactory(SslContextFactory.Server ssl, String nextProtocol) {
        return new SslConnectionFactory(ssl, nextProtocol) {
            @Override
            protected SslConnection newSslConnection(Connector connector, EndPoint endPoint, SSLEngine engine) {
                return new QueuedConnection(connector, ssl, endPoint, engine);
            }
        };
    }

    /** Returns a connector that sheds a connection before Jetty sets it up, if its turn would not come anyway. */
    ServerConnector connector(Server server, ConnectionFactory... protocols) {
        ConnectionFactory[] factories = proxies.proxyProtocolFrom().isEmpty()
                ? protocols
                : ArrayUtil.prependToArray(proxyProtocol, protocols, ConnectionFactory.class);
        return new ServerConnector(server, factories) {
            @Override
            protected SelectorManager newSelectorManager(Executor executor, Scheduler scheduler, int selectors) {
                return new ServerConnectorManager(executor, scheduler, selectors) {
                    @Override
                    public void accept(SelectableChannel channel) {
                        SocketChannel client = (SocketChannel) channel;
                        if (admits(
                                client.socket().getInetAddress(),
                                client.socket().getLocalAddress())) {
                            super.accept(channel);
                        } else {
                            refuse(client, scheduler);
                        }
                    }

                    @Override
                    protected void doStop() throws Exception {
                        super.doStop();
                        shedRefused();
                    }
                };
            }
        };
    }

    private synchronized boolean admits(InetAddress remote, InetAddress local) {
        String address = ClientIpNormalizer.normalize(remote.getHostAddress());
        // The client of a pass-through proxy is not known yet.
        return proxies.acceptsProxyHeader(remote.getHostAddress()) || queue.admits(address, isPreferred(remote, local));
    }

    /** A proxy is never preferred, even on this host, because anyone can make it connect. */
    synchronized boolean isPreferred(InetAddress remote, InetAddress local) {
        String address = remote.getHostAddress();
        return (remote.equals(local) || operatorAddresses.contains(ClientIpNormalizer.normalize(address)))
                && !proxies.isProxy(address);
    }

    private void refuse(SocketChannel client, Scheduler scheduler) {
        int count;
        synchronized (this) {
            refused.add(client);
            count = refused.size();
        }
        if (count == 1) {
            scheduler.schedule(this::shedRefused, HELLO_DELAY);
        } else if (count >= MAX_REFUSED) {
            shedRefused();
        }
    }

    private void shedRefused() {
        List<SocketChannel> clients;
        synchronized (this) {
            clients = List.copyOf(refused);
            refused.clear();
        }
        ByteBuffer hello = ByteBuffer.allocate(HELLO_BYTES);
        for (SocketChannel client : clients) {
            try (client) {
                client.read(hello.clear());
                client.write(ByteBuffer.wrap(OVERLOAD_ALERT));
                count(Outcome.SHED).increment();
            } catch (IOException e) {
                count(Outcome.ABANDONED).increment();
            }
        }
    }

    private synchronized void enqueue(QueuedConnection connection, InetAddress remote, InetAddress local) {
        String address = ClientIpNormalizer.normalize(remote.getHostAddress());
        queue.add(connection, address, isPreferred(remote, local), System.nanoTime());
    }

    /** Starts a turn if one is free, and sheds the handshakes that cannot wait any longer. */
    private void dispatch(int endedTurns) {
        QueuedConnection next;
        List<QueuedConnection> excess;
        synchronized (this) {
            freeTurns += endedTurns;
            next = freeTurns > 0 ? queue.poll() : null;
            freeTurns -= next == null ? 0 : 1;
            excess = queue.removeExcess(System.nanoTime());
        }
        if (next != null) {
            next.startTurn();
        }
        excess.forEach(QueuedConnection::shed);
    }

    /** A TLS connection that waits for a turn whenever it has input, until it has answered the ClientHello. */
    private final class QueuedConnection extends SslConnection {
        /** More than a HelloRetryRequest with a cookie, after which the expensive work is still to come. */
        private static final int MIN_RESPONSE_BYTES = 256;

        private final Scheduler scheduler;
        private volatile boolean isAdmitted;

        /** What was read in search of a PROXY header. TLS would answer it without waiting for a turn. */
        private volatile byte[] earlyInput = new byte[0];

        QueuedConnection(Connector connector, SslContextFactory ssl, EndPoint endPoint, SSLEngine engine) {
            super(connector.getByteBufferPool(), connector.getExecutor(), ssl, endPoint, engine);
            scheduler = connector.getScheduler();
        }

        @Override
        public void onUpgradeTo(ByteBuffer input) {
            earlyInput = BufferUtil.toArray(input);
        }

        @Override
        public void onOpen() {
            super.onOpen();
            if (earlyInput.length > 0) {
                EndPoint socket = getEndPoint() instanceof EndPoint.Wrapper proxied ? proxied.unwrap() : getEndPoint();
                ((AbstractEndPoint) socket).getFillInterest().fillable();
            }
        }

        @Override
        public void onFillable() {
            if (getBytesOut() < MIN_RESPONSE_BYTES
                    && getEndPoint().getRemoteSocketAddress() instanceof InetSocketAddress remote
                    && getEndPoint().getLocalSocketAddress() instanceof InetSocketAddress local) {
                enqueue(this, remote.getAddress(), local.getAddress());
                dispatch(0);
            } else {
                super.onFillable();
            }
        }

        void startTurn() {
            AtomicBoolean hasEnded = new AtomicBoolean();
            Runnable endTurn = () -> dispatch(hasEnded.getAndSet(true) ? 0 : 1);
            Scheduler.Task timeout = scheduler.schedule(endTurn, MAX_TURN);
            try {
                getExecutor().execute(() -> {
                    respond();
                    timeout.cancel();
                    endTurn.run();
                });
            } catch (RejectedExecutionException e) {
                shed();
            }
        }

        private void respond() {
            if (!isAdmitted) {
                ByteBuffer hello = readHello();
                if (hello == null) {
                    return;
                }
                if (!proxyProtocol.admits(getEndPoint(), hello)) {
                    getEndPoint().close();
                    return;
                }
                isAdmitted = true;
                count(Outcome.ADMITTED).increment();
                super.onUpgradeTo(hello);
            }
            super.onFillable();
        }

        void shed() {
            // Closing a socket with unread input would reset it, and the client could lose the alert.
            if (readHello() != null) {
                count(Outcome.SHED).increment();
                getEndPoint().write(Callback.from(() -> getEndPoint().close()), ByteBuffer.wrap(OVERLOAD_ALERT));
            }
        }

        /** Returns the input that has arrived. Closes the connection and returns null if the client has given up. */
        private @Nullable ByteBuffer readHello() {
            ByteBuffer hello = BufferUtil.allocate(earlyInput.length + HELLO_BYTES);
            BufferUtil.append(hello, earlyInput);
            earlyInput = new byte[0];
            try {
                getEndPoint().fill(hello);
                // Only a second read shows whether the end of the stream follows.
                if (getEndPoint().fill(hello) >= 0) {
                    return hello;
                }
                getEndPoint().close();
            } catch (IOException e) {
                getEndPoint().close(e);
            }
            count(Outcome.ABANDONED).add(hello.hasRemaining() ? 1 : 0);
            return null;
        }
    }
}
