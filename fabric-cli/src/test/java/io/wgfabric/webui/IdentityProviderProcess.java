package io.wgfabric.webui;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.Page;
import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.peer.internal.proxy.ProxyServer;
import io.wgfabric.peer.internal.proxy.SocketProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A real identity provider that serves HTTPS on {@code localhost}. It has a public and a confidential client, and rotates
 * refresh tokens. The users alice and dave are in the group network, bob in developers, and carol in none.
 * The users erin and frank are in employees and developers. Clients connect through a port forward, which a test can
 * take down.
 */
abstract class IdentityProviderProcess implements AutoCloseable {
    static final String PUBLIC_CLIENT = "fabric";
    static final String CONFIDENTIAL_CLIENT = "confidential";
    static final String SECRET = "canary+/:%secret";
    static final Duration TOKEN_LIFETIME = Duration.ofSeconds(15);

    final int port = TestCluster.freePort();
    final int backendPort = TestCluster.freePort();
    private @Nullable Process process;
    private ProxyServer forward = new ProxyServer();

    /** Starts the provider, which redirects signed-in users to the given web UIs. */
    final void start(TestPki pki, List<String> redirectUris) throws IOException {
        Path log = pki.directory().resolve("provider.log");
        Process started = prepare(pki, redirectUris)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        process = started;
        await().atMost(Duration.ofMinutes(5))
                .until(() -> !started.isAlive() || Files.readString(log).contains("Listening on"));
        assertTrue(started.isAlive(), Files.readString(log));
        setReachable(true);
    }

    final void setReachable(boolean reachable) throws IOException {
        forward.close();
        if (reachable) {
            forward = new ProxyServer();
            InetAddress loopback = InetAddress.getLoopbackAddress();
            forward.bindTcpForward(
                    SocketProvider.HOST,
                    new InetSocketAddress(loopback, port),
                    SocketProvider.HOST,
                    new InetSocketAddress(loopback, backendPort));
            forward.start();
        }
    }

    abstract ProcessBuilder prepare(TestPki pki, List<String> redirectUris) throws IOException;

    abstract String issuer();

    abstract List<String> scopes();

    /** Completes the provider's pages of a browser sign-in. */
    abstract void signIn(Page page, String user);

    /** Completes the provider's pages of a device sign-in. */
    abstract void confirmDevice(Page page, String user);

    /** Completes the provider's pages in a browser in which the user has signed in before. */
    abstract void signInAgain(Page page, String user);

    abstract void setEnabled(TestPki pki, String user, boolean enabled) throws IOException, InterruptedException;

    abstract void setMember(TestPki pki, String user, String group, boolean member)
            throws IOException, InterruptedException;

    /** Makes the provider rotate the next refresh token long before it responds, if it can be made to. */
    void delayNextTokenResponse(TestPki pki) throws IOException {}

    @Override
    public final void close() {
        forward.close();
        if (process != null) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().join();
        }
    }
}
