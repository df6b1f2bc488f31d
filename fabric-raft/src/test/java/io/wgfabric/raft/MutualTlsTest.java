package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.TIMEOUT;
import static io.wgfabric.raft.RaftTestCluster.awaitStable;
import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.raft.RaftTestCluster.TestMember;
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

    private final TestCertificateAuthority ca = new TestCertificateAuthority("ours");
    private final SSLContext contextA = ca.contextFor("a");
    private final SSLContext contextB = ca.contextFor("b");

    MutualTlsTest() throws Exception {}

    @Test
    void onlyMembersWithTrustedCertificatesConnect(@TempDir Path directory) throws Exception {
        SSLContext untrusted = new TestCertificateAuthority("theirs").contextFor("d");
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            TestMember a = cluster.bootstrap("a", builder -> builder.tls(contextA));
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            TestMember c = cluster.start("c");
            TestMember d = cluster.start("d", builder -> builder.tls(untrusted));
            assertEquals("1", a.append("secret"));
            awaitStable(() -> a.connected().equals(Set.of("a", "b"))
                    && c.connected().equals(Set.of("c"))
                    && d.connected().equals(Set.of("d")));
            assertEquals("2", cluster.node("b").append("more"));
            assertEquals(0, c.replica().size() + d.replica().size());
        }
    }

    @Test
    void unresponsiveMemberDoesNotBlockWrites(@TempDir Path directory) throws Exception {
        SSLContext contextC = ca.contextFor("c");
        InetSocketAddress address = TestPorts.allocate();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            TestMember a = cluster.bootstrap("a", builder -> builder.tls(contextA));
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
                        .atMost(TIMEOUT)
                        .until(() -> !a.append("more").isEmpty());
            }
        }
    }

    /**
     * Tests that a flood of idle connections does not block a restarted member. The test keeps opening connections, so
     * that they always exceed the limit on pending handshakes.
     */
    @Test
    void idleConnectionFloodDoesNotBlockRestartedMember(@TempDir Path directory) throws Exception {
        List<Socket> silent = new ArrayList<>();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            TestMember a = cluster.bootstrap("a", builder -> builder.tls(contextA));
            InetSocketAddress address = cluster.addresses().get(0);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            cluster.stop("b");
            awaitUntil(() -> a.connected().equals(Set.of("a")));
            for (int i = 0; i < 2 * MAX_PENDING_HANDSHAKES; i++) {
                silent.add(new Socket(address.getAddress(), address.getPort()));
            }
            cluster.start("b", builder -> builder.tls(contextB));
            awaitUntil(() -> {
                for (int i = 0; i < MAX_PENDING_HANDSHAKES / 4; i++) {
                    silent.add(new Socket(address.getAddress(), address.getPort()));
                }
                return a.connected().equals(Set.of("a", "b"));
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
        RaftReplicatedLog.Builder builder = RaftReplicatedLog.builder()
                .cluster("x")
                .self("a")
                .directory(directory)
                .members(List::of);
        builder.bind(TestPorts.allocate());
        assertThrows(ReplicatedLogException.class, builder::build);
        builder.plaintext().bind(new InetSocketAddress(1));
        assertThrows(ReplicatedLogException.class, builder::build);
    }

    @Test
    void wildcardBoundMemberIsReachedAtAdvertisedAddress(@TempDir Path directory) throws Exception {
        InetSocketAddress advertised = TestPorts.allocate();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            InetSocketAddress wildcard = new InetSocketAddress(advertised.getPort());
            TestMember a = cluster.bootstrap(
                    "a", builder -> builder.bind(wildcard).advertise(advertised).tls(contextA));
            cluster.addresses().clear();
            cluster.addresses().add(advertised);
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            assertEquals("1", cluster.node("b").append("one"));
        }
    }
}
