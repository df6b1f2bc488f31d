package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * Runs a peer alone in a JVM, kills its helper under traffic, closes it, and fails if anything is left. It needs an echo
 * server at {@code db:80}.
 */
final class HelperCrashProgram {
    private static final int KILLS = 5;
    private static final int CONNECTIONS = 10;

    private HelperCrashProgram() {}

    /** Takes the data directory as its argument, and the token from the environment. */
    public static void main(String[] arguments) throws Exception {
        Path data = Path.of(arguments[0]);
        Awaitility.pollInSameThread();
        Awaitility.setDefaultTimeout(Duration.ofSeconds(30));
        // On first use, the JDK keeps a socket and sets user.timezone.
        SocketChannel.open().close();
        var unused = ZoneId.systemDefault();
        List<String> descriptors = ProcessResources.descriptors(ProcessHandle.current());
        List<String> threads = ProcessResources.threads();
        Map<Object, Object> properties = Map.copyOf(System.getProperties());
        List<String> providers = new ArrayList<>(providers());

        FabricPeer peer = FabricPeer.builder(data)
                .name("web")
                .token(System.getenv("TOKEN"))
                .start();
        try (peer) {
            ServerSocket listener = peer.listen(80);
            DatagramSocket udp = peer.datagramSocket(80);
            for (int i = 0; i < KILLS; i++) {
                Background accept = Background.blockedIn(
                        () -> assertTrue(peer.caller(listener.accept()).isPresent()));
                Background receive = Background.blockedIn(() -> udp.receive(new DatagramPacket(new byte[1], 1)));
                killUnderTraffic(peer, data);
                peer.connect("web", 80).close();
                udp.send(new DatagramPacket(new byte[1], 1, peer.addresses().get(0), 80));
                accept.join();
                receive.join();
                assertEquals(1, ProcessResources.helperDirectories(data).size());
            }
        }

        assertEquals(List.of(), ProcessHandle.current().children().toList());
        assertEquals(List.of(), ProcessResources.helperDirectories(data));
        await().untilAsserted(() -> assertEquals(threads, ProcessResources.threads()));
        await().untilAsserted(() -> assertEquals(descriptors, ProcessResources.descriptors(ProcessHandle.current())));
        assertEquals(properties, System.getProperties());
        // It comes last, so it changes no default.
        providers.add("WireGuardFabric");
        assertEquals(providers, providers());
        // The peer is still reachable, so the garbage collector has not helped.
        assertTrue(peer.isClosed());
    }

    private static List<String> providers() {
        return Stream.of(Security.getProviders()).map(Provider::getName).toList();
    }

    /** Leaves the sockets open, as a careless application would. */
    private static void killUnderTraffic(FabricPeer peer, Path data) throws Exception {
        List<Background> calls = new ArrayList<>();
        var flowing = new CountDownLatch(CONNECTIONS);
        calls.add(Background.run(peer.connect("db", 80).getInputStream()::read));
        for (int i = 0; i < CONNECTIONS; i++) {
            Socket socket = peer.connect("db", 80);
            calls.add(Background.run(() -> {
                boolean isEchoed = PeerResourceTest.echoes(socket, new byte[4_000]);
                flowing.countDown();
                while (isEchoed) {
                    isEchoed = PeerResourceTest.echoes(socket, new byte[4_000]);
                }
            }));
        }
        flowing.await();

        long start = System.nanoTime();
        ProcessResources.helper(data).destroyForcibly();
        calls.forEach(call -> call.assertFails(SocketException.class));
        await().ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> PeerResourceTest.echoes(peer.connect("db", 80), new byte[1]));
        System.out.println("Recovered in " + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start) + " ms");
    }
}
