package io.wgfabric.jgroups.internal.transport;

import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.transport.MemberConnection.Frame;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * Maintains one connection to every reachable member. Each known address is dialed until its member is connected.
 * Members also tell each other whom they are connected to, so one working address is enough to find the rest.
 * Thread-safe.
 */
final class ConnectionManager {
    private static final System.Logger LOG = System.getLogger(ConnectionManager.class.getName());
    private static final int MAX_TARGETS = 256;
    private static final Duration MIN_DIAL_DELAY = Duration.ofMillis(100);

    /** The longest delay between attempts to connect, and the interval at which addresses and certificates are checked. */
    private static final Duration MAX_DIAL_DELAY = Duration.ofSeconds(1);

    /**
     * How long a host is assumed to be the member that last responded there. Its name or address can move to another.
     */
    private static final Duration IDENTITY_LIFETIME = Duration.ofSeconds(5);

    private static final Duration FLUSH_TIMEOUT = Duration.ofMillis(250);

    /** An address at which a member may listen. */
    private static final class DialTarget {
        /** The name of the member that last responded here. */
        volatile @Nullable String member;

        volatile boolean dialing;
        volatile int failures;
        volatile long nextDialNanos = System.nanoTime();

        /** Returns the member that is assumed to be here. A JGroups address never moves to another process. */
        @Nullable String memberAt(SocketAddress address) {
            boolean expired = System.nanoTime() - nextDialNanos >= IDENTITY_LIFETIME.toNanos();
            return expired && address instanceof InetSocketAddress ? null : member;
        }
    }

    private final MemberNetwork network;
    private final Handshake local;
    private final MemberAuthenticator authenticator;
    private final BiConsumer<MemberId, byte[]> receiver;
    private final Runnable onChange;
    private final ExecutorService threads =
            Executors.newCachedThreadPool(new DefaultThreadFactory("fabric-raft-io", true, true));
    private final Semaphore wakeups = new Semaphore(0);
    private final Map<SocketAddress, DialTarget> targets = new HashMap<>();

    /** The connections by member name. Replaced on every change. */
    private volatile Map<String, MemberConnection> connections = Map.of();

    private volatile boolean closed;
    private @Nullable Closeable listener;

    /**
     * @param receiver gets each message on the thread that reads its connection. An exception closes the connection
     * @param onChange runs when a member has connected or disconnected, and must not block
     */
    ConnectionManager(
            MemberNetwork network,
            Handshake local,
            MemberAuthenticator authenticator,
            BiConsumer<MemberId, byte[]> receiver,
            Runnable onChange) {
        this.network = network;
        this.local = local;
        this.authenticator = authenticator;
        this.receiver = receiver;
        this.onChange = onChange;
    }

