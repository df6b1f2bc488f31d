package io.wgfabric.jgroups;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.core.log.ReplicatedLogException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("integration")
class MutualTlsTest {
    /** The maximum number of unauthenticated connections that a member keeps open. */
    private static final int MAX_PENDING_HANDSHAKES = 32;

    @Test
    void onlyMembersWithTrustedCertificatesConnect(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        SSLContext contextA = ca.contextFor("a");
        SSLContext contextB = ca.contextFor("b");
        SSLContext untrusted = new TestCertificateAuthority("theirs").contextFor("d");
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a =
                    cluster.start("a", builder -> builder.bootstrap().tls(contextA));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            RaftTestCluster.TestMember c = cluster.start("c");
            RaftTestCluster.TestMember d = cluster.start("d", builder -> builder.tls(untrusted));
            assertEquals("1", a.append("secret"));
            await().during(Duration.ofSeconds(2))
                    .atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> a.log().status().connected().equals(Set.of("a", "b"))
                            && c.log().status().connected().equals(Set.of("c"))
                            && d.log().status().connected().equals(Set.of("d")));
            assertEquals("2", cluster.node("b").append("more"));
            assertEquals(0, c.replica().size() + d.replica().size());
        }
    }

    /**
     * Verifies that writes continue while a member accepts connections but does not respond. A member that has just
     * started on a busy machine may do so.
     */
    @Test
    void unresponsiveMemberDoesNotBlockWrites(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        SSLContext contextA = ca.contextFor("a");
        SSLContext contextB = ca.contextFor("b");
        SSLContext contextC = ca.contextFor("c");
        InetSocketAddress address = TestPorts.allocate();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a =
                    cluster.start("a", builder -> builder.bootstrap().tls(contextA));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            cluster.addresses().add(address);
            cluster.start("c", builder -> builder.bind(address).tls(contextC));
            a.addVoter("c");
            cluster.stop("c");
            try (ServerSocket silent = new ServerSocket()) {
                silent.setReuseAddress(true);
                silent.bind(address);
                await().during(Duration.ofSeconds(3))
                        .atMost(RaftTestCluster.TIMEOUT)
                        .until(() -> !a.append("more").isEmpty());
            }
        }
    }

    /**
     * Verifies that a restarted member can reconnect during a flood of idle connections. The test keeps opening them,
     * so that they always exceed the limit on pending handshakes.
     */
    @Test
    void idleConnectionFloodDoesNotBlockRestartedMember(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        SSLContext contextA = ca.contextFor("a");
        SSLContext contextB = ca.contextFor("b");
        List<Socket> silent = new ArrayList<>();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a =
                    cluster.start("a", builder -> builder.bootstrap().tls(contextA));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            InetSocketAddress address = cluster.addresses().get(0);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            cluster.stop("b");
            await().atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> a.log().status().connected().equals(Set.of("a")));
            for (int i = 0; i < 2 * MAX_PENDING_HANDSHAKES; i++) {
                silent.add(new Socket(address.getAddress(), address.getPort()));
            }
            cluster.start("b", builder -> builder.tls(contextB));
            await().atMost(RaftTestCluster.TIMEOUT).until(() -> {
                for (int i = 0; i < MAX_PENDING_HANDSHAKES / 4; i++) {
                    silent.add(new Socket(address.getAddress(), address.getPort()));
                }
                return a.log().status().connected().equals(Set.of("a", "b"));
            });
            assertEquals("1", a.append("one"));
        } finally {
            for (Socket socket : silent) {
                socket.close();
            }
        }
    }

    @Test
    void plaintextIsAllowedOnlyOnLoopback(@TempDir Path directory) {
        JGroupsLog.Builder builder =
                JGroupsLog.builder().cluster("x").self("a").directory(directory).members(List::of);
        assertThrows(
                ReplicatedLogException.class,
                () -> builder.bind(TestPorts.allocate()).build());
        builder.plaintext();
        assertThrows(
                ReplicatedLogException.class,
                () -> builder.bind(new InetSocketAddress(1)).build());
    }

    @Test
    void wildcardBoundMemberIsReachedAtAdvertisedAddress(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        SSLContext contextA = ca.contextFor("a");
        SSLContext contextB = ca.contextFor("b");
        InetSocketAddress advertised = TestPorts.allocate();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a = cluster.start(
                    "a",
                    builder -> builder.bootstrap()
                            .bind(new InetSocketAddress(advertised.getPort()))
                            .advertise(advertised)
                            .tls(contextA));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            cluster.addresses().clear();
            cluster.addresses().add(advertised);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            assertEquals("1", cluster.node("b").append("one"));
        }
    }
}
