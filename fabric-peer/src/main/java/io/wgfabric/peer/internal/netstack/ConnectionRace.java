package io.wgfabric.peer.internal.netstack;

import io.wgfabric.api.net.Endpoint;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects to one of a host's addresses with staggered attempts, as in RFC 8305 section 5. The next attempt starts when
 * one fails or is slow, and the earlier ones continue. A dead replica thus costs little, and a slow one can still win.
 *
 * <p>Only addresses of one family race. Both addresses of a node share a tunnel, so they would answer together, and the
 * server would see two connections. An instance is used once, by one thread.
 */
final class ConnectionRace {
    static final Duration ATTEMPT_DELAY = Duration.ofMillis(500);

    interface Dialer {
        /** Asks the helper to connect, and returns the channel on which it responds. */
        HelperChannel dial(Endpoint remote) throws IOException;
    }

    private final Dialer dialer;
    private final Queue<InetSocketAddress> untried = new ArrayDeque<>();
    private final Map<HelperChannel, InetSocketAddress> attempts = new LinkedHashMap<>();
    private final List<SocketException> failures = new ArrayList<>();

    /** @param addresses at least one, in order of preference and grouped by family */
    ConnectionRace(Dialer dialer, List<InetAddress> addresses, int port) {
        this.dialer = dialer;
        addresses.forEach(address -> untried.add(new InetSocketAddress(address, port)));
    }

    /** Returns the first connection that is established, or throws the first failure. */
    Netstack.Connection run(Deadline deadline, Consumer<HelperChannel> onWait) throws IOException {
        try {
            for (startNext(); !attempts.isEmpty(); startNext()) {
                onWait.accept(attempts.keySet().iterator().next());
                HelperChannel answered = awaitAnswer(deadline);
                Netstack.Connection connection = answered == null ? null : finish(answered, deadline);
                if (connection != null) {
                    return connection;
                }
            }
            throw failures.get(0);
        } finally {
            attempts.keySet().forEach(HelperChannel::close);
        }
    }

    private boolean canStartNext() {
        InetSocketAddress next = untried.peek();
        return next != null && attempts.values().stream().allMatch(other -> isV4(other) == isV4(next));
    }

    private static boolean isV4(InetSocketAddress remote) {
        return remote.getAddress() instanceof Inet4Address;
    }

    private void startNext() throws IOException {
        while (canStartNext()) {
            InetSocketAddress remote = untried.remove();
            try {
                attempts.put(dialer.dial(Endpoint.of(remote)), remote);
                return;
            } catch (NoRouteToHostException e) {
                failures.add(e);
            }
        }
    }

    /** Returns null once the next attempt is due. */
    private @Nullable HelperChannel awaitAnswer(Deadline deadline) throws IOException {
        try {
            return HelperChannel.awaitAny(
                    attempts.keySet(), canStartNext() ? deadline.within(ATTEMPT_DELAY) : deadline);
        } catch (SocketTimeoutException e) {
            if (deadline.hasPassed()) {
                Endpoint oldest = Endpoint.of(attempts.values().iterator().next());
                throw new SocketTimeoutException(
                        "Connection to " + oldest + " timed out; check that the node is online");
            }
            return null;
        }
    }

    /** Returns null if the attempt has failed, and throws if it was cancelled or the helper has stopped. */
    private Netstack.@Nullable Connection finish(HelperChannel channel, Deadline deadline) throws IOException {
        InetSocketAddress remote = Objects.requireNonNull(attempts.remove(channel));
        try {
            ConnectionInfo info = Netstack.Connection.receive(channel, deadline).info();
            // The resolved address carries the host name, which TLS verifies.
            return new Netstack.Connection(channel, new ConnectionInfo(info.local(), remote, info.opened()));
        } catch (HelperChannel.RequestFailedException e) {
            failures.add(toException("Cannot connect to " + Endpoint.of(remote) + ": " + e.getMessage()));
            return null;
        }
    }

    private static SocketException toException(String message) {
        if (message.endsWith("denied by the access policy")) {
            return new NoRouteToHostException(message + "; see 'fabric policy explain'");
        }
        if (message.endsWith("no route to host") || message.endsWith("network is unreachable")) {
            // The helper's routes differ from those that the dialer checks while they are being changed.
            return new NoRouteToHostException(message);
        }
        return message.endsWith("refused") ? new ConnectException(message) : new SocketException(message);
    }
}
