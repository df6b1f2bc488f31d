package io.wgfabric.test.peer;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests that load and crashes leak nothing. */
final class PeerResourceTest extends ClusterTestBase {
    private static final int CONNECTIONS = 1_000;

    static boolean echoes(Socket socket, byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
        return Arrays.equals(bytes, socket.getInputStream().readNBytes(bytes.length));
    }

    private void startEchoServer() throws IOException {
        ServerSocket listener = db.listen(80);
        Background.run(() -> {
            while (true) {
                Socket socket = listener.accept();
                Background.run(() -> {
                    try (socket) {
                        socket.getInputStream().transferTo(socket.getOutputStream());
                    }
                });
            }
        });
    }

    @Test
    void servesAThousandConcurrentConnections() throws Exception {
        FabricPeer web = fabric.addPeer(web(token -> {}));
        startEchoServer();
        assertTrue(echoes(web.connect("db", 80), new byte[1]));
        int before = descriptorsOfJvmAndHelpers();

        var open = new CountDownLatch(CONNECTIONS);
        List<Background> clients = IntStream.range(0, CONNECTIONS)
                .mapToObj(i -> Background.run(() -> {
                    byte[] message = (i + ",").repeat(250).getBytes(StandardCharsets.US_ASCII);
                    Socket socket;
                    try {
                        socket = web.connect("db", 80);
                        assertTrue(echoes(socket, message));
                    } finally {
                        open.countDown();
                    }
                    open.await();
                    assertTrue(echoes(socket, message));
                    socket.close();
                }))
                .toList();
        for (Background client : clients) {
            client.join();
        }
        await().atMost(Duration.ofMinutes(1))
                .until(PeerResourceTest::descriptorsOfJvmAndHelpers, count -> count <= before);
    }

    private static int descriptorsOfJvmAndHelpers() throws IOException {
        int count = ProcessResources.descriptors(ProcessHandle.current()).size();
        for (ProcessHandle helper : ProcessHandle.current().children().toList()) {
            count += ProcessResources.descriptors(helper).size();
        }
        return count;
    }

    @Test
    void recoversFromHelperCrashesAndLeavesNothingBehind() throws Exception {
        startEchoServer();
        Process program = startProgram();
        try {
            assertEquals(0, program.waitFor());
            String output = Files.readString(data.resolveSibling("log"));
            assertFalse(output.contains("restricted method"), "Java 24 and later warn about native code");
            assertFalse(output.contains("sun.misc.Unsafe"), "Java 24 and later warn about Unsafe");
            assertFalse(output.contains("SLF4J"), "the application has no SLF4J provider");
        } finally {
            program.destroyForcibly();
            System.out.print(Files.readString(data.resolveSibling("log")));
        }
    }

    @Test
    void helperIsPrivateAndExitsWhenTheJvmIsKilled() throws Exception {
        ServerSocket listener = db.listen(80);
        Process program = startProgram();
        try (Socket socket = listener.accept()) {
            assertTrue(db.caller(socket).isPresent());
            ProcessHandle helper = ProcessResources.helper(data);
            Path directory = ProcessResources.helperDirectories(data).get(0);
            assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)));
            assertFalse(Files.readString(Path.of("/proc/" + helper.pid() + "/environ"))
                    .contains("TOKEN"));

            program.destroyForcibly();
            // A zombie counts as alive, but has no command.
            await().until(() -> helper.info().command().isEmpty());
            assertEquals(List.of(), ProcessResources.helperDirectories(data));
        } finally {
            program.destroyForcibly();
        }
    }

    private Process startProgram() throws IOException {
        var builder = new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                HelperCrashProgram.class.getName(),
                data.toString());
        builder.environment().put("TOKEN", fabric.manager().tokens().issue().token());
        return builder.redirectErrorStream(true)
                .redirectOutput(data.resolveSibling("log").toFile())
                .start();
    }
}
