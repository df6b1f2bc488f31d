package io.wgfabric.peer.internal.proxy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class OwnClientAcceptorTest extends ProxyTestBase {
    /** Keeps all waiting connections in one batch, even on a busy host. */
    private static final int BATCH_WAIT_MILLIS = 2_000;

    @Test
    void sharesListingsAndRetriesMisses() throws IOException {
        var address = (InetSocketAddress) target.getLocalSocketAddress();
        var own = (InetSocketAddress) connect(address).getLocalSocketAddress();
        List<Socket> foreign = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            foreign.add(connect(address));
        }
        var listings = new AtomicInteger();
        List<SocketAddress> accepted = new ArrayList<>();

        new OwnClientAcceptor(
                        target, BATCH_WAIT_MILLIS, unused -> listings.incrementAndGet() < 3 ? Set.of() : Set.of(own))
                .acceptBatch(socket -> accepted.add(register(socket).getRemoteSocketAddress()));

        assertEquals(List.of(own), accepted);
        assertEquals(4, listings.get());
        foreign.forEach(ProxyTestBase::expectReset);
    }

    @Test
    void refusesEarlierConnectionFromReusedPort() throws IOException {
        Socket foreign = new Socket(LOOPBACK, port, LOOPBACK, 0);
        var endpoint = (InetSocketAddress) foreign.getLocalSocketAddress();
        send(foreign, "foreign");
        ProxyServer.reset(foreign);
        Socket own = register(new Socket(LOOPBACK, port, LOOPBACK, endpoint.getPort()));
        List<Socket> accepted = new ArrayList<>();

        new OwnClientAcceptor(target, BATCH_WAIT_MILLIS, unused -> Set.of(endpoint)).acceptBatch(accepted::add);

        assertEquals(1, accepted.size());
        pass(own, register(accepted.get(0)), "own");
    }

    @Test
    void refusesClientsIfListingFails() throws IOException {
        var proxy = server.bindPrivate(
                ANY_PORT,
                unused -> {
                    throw new IOException("no listing");
                },
                session -> {});
        assertThrows(SocketException.class, () -> readAll(connect(proxy)));
    }
}
