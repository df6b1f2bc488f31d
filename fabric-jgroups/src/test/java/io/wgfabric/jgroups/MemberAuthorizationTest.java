package io.wgfabric.jgroups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.core.log.ReplicatedLogException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that members with valid certificates cannot impersonate others or exceed their permissions. */
@Tag("integration")
class MemberAuthorizationTest {

    @Test
    void rejectsMemberIdThatDoesNotMatchCertificate(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        SSLContext contextA = ca.contextFor("a");
        SSLContext contextB = ca.contextFor("b");
        SSLContext contextC = ca.contextFor("c");
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a =
                    cluster.start("a", builder -> builder.bootstrap().tls(contextA));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            RaftTestCluster.TestMember impostor = cluster.start("b", builder -> builder.tls(contextC));
            await().during(Duration.ofSeconds(2))
                    .atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> a.log().status().connected().equals(Set.of("a")));
            assertEquals(0, impostor.log().status().term(), "the impostor must not receive any Raft messages");
            cluster.stop("b");
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            assertEquals("1", cluster.node("b").append("with matching certificate"));
        }
    }

    /**
     * Verifies that a connection from a disallowed IP address is closed before the TLS handshake. It does not count
     * toward the limit on pending connections.
     */
    @Test
    void rejectsDisallowedSourceAddressImmediately(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            RaftTestCluster.TestMember a =
                    cluster.start("a", builder -> builder.bootstrap().allowedSources(address -> false));
            await().atMost(RaftTestCluster.TIMEOUT).until(a::isLeader);
            try (Socket socket = new Socket()) {
                socket.connect(cluster.addresses().get(0));
                socket.setSoTimeout(2_500); // below the 3 s handshake timeout
                assertThrows(SocketException.class, () -> {
                    if (socket.getInputStream().read() < 0) {
                        throw new SocketException("closed");
                    }
                });
            }
            assertEquals(1, a.log().rejectedMessageCount());
        }
    }

    @Test
    void deniedMemberCannotProposeAndIsDisconnectedAfterRemoval(@TempDir Path directory) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("ours");
        Set<String> removed = ConcurrentHashMap.newKeySet();
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            for (String id : List.of("a", "b", "c")) {
                SSLContext context = ca.contextFor(id);
                cluster.start(id, builder -> {
                    builder.tls(context).allowedMembers(member -> !removed.contains(member));
                    return id.equals("a") ? builder.bootstrap() : builder;
                });
                RaftTestCluster.TestMember first = cluster.node("a");
                await().atMost(RaftTestCluster.TIMEOUT).until(first::isLeader);
                first.addVoter(id);
            }
            RaftTestCluster.TestMember a = cluster.node("a");
            RaftTestCluster.TestMember c = cluster.node("c");
            assertEquals("1", c.append("while allowed"));
            removed.add("c");
            ExecutionException thrown = assertThrows(
                    ExecutionException.class,
                    () -> c.log()
                            .append("after denial".getBytes(UTF_8), Duration.ofSeconds(1))
                            .toCompletableFuture()
                            .get(10, TimeUnit.SECONDS));
            ReplicatedLogException failure = assertInstanceOf(ReplicatedLogException.class, thrown.getCause());
            assertSame(ReplicatedLogException.Outcome.UNKNOWN, failure.outcome());
            assertEquals("2", a.append("while still a voter"));
            a.log()
                    .removeVoter("c", RaftTestCluster.TIMEOUT)
                    .toCompletableFuture()
                    .get(15, TimeUnit.SECONDS);
            long startNanos = System.nanoTime();
            await().atMost(Duration.ofSeconds(5))
                    .until(() -> !a.log().status().connected().contains("c"));
            System.out.println("figure: time from voter removal to disconnection: "
                    + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) + " ms");
            assertEquals("3", a.append("after removal"));
            await().during(Duration.ofSeconds(2))
                    .atMost(RaftTestCluster.TIMEOUT)
                    .until(() -> !a.log().status().connected().contains("c")
                            && !cluster.node("b").log().status().connected().contains("c"));
            assertEquals(
                    List.of("while allowed", "while still a voter", "after removal"),
                    a.replica().commands());
        }
    }
}
