package io.wgfabric.jgroups.internal.transport;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import javax.net.ssl.SSLSocket;
import org.jgroups.Version;
import org.jgroups.util.Util;
import org.jspecify.annotations.Nullable;

/**
 * Turns sockets into connections to authorized members. Nothing that a peer sends is parsed, except by TLS, before its
 * certificate has been accepted. Thread-safe.
 */
final class MemberAuthenticator {
    /** The limit on inbound connections that have not completed their handshakes. */
    static final int MAX_PENDING_HANDSHAKES = 32;

    private static final Duration HANDSHAKE_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_LOGGED_REJECTIONS = 64;
    private static final Duration LOG_INTERVAL = Duration.ofMinutes(10);
    private static final System.Logger LOG = System.getLogger(MemberAuthenticator.class.getName());

    private record PendingHandshake(boolean inbound, String host, long deadlineNanos) {}

    private final TransportConfig config;
    private final Handshake local;
    private final ConnectionPolicy policy;
    private final Map<Socket, PendingHandshake> pending = new LinkedHashMap<>();
    private final Map<String, Long> loggedAtNanos = new ConcurrentHashMap<>();
    private final LongAdder rejections = new LongAdder();
    private boolean closed;

    MemberAuthenticator(TransportConfig config, Handshake local, ConnectionPolicy policy) {
        this.config = config;
        this.local = local;
        this.policy = policy;
    }

    /** Starts the time limit for a socket's handshakes. Returns false after closing a socket that may not connect. */
    synchronized boolean admit(Socket socket, boolean inbound) {
        InetAddress source = socket.getInetAddress();
        String host = hostOf(socket);
        boolean denied = inbound && source != null && !config.allowedSources().test(source);
        if (denied) {
            reject(host, "its source address is not allowed");
        }
        if (denied || closed || policy.isStalled()) {
            Util.close(socket);
            return false;
        }
        pending.put(socket, new PendingHandshake(inbound, host, System.nanoTime() + HANDSHAKE_TIMEOUT.toNanos()));
        evictExcessHandshake();
        return true;
    }

    /** Returns the peer's IP address, or its JGroups address on an application's channel. */
    private static String hostOf(Socket socket) {
        InetAddress address = socket.getInetAddress();
        return address == null ? String.valueOf(socket.getRemoteSocketAddress()) : address.getHostAddress();
    }

    /** Closes the oldest handshake of the host that has the most, so that a flood cannot lock members out. */
    private void evictExcessHandshake() {
        List<Map.Entry<Socket, PendingHandshake>> inbound = pending.entrySet().stream()
                .filter(entry -> entry.getValue().inbound())
                .toList();
        if (inbound.size() > MAX_PENDING_HANDSHAKES) {
            inbound.stream()
                    .collect(Collectors.groupingBy(entry -> entry.getValue().host()))
                    .values()
                    .stream()
                    .max(Comparator.comparingInt(List::size))
                    .ifPresent(largest -> abort(largest.get(0).getKey()));
        }
    }

    synchronized void abortExpiredHandshakes() {
        long now = System.nanoTime();
        Map.copyOf(pending).forEach((socket, handshake) -> {
            if (now - handshake.deadlineNanos() >= 0) {
                abort(socket);
            }
        });
    }

    private void abort(Socket socket) {
        pending.remove(socket);
        Util.close(socket);
    }

    /** Performs the handshakes on an admitted socket. Returns null after closing it if the peer is not accepted. */
    @Nullable MemberConnection authenticate(Socket socket, boolean inbound) {
        MemberConnection connection = null;
        try {
            connection = handshake(socket, inbound);
        } catch (IOException | RuntimeException e) {
            LOG.log(System.Logger.Level.DEBUG, "Handshake with {0} failed: {1}", hostOf(socket), e.toString());
            if (e.getCause() instanceof CertificateException invalid) {
                reject(hostOf(socket), "its certificate is invalid: " + invalid.getMessage());
            }
        } finally {
            synchronized (this) {
                pending.remove(socket);
            }
            if (connection == null) {
                Util.close(socket);
            }
        }
        return connection;
    }

    private @Nullable MemberConnection handshake(Socket socket, boolean inbound) throws IOException {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) HANDSHAKE_TIMEOUT.toMillis());
        // A resumed session skips the certificate check (RFC 8446, section 2.2), and a new context has none to resume.
        var tls = (SSLSocket) config.tls().get().getSocketFactory().createSocket(socket, "member", -1, true);
        tls.setUseClientMode(!inbound);
        tls.setEnabledProtocols(new String[] {"TLSv1.3"});
        tls.setNeedClientAuth(true);
        tls.startHandshake();
        var certificates = (X509Certificate[]) tls.getSession().getPeerCertificates();
        if (identify(certificates).isEmpty()) {
            return null;
        }
        var connection = new MemberConnection(socket, tls, certificates, local.withGeneration(policy.generation()));
        if (!isAuthorized(connection)) {
            return null;
        }
        connection.confirm();
        return connection;
    }

    private @Nullable String findProblem(String name, Handshake remote) {
        if (!remote.member().name().equals(name)) {
            return "its certificate does not belong to " + remote.member().name();
        }
        if (!remote.group().equals(local.group())) {
            return "it belongs to another cluster, or one side missed a recovery or restore";
        }
        if (!Version.isBinaryCompatible(remote.jgroupsVersion())) {
            return "it runs JGroups " + Version.print(remote.jgroupsVersion()) + ", which is incompatible with "
                    + Version.print(local.jgroupsVersion()) + "; run the same version on all managers";
        }
        return policy.findObjection(name, remote.generation());
    }

    private Optional<String> identify(X509Certificate[] certificates) {
        Optional<String> name = config.identities().apply(certificates);
        if (name.isEmpty()) {
            reject("an unidentified peer", "it is not a manager of this cluster");
        }
        return name;
    }

    /** Returns whether the member at the other end may be connected now. */
    boolean isAuthorized(MemberConnection connection) {
        String name = identify(connection.certificates()).orElse(null);
        if (name == null || policy.isStalled()) {
            return false;
        }
        String problem = findProblem(name, connection.remote());
        if (problem != null) {
            reject(name, problem);
        }
        return problem == null;
    }

    /** Counts a rejected connection or message, and logs each peer and reason once per interval. */
    void reject(String peer, String reason) {
        rejections.increment();
        long now = System.nanoTime();
        loggedAtNanos.values().removeIf(loggedAt -> now - loggedAt > LOG_INTERVAL.toNanos());
        if (loggedAtNanos.size() < MAX_LOGGED_REJECTIONS && loggedAtNanos.putIfAbsent(peer + reason, now) == null) {
            LOG.log(System.Logger.Level.WARNING, "Dropping Raft messages from {0}: {1}", peer, reason);
        }
    }

    long rejectionCount() {
        return rejections.sum();
    }

    synchronized void close() {
        closed = true;
        List.copyOf(pending.keySet()).forEach(this::abort);
    }
}
