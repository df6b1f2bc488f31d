package io.wgfabric.manager;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Cursor;
import io.wgfabric.api.Event;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.manager.EmbeddedManager.Phase;
import io.wgfabric.manager.http.Handler;
import io.wgfabric.manager.http.JdkHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members on loopback addresses, each in a server of the JDK, start in whatever state the others are. */
@Timeout(180)
class EmbeddedManagerTest {
    private static final String SECRET = "0123456789abcdef".repeat(2);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    /** Each run has addresses of its own, so that several may run at once. */
    private final String network = "127.78." + ThreadLocalRandom.current().nextInt(256) + ".";

    private final List<String> all = List.of(network + 1, network + 2, network + 3);
    private final Map<EmbeddedManager, HttpsServer> running = new HashMap<>();

    @TempDir
    @SuppressWarnings("NullAway.Init")
    private Path folder;

    private EmbeddedManager.Builder member(int number, String disk, List<String> members, String secret) {
        return EmbeddedManager.builder(folder.resolve(disk + number), members, secret)
                .self(network + number);
    }

    private EmbeddedManager start(int number) throws IOException {
        return start(member(number, "disk", all, SECRET));
    }

    private EmbeddedManager start(EmbeddedManager.Builder builder) throws IOException {
        EmbeddedManager manager = builder.start();
        HttpsServer server = HttpsServer.create(manager.address(), 0);
        server.setHttpsConfigurator(JdkHandler.tls(manager.tls().context()));
        server.createContext(Handler.API, new JdkHandler(manager.handler()));
        server.setExecutor(task -> new Thread(task).start());
        server.start();
        running.put(manager, server);
        return manager;
    }

    private void stop(EmbeddedManager manager) {
        manager.close();
        Objects.requireNonNull(running.remove(manager)).stop(0);
    }

    @AfterEach
    void stopAll() {
        List.copyOf(running.keySet()).forEach(this::stop);
    }

    private static void awaitWord(EmbeddedManager manager, String word) {
        await().atMost(PATIENCE).until(() -> manager.status().detail(), detail -> detail.contains(word));
        assertEquals(Phase.STARTING, manager.status().phase());
        assertThrows(UnavailableException.class, manager::fabric);
    }

    private static ClusterId clusterOf(EmbeddedManager manager) {
        return manager.ready().join().keyring().cluster();
    }

    @Test
    @Tag("integration")
    void oneClusterComesOfAnyOrderARestartOfAllAndALostDisk() throws IOException {
        EmbeddedManager third = start(3);
        EmbeddedManager first = start(1);
        awaitWord(first, "none; " + network + "2:7443 does not answer");
        EmbeddedManager second = start(2);
        ClusterId cluster = clusterOf(first);
        assertEquals(List.of(cluster, cluster), List.of(clusterOf(second), clusterOf(third)));
        Cursor cursor =
                second.fabric().fabric().changesAfter(Cursor.START).join().next();
        stopAll();
        assertEquals(Phase.STOPPED, first.status().phase());

        third = start(3);
        awaitWord(third, "waiting for a majority");
        stop(third);
        third = start(3);
        awaitWord(third, "waiting for a majority");
        // The member that founded has lost its disk, and must not found again.
        first = start(member(1, "new-disk", all, SECRET));
        awaitWord(first, "does not answer");
        second = start(2);
        assertEquals(
                List.of(cluster, cluster, cluster), List.of(clusterOf(first), clusterOf(second), clusterOf(third)));
        assertEquals(3, first.fabric().fabric().view().managers().size());
        List<Event> since = first.fabric().fabric().changesAfter(cursor).join().events();
        assertEquals(1, since.stream().filter(Event.NodeLeft.class::isInstance).count(), since::toString);

        stop(second);
        stop(third);
        EmbeddedManager alone = first;
        await().atMost(PATIENCE).until(() -> alone.status().phase() == Phase.NO_LEADER);
    }

    @Test
    void membersThatDisagreeFoundNothingAndSayWhy() throws IOException {
        EmbeddedManager first = start(1);
        start(member(2, "disk", all, "another secret".repeat(3)));
        start(member(3, "disk", List.of(network + 1, network + 3), SECRET));
        awaitWord(first, "2:7443 says: it has another secret");
        awaitWord(first, "3:7443 has another list of members");
        stop(first);
        assertInstanceOf(
                UnavailableException.class,
                assertThrows(CompletionException.class, first.ready()::join).getCause());
        assertFalse(Files.exists(folder.resolve("disk1")), "nothing is left behind");
    }

    @Test
    void theApplicationsCertificateIsForItsOwnNames() throws Exception {
        KeyPair pair = KeyPairs.generateP256();
        X509Certificate own = CertificateAuthority.create(ClusterId.of(7), pair, Instant.now())
                .certificate();
        EmbeddedManager manager = start(member(1, "disk", all.subList(0, 1), SECRET)
                .certificate(new ReloadableKeyManager(pair.getPrivate(), own, TrustBundle.of(own))));
        ClusterKeyring keyring = manager.ready().join().keyring();
        ClusterTrustManager trust =
                new ClusterTrustManager(keyring::trustBundle, keyring.cluster(), any -> true, InstantSource.system());
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("own", own);
        TrustManagerFactory browser = TrustManagerFactory.getInstance("PKIX");
        browser.init(store);
        SSLContext browsers = SSLContext.getInstance("TLSv1.3");
        browsers.init(null, browser.getTrustManagers(), null);

        assertNotEquals(own, shown(manager, TlsContexts.context(trust), List.of()));
        assertEquals(own, shown(manager, browsers, List.of(new SNIHostName("shop.example.com"))));
    }

    private static Object shown(EmbeddedManager manager, SSLContext tls, List<SNIServerName> names) throws IOException {
        try (SSLSocket socket = (SSLSocket) tls.getSocketFactory()
                .createSocket(manager.address().getAddress(), manager.address().getPort())) {
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setServerNames(names);
            socket.setSSLParameters(parameters);
            socket.startHandshake();
            return socket.getSession().getPeerCertificates()[0];
        }
    }

    @Test
    void settingsThatCannotWorkAreRefusedAtOnce() {
        assertThrows(IllegalArgumentException.class, () -> EmbeddedManager.builder(folder, all, "short"));
        assertThrows(IllegalArgumentException.class, () -> EmbeddedManager.builder(folder, List.of(), SECRET));
        assertThrows(
                IllegalArgumentException.class,
                () -> member(4, "disk", all, SECRET).start());
    }
}
