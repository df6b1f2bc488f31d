package io.wgfabric.raft;

import static io.wgfabric.raft.RaftTestCluster.awaitStable;
import static io.wgfabric.raft.RaftTestCluster.awaitUntil;
import static io.wgfabric.raft.RaftTestCluster.failure;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.raft.RaftTestCluster.TestMember;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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
            TestMember a = cluster.bootstrap("a", builder -> builder.tls(contextA));
            TestMember impostor = cluster.start("b", builder -> builder.tls(contextC));
            awaitStable(() -> a.connected().equals(Set.of("a")));
            assertEquals(0, impostor.log().status().term(), "the impostor must not receive any Raft messages");
            cluster.stop("b");
            cluster.start("b", builder -> builder.tls(contextB));
            a.addVoter("b");
            assertEquals("1", cluster.node("b").append("with matching certificate"));
        }
    }

    /** Tests that a connection from a disallowed address is closed before the TLS handshake starts. */
    @Test
    void rejectsDisallowedSourceAddressImmediately(@TempDir Path directory) throws Exception {
        try (RaftTestCluster cluster = new RaftTestCluster(directory)) {
            TestMember a = cluster.bootstrap("a", builder -> builder.allowedSources(address -> false));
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
                TestMember first = cluster.node("a");
                awaitUntil(first::isLeader);
                first.addVoter(id);
            }
            TestMember a = cluster.node("a");
            TestMember c = cluster.node("c");
            assertEquals("1", c.append("while allowed"));
            removed.add("c");
            ReplicatedLogException failure = failure(c.appendAsync("after denial", Duration.ofSeconds(1)), 10);
            assertSame(ReplicatedLogException.Outcome.UNKNOWN, failure.outcome());
            assertEquals("2", a.append("while still a voter"));
            a.removeVoter("c");
            long startNanos = System.nanoTime();
            await().atMost(Duration.ofSeconds(5)).until(() -> !a.connected().contains("c"));
            System.out.println("figure: time from voter removal to disconnection: "
                    + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) + " ms");
            assertEquals("3", a.append("after removal"));
            awaitStable(() -> !a.connected().contains("c")
                    && !cluster.node("b").connected().contains("c"));
            assertEquals(
                    List.of("while allowed", "while still a voter", "after removal"),
                    a.replica().commands());
        }
    }
}