    void start() throws IOException {
        listener = network.listen(socket -> {
            try {
                if (authenticator.admit(socket, true)) {
                    execute(() -> open(socket, true));
                }
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.WARNING, "Cannot accept a connection from another manager", e);
                Util.close(socket);
            }
        });
        execute(this::runMaintenance);
    }

    Collection<MemberConnection> connections() {
        return connections.values();
    }

    private void execute(Runnable task) {
        try {
            threads.execute(task);
        } catch (RejectedExecutionException e) {
            // This manager has been closed, which closes every socket.
        }
    }

    private void runMaintenance() {
        try {
            while (!closed) {
                var unused = wakeups.tryAcquire(maintain(), TimeUnit.NANOSECONDS);
                wakeups.drainPermits();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the nanoseconds until the next run. A failure in the application's callbacks skips only this one. */
    private long maintain() {
        try {
            authenticator.abortExpiredHandshakes();
            connections().forEach(this::closeIfRevoked);
            return dialMissingMembers();
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "Cannot check the connections to the other managers; retrying", e);
            return MAX_DIAL_DELAY.toNanos();
        }
    }

    /** Starts the connection attempts that are due. Returns the nanoseconds until the next check. */
    private long dialMissingMembers() {
        Set<SocketAddress> addresses = new LinkedHashSet<>(network.memberAddresses());
        connections().forEach(connection -> addresses.addAll(connection.reportedAddresses()));
        connections().forEach(connection -> addresses.remove(connection.remote().address()));
        targets.keySet().retainAll(addresses);
        Set<String> missing = new HashSet<>();
        long waitNanos = MAX_DIAL_DELAY.toNanos();
        for (SocketAddress address : addresses.stream().limit(MAX_TARGETS).toList()) {
            DialTarget target = targets.computeIfAbsent(address, unused -> new DialTarget());
            String member = target.memberAt(address);
            // A member with several addresses is dialed at one of them at a time.
            boolean hasOtherAddress = member != null && !missing.add(member);
            if (target.dialing || hasOtherAddress || isConnected(member)) {
                continue;
            }
            long dueInNanos = target.nextDialNanos - System.nanoTime();
            if (dueInNanos > 0) {
                waitNanos = Math.min(waitNanos, dueInNanos);
            } else {
                target.dialing = true;
                execute(() -> dial(address, target));
            }
        }
        return waitNanos;
    }

    private boolean isConnected(@Nullable String member) {
        return member != null && (member.equals(local.member().name()) || connections.containsKey(member));
    }

    private void dial(SocketAddress address, DialTarget target) {
        String member = null;
        int failures = target.failures;
        try {
            Socket socket = network.connect(address, failures);
            member = authenticator.admit(socket, false) ? open(socket, false) : null;
        } catch (UnknownHostException e) {
            var level = failures == 0 ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG;
            LOG.log(
                    level,
                    "Cannot resolve manager address {0}; retrying",
                    ((InetSocketAddress) address).getHostString());
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "Cannot connect to {0}: {1}", address, e.getMessage());
        } finally {
            target.member = member;
            target.failures = member == null ? failures + 1 : 0;
            long backoffNanos = MIN_DIAL_DELAY.toNanos() << Math.min(target.failures, Byte.SIZE);
            target.nextDialNanos = System.nanoTime() + Math.min(backoffNanos, MAX_DIAL_DELAY.toNanos());
            target.dialing = false;
            wakeups.release();
        }
    }

    /** Authenticates a socket and starts using it. Returns the name of the member at the other end, if there is one. */
    private @Nullable String open(Socket socket, boolean inbound) {
        MemberConnection connection = authenticator.authenticate(socket, inbound);
        if (connection == null) {
            return null;
        }
        if (register(connection)) {
            execute(connection::runWriter);
            execute(() -> runReader(connection));
        } else {
            connection.close();
        }
        return connection.member().name();
    }

    /** Returns false if the connection must be closed at once. */
    private synchronized boolean register(MemberConnection connection) {
        String name = connection.member().name();
        MemberConnection existing = connections.get(name);
        boolean isSelf = name.equals(local.member().name());
        Handshake known = isSelf ? local : existing == null ? connection.remote() : existing.remote();
        if (known.incarnation() != connection.remote().incarnation()) {
            // Two copies of one data directory could vote twice. After a restart, the old connection soon times out.
            LOG.log(System.Logger.Level.DEBUG, "Rejected {0}: another process is connected under this name", name);
            return false;
        }
        if (closed || isSelf) {
            return false;
        }
        if (existing != null && !isPreferred(connection, existing)) {
            connection.retire();
            return true;
        }
        update(name, connection);
        if (existing != null) {
            existing.retire();
        }
        return true;
    }

    /** If two members dial each other at once, both keep the connection that the one with the lower name opened. */
    private boolean isPreferred(MemberConnection connection, MemberConnection existing) {
        boolean isLower = local.member().name().compareTo(connection.member().name()) < 0;
        return connection.isOutbound() == existing.isOutbound() || connection.isOutbound() == isLower;
    }

    private synchronized void unregister(MemberConnection connection) {
        if (connection.equals(connections.get(connection.member().name()))) {
            update(connection.member().name(), null);
        }
    }

    private void update(String name, @Nullable MemberConnection connection) {
        Map<String, MemberConnection> updated = new HashMap<>(connections);
        updated.compute(name, (key, previous) -> connection);
        connections = Map.copyOf(updated);
        connections().forEach(this::reportAddresses);
        wakeups.release();
        onChange.run();
    }

    private void reportAddresses(MemberConnection recipient) {
        var bytes = new ByteArrayOutputStream();
        try (var out = new DataOutputStream(bytes)) {
            for (MemberConnection connection : connections()) {
                InetSocketAddress address = connection.remote().address();
                if (address != null && !connection.equals(recipient)) {
                    Handshake.writeAddress(address, out);
                }
            }
        } catch (IOException e) {
            throw new AssertionError("writing to memory cannot fail", e);
        }
        recipient.send(new Frame(Frame.ADDRESSES, bytes.toByteArray()));
    }

    /**
     * Closes a connection whose peer is no longer authorized, and returns whether it did. Queued frames are still sent,
     * because a removed voter waits for the one that confirms its removal.
     */
    private boolean closeIfRevoked(MemberConnection connection) {
        boolean revoked = !authenticator.isAuthorized(connection);
        if (revoked) {
            unregister(connection);
            connection.closeAfterFlush(FLUSH_TIMEOUT);
        }
        return revoked;
    }

    private void runReader(MemberConnection connection) {
        try {
            for (Frame frame = connection.read();
                    !connection.isExpired() && !closeIfRevoked(connection);
                    frame = connection.read()) {
                if (frame.type() == Frame.MESSAGE) {
                    receiver.accept(connection.member(), frame.payload());
                } else if (frame.type() == Frame.ADDRESSES) {
                    connection.setReportedAddresses(decodeAddresses(frame.payload()));
                    wakeups.release();
                }
            }
        } catch (SocketTimeoutException e) {
            if (!connection.isExpired()) {
                String name = connection.member().name();
                LOG.log(System.Logger.Level.INFO, "The connection to manager {0} timed out; reconnecting", name);
            }
        } catch (IOException | RuntimeException e) {
            LOG.log(System.Logger.Level.DEBUG, "The connection to {0} ended: {1}", connection.member(), e.toString());
        } finally {
            connection.close();
            unregister(connection);
        }
    }

    private static List<InetSocketAddress> decodeAddresses(byte[] payload) throws IOException {
        List<InetSocketAddress> addresses = new ArrayList<>();
        var in = new DataInputStream(new ByteArrayInputStream(payload));
        while (in.available() > 0 && addresses.size() < MAX_TARGETS) {
            addresses.add(Handshake.readAddress(in));
        }
        return addresses;
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        Util.close(listener);
        authenticator.close();
        connections().forEach(connection -> connection.closeAfterFlush(FLUSH_TIMEOUT));
        wakeups.release();
        threads.shutdown();
    }
}
