package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.MemberAccess;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jgroups.Address;
import org.jgroups.ObjectMessage;
import org.jgroups.protocols.raft.AppendEntriesRequest;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.Util;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Attacks the replication port as a stranger, and the other members as a compromised one. */
@Tag("slow")
final class ConnectionSecurityTest extends ClusterTestBase {
    private static final int TLS_ALERT = 21;
    private static final AtomicBoolean deserialized = new AtomicBoolean();

    private final List<AutoCloseable> sockets = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ByteArrayOutputStream wire = new ByteArrayOutputStream();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable socket : sockets) {
            socket.close();
        }
        threads.shutdownNow();
    }

    private Socket connect(InetSocketAddress address) throws IOException {
        var socket = new Socket(address.getAddress(), address.getPort());
        sockets.add(socket);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        return socket;
    }

    /** Listens on a new port, and forwards and records the traffic. */
    private InetSocketAddress recordTrafficTo(InetSocketAddress target) throws IOException {
        var listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        sockets.add(listener);
        threads.execute(() -> {
            while (!listener.isClosed()) {
                Socket client = null;
                try {
                    client = listener.accept();
                    Socket server = connect(target);
                    forward(client, server);
                    forward(server, client);
                } catch (IOException notListening) {
                    Util.close(client);
                }
            }
        });
        return (InetSocketAddress) listener.getLocalSocketAddress();
    }

    private void forward(Socket from, Socket to) {
        threads.execute(() -> {
            byte[] buffer = new byte[16_384];
            try {
                for (int count; (count = from.getInputStream().read(buffer)) > 0; ) {
                    wire.write(buffer, 0, count);
                    to.getOutputStream().write(buffer, 0, count);
                }
            } catch (IOException closed) {
                // The other direction has ended.
            } finally {
                Util.close(from, to);
            }
        });
    }

    @Test
    void commandsAndNamesDoNotAppearOnTheWire() throws Exception {
        InetSocketAddress recorder = recordTrafficTo(cluster.address("a"));
        cluster.setNetworks(id -> new TcpNetwork(
                cluster.address(id), cluster.address(id), () -> id.equals("a") ? List.of() : List.of(recorder)));
        String command = "confidential".repeat(10_000);

        cluster.form("a", "b").append(command);

        String traffic = wire.toString(ISO_8859_1);
        assertTrue(traffic.length() > command.length(), "the command must have passed the recorder");
        assertFalse(traffic.contains("confidential") || traffic.contains("raft-id"));
    }

    @Test
    void strangersAreRefusedAndCannotLockMembersOut() throws Exception {
        cluster.start("a");
        InetSocketAddress address = cluster.address("a");

        Socket plaintext = connect(address);
        plaintext.getOutputStream().write("bela\0".getBytes(ISO_8859_1)); // JGroups' greeting
        byte[] response = plaintext.getInputStream().readNBytes(1);
        assertTrue(response.length == 0 || response[0] == TLS_ALERT, "expected a TLS alert");

        // This client trusts the server, but has no certificate to present.
        Socket withoutKey = cluster.ca
                .anonymousContext()
                .getSocketFactory()
                .createSocket(connect(address), "a", address.getPort(), true);
        IOException refusal = assertThrows(
                IOException.class, () -> withoutKey.getInputStream().read());
        assertTrue(refusal instanceof SSLException || refusal instanceof SocketException, refusal.toString());

        Socket oldest = connect(address);
        for (int i = 0; i < 100; i++) {
            connect(address);
        }
        assertEquals(-1, oldest.getInputStream().read());
        assertEquals(1, cluster.start("b").append("command"));
    }

    @Test
    void certificateOfAnotherCaIsRefused() throws Exception {
        var foreign = new TestCertificateAuthority("other CA").contextsFor("b");
        cluster.configure((id, builder) -> {
            if (id.equals("b")) {
                builder.tls(foreign, chain -> Optional.of(TestCertificateAuthority.memberOf(chain)));
            }
        });
        Member member = cluster.start("a");

        failure(cluster.start("b").log().barrier(SHORT_TIMEOUT));

        assertEquals(Set.of("a"), member.log().status().connected());
    }

    @Test
    void memberCannotConnectUnderAnotherName() throws Exception {
        var ofC = cluster.ca.contextsFor("c");
        cluster.configure((id, builder) -> {
            if (id.equals("b")) {
                builder.tls(ofC, chain -> Optional.of(TestCertificateAuthority.memberOf(chain)));
            }
        });
        Member member = cluster.start("a");

        cluster.start("b");

        awaitUntil(() -> member.log().rejectedMessageCount() > 0);
        assertEquals(Set.of("a"), member.log().status().connected());
    }

    @Test
    void messageInTheNameOfAnotherMemberIsDropped() throws Exception {
        cluster.formAndAppend();
        Member victim = cluster.member("a");
        List<String> senders = new CopyOnWriteArrayList<>();
        victim.log().onBroadcast((sender, datagram) -> senders.add(sender));
        Address impersonated = cluster.raft(cluster.member("c")).getAddress();
        var forging = new AtomicBoolean(true);
        cluster.onSend((from, message) -> {
            if (from.equals("b") && message.getLength() == 100 && forging.getAndSet(false)) {
                message.setSrc(impersonated);
            }
        });

        cluster.member("b").log().broadcast(new byte[99]);
        cluster.member("b").log().broadcast(new byte[99]);

        awaitUntil(() -> !senders.isEmpty());
        assertEquals(List.of("b"), senders);
        assertEquals(1, victim.log().rejectedMessageCount());
    }

    /** A harmless object that records that it was read. */
    private static final class Canary implements Serializable {
        private static final long serialVersionUID = 1L;

        private void readObject(ObjectInputStream in) {
            deserialized.set(true);
        }
    }

    @Test
    void memberCannotMakeAnotherDeserializeJavaObjects() throws Exception {
        Member victim = cluster.form("a", "b");
        RAFT attacker = cluster.raft(cluster.membersExcept(victim).get(0));
        var header = new AppendEntriesRequest(attacker.getAddress(), attacker.currentTerm(), 0, 0, 0, 0);

        attacker.down(new ObjectMessage(cluster.raft(victim).getAddress(), new Canary())
                .putHeader(InterceptedCluster.RAFT_PROTOCOL_ID, header));

        awaitUntil(() -> victim.log().rejectedMessageCount() > 0);
        assertFalse(deserialized.get());
        assertEquals(1, victim.append("still running"));
    }

    @Test
    void deniedVoterReplicatesButCannotProposeAndIsDisconnectedOnceRemoved() throws Exception {
        Set<String> denied = ConcurrentHashMap.newKeySet();
        cluster.configure((id, builder) ->
                builder.memberAccess(name -> denied.contains(name) ? MemberAccess.DENIED : MemberAccess.ALLOWED));
        Member leader = cluster.formAndAppend();
        Member revoked = cluster.membersExcept(leader).get(0);

        denied.add(revoked.id());

        failure(revoked.appendAsync("denied", SHORT_TIMEOUT));
        failure(revoked.log().barrier(SHORT_TIMEOUT));
        leader.append("second");
        awaitUntil(() -> revoked.replica().size() == 2);
        get(leader.log().removeVoter(revoked.id(), TIMEOUT));
        awaitUntil(() -> revoked.log().status().connected().equals(Set.of(revoked.id())));
        assertEquals(3, leader.append("third"));
        assertEquals(List.of("first", "second"), revoked.replica().commands());
    }

    @Test
    void certificateThatNoLongerIdentifiesAMemberEndsItsOpenConnections() throws Exception {
        Set<String> revoked = ConcurrentHashMap.newKeySet();
        var ofA = cluster.ca.contextsFor("a");
        cluster.configure((id, builder) -> {
            if (id.equals("a")) {
                builder.tls(
                        ofA,
                        chain -> Optional.of(TestCertificateAuthority.memberOf(chain))
                                .filter(name -> !revoked.contains(name)));
            }
        });
        cluster.formAndAppend();

        revoked.add("b");

        awaitUntil(() -> cluster.member("a").log().status().connected().equals(Set.of("a", "c")));
    }

    @Test
    void deniedSourceAddressGetsNoHandshake() throws Exception {
        cluster.configure((id, builder) -> builder.allowedSources(address -> false));
        Member member = cluster.start("a");

        assertEquals(-1, connect(cluster.address("a")).getInputStream().read());

        assertTrue(member.log().rejectedMessageCount() > 0);
    }

    @Test
    void clientCannotResumeASessionToSkipTheCertificateCheck() throws Exception {

        cluster.setNetworks(id -> new TcpNetwork(cluster.address(id), cluster.address(id), List::of));
        cluster.start("a");
        SSLContext client = cluster.ca.contextsFor("b").get();
        InetSocketAddress address = cluster.address("a");

        for (int connection = 0; connection < 3; connection++) {
            var tls =
                    (SSLSocket) client.getSocketFactory().createSocket(connect(address), "a", address.getPort(), true);
            // The session ticket precedes the first byte.
            assertTrue(tls.getInputStream().read() > 0);
            assertEquals(connection + 1, cluster.ca.clientCertificateChecks());
        }
    }
}
