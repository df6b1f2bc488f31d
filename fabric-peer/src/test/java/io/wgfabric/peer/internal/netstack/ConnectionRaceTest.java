package io.wgfabric.peer.internal.netstack;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.net.Address;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the order and timing of connection attempts. The test plays the helper. */
@Timeout(30)
class ConnectionRaceTest {
    private final ChannelPoller poller = new ChannelPoller();
    private final ServerSocketChannel helper = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    private final List<SocketChannel> attempts = new ArrayList<>();
    private final Path socket;

    private interface Script {
        void onAttempt(int number) throws IOException;
    }

    ConnectionRaceTest(@TempDir Path directory) throws IOException {
        socket = directory.resolve("s");
        helper.bind(UnixDomainSocketAddress.of(socket));
    }

    @AfterEach
    void closeChannels() throws IOException {
        poller.close();
        helper.close();
        for (SocketChannel attempt : attempts) {
            attempt.close();
        }
    }

    private ConnectionRace race(Script script, String... addresses) {
        ConnectionRace.Dialer dialer = remote -> {
            HelperChannel channel = poller.connect(socket);
            attempts.add(helper.accept());
            script.onAttempt(attempts.size());
            return channel;
        };
        return new ConnectionRace(
                dialer,
                Stream.of(addresses)
                        .map(Address::parse)
                        .map(Address::toInetAddress)
                        .toList(),
                80);
    }

    private void respond(int attempt, byte[]... frames) throws IOException {
        for (byte[] frame : frames) {
            attempts.get(attempt - 1)
                    .write(ByteBuffer.allocate(Integer.BYTES + frame.length)
                            .putInt(frame.length)
                            .put(frame)
                            .flip());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void slowAttemptRacesTheNextAndTheLoserIsClosed(int winner) throws IOException {
        Script script = attempt -> {
            if (attempt == 2) {
                respond(winner, new byte[0], new byte[64]);
            }
        };
        Netstack.Connection connection = race(script, "10.0.0.1", "10.0.0.2").run(Deadline.NONE, channel -> {});

        assertEquals(
                new InetSocketAddress("10.0.0." + winner, 80), connection.info().remote());
        assertTrue(connection.channel().isOpen());
        assertEquals(-1, attempts.get(2 - winner).read(ByteBuffer.allocate(1)));
    }

    @Test
    void slowNodeGetsOneConnection() {
        ConnectionRace race = race(attempt -> {}, "10.0.0.1", "fd00::1");
        assertThrows(
                SocketTimeoutException.class,
                () -> race.run(Deadline.after(ConnectionRace.ATTEMPT_DELAY.plusMillis(200)), channel -> {}));
        assertEquals(1, attempts.size());
    }

    @Test
    void refusalsLeadThroughAllAddressesToTheFirstFailure() {
        ConnectionRace race = race(
                attempt -> respond(attempt, "refused".getBytes(StandardCharsets.UTF_8)),
                "10.0.0.1",
                "10.0.0.2",
                "fd00::1");
        assertEquals(
                "Cannot connect to 10.0.0.1:80: refused",
                assertThrows(ConnectException.class, () -> race.run(Deadline.NONE, channel -> {}))
                        .getMessage());
        assertEquals(3, attempts.size());
    }

    @Test
    void cancellationStartsNoFurtherAttempt() {
        ConnectionRace race = race(attempt -> {}, "10.0.0.1", "10.0.0.2");
        assertThrows(SocketException.class, () -> race.run(Deadline.NONE, HelperChannel::close));
        assertEquals(1, attempts.size());
    }
}
