package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.Member;
import io.wgfabric.jgroups.internal.transport.ChannelNetwork;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.fork.ForkChannel;
import org.jgroups.protocols.DROP;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.stack.Protocol;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests members that replicate through an application's channel. */
@Tag("slow")
final class ApplicationChannelTest extends ClusterTestBase {
    private final String channelName = UUID.randomUUID().toString();
    private final Map<String, JChannel> channels = new ConcurrentSkipListMap<>();

    /** The messages that the application has received, as {@code member:text}. */
    private final List<String> received = new CopyOnWriteArrayList<>();

    private final ByteArrayOutputStream wire = new ByteArrayOutputStream();

    @BeforeEach
    void useChannels() {
        cluster.setNetworks(id -> ChannelNetwork.of(channel(id)));
    }

    @AfterEach
    void closeChannels() {
        cluster.close();
        channels.values().forEach(JChannel::close);
    }

    private JChannel channel(String id) {
        return Objects.requireNonNull(channels.get(id));
    }

    private JChannel newChannel(String id) throws Exception {
        List<Protocol> protocols = StockCluster.loopbackStack();
        protocols.add(new DROP().addUpFilter(message -> {
            if (message.hasArray() && message.getLength() > 0) {
                wire.write(message.getArray(), message.getOffset(), message.getLength());
            }
            return false;
        }));
        var channel = new JChannel(protocols).name(id).setReceiver(new Receiver() {
            @Override
            public void receive(Message message) {
                received.add(id + ":" + (message.hasArray() ? "bytes" : message.getObject()));
            }
        });
        channels.put(id, channel);
        return channel;
    }

    private Member formOnChannels() throws Exception {
        for (String id : MEMBER_IDS) {
            joinChannel(id);
        }
        return cluster.formAndAppend();
    }

    private ChannelNetwork joinChannel(String id) throws Exception {
        ChannelNetwork network = ChannelNetwork.of(newChannel(id));
        channel(id).connect(channelName);
        return network;
    }

    private static Socket connectToFirstMember(ChannelNetwork network) throws IOException {
        return network.connect(network.memberAddresses().get(0), 0);
    }

    @Test
    void memberWithManyPendingHandshakesDoesNotDisplaceThoseOfOthers() throws Exception {
        joinChannel("a");
        cluster.start("a");
        ChannelNetwork polite = joinChannel("x");
        ChannelNetwork greedy = joinChannel("y");
        Socket oldest = connectToFirstMember(polite);

        Socket displaced = connectToFirstMember(greedy);
        for (int i = 0; i < 40; i++) {
            connectToFirstMember(greedy);
        }

        assertEquals(-1, displaced.getInputStream().read());
        oldest.setSoTimeout(1);
        assertThrows(SocketTimeoutException.class, () -> oldest.getInputStream().read());
    }

    @Test
    void otherMembersOfTheChannelReceiveOnlyTheApplicationsMessages() throws Exception {
        JChannel coordinator = newChannel("x").connect(channelName);
        newChannel("y").connect(channelName);

        formOnChannels().append("second");
        coordinator.send(null, "hello");

        assertEveryMemberReads(List.of("first", "second"));
        awaitUntil(() -> received.size() >= 5);
        assertEquals(
                List.of("a:hello", "b:hello", "c:hello", "x:hello", "y:hello"),
                received.stream().sorted().toList());
    }

    @Test
    void largestCommandIsEncryptedOnTheChannel() throws Exception {
        String command = "confidential....".repeat(ReplicatedLog.MAX_COMMAND_BYTES / 16);

        assertEquals(2, cluster.membersExcept(formOnChannels()).get(0).append(command));

        assertTrue(wire.size() > command.length(), "the command must have passed the recorder");
        assertFalse(wire.toString(ISO_8859_1).contains("confidential"));
    }

    @Test
    void membersRestartOnTheSameChannelAndSurviveItsReconnection() throws Exception {
        Member leader = formOnChannels();

        cluster.restart(leader.id());
        assertEquals(2, cluster.awaitLeader().append("second"));
        channel("b").disconnect();
        assertEquals(3, cluster.member("c").append("third"));
        channel("b").connect(channelName);

        awaitUntil(() -> cluster.member("b").replica().size() == 3);
    }

    @Test
    void nothingIsSentToAFormerMemberOfTheChannel() throws Exception {
        formOnChannels();
        Address former = channel("c").getAddress();

        channel("c").disconnect();
        awaitUntil(() -> channel("a").getView().size() == 2);
        List<Message> sent = new CopyOnWriteArrayList<>();
        DROP recorder = channel("a").getProtocolStack().findProtocol(DROP.class);
        recorder.addDownFilter(message -> former.equals(message.getDest()) && !sent.add(message));
        awaitUntil(() -> !cluster.member("a").log().status().connected().contains("c"));
        assertEquals(2, cluster.member("a").append("second"));

        assertEquals(List.of(), sent);
    }

    @Test
    void applicationKeepsItsOwnForkChannels() throws Exception {
        for (String id : MEMBER_IDS) {
            JChannel channel = newChannel(id);
            channel.getProtocolStack().addProtocol(new FORK());
            ChannelNetwork.of(channel);
            channel.connect(channelName);
        }
        try (var sender = new ForkChannel(channel("a"), "own", "own");
                var receiver = new ForkChannel(channel("b"), "own", "own")) {
            receiver.setReceiver(channel("b").getReceiver()).connect(channelName);
            cluster.formAndAppend();

            sender.connect(channelName).send(receiver.getAddress(), "hello");

            awaitUntil(() -> received.equals(List.of("b:hello")));
            assertContains(
                    assertThrows(IllegalArgumentException.class, () -> ChannelNetwork.of(sender)),
                    "pass its main channel");
        }
    }

    @Test
    void addressMarkIsPrintable() throws Exception {
        JChannel channel = newChannel("a");
        ChannelNetwork.of(channel);

        assertEquals("a(wgfabric=1)", channel.connect(channelName).getAddress().toString());
    }

    @Test
    void memberOfTheChannelWithoutClusterCertificateGetsNothing() throws Exception {
        Member leader = formOnChannels();
        var foreign = new TestCertificateAuthority("other CA").contextsFor("d");
        cluster.configure(
                (id, builder) -> builder.tls(foreign, chain -> Optional.of(TestCertificateAuthority.memberOf(chain))));
        JChannel channel = newChannel("d");
        Member intruder = cluster.start("d");
        channel.connect(channelName);

        failure(intruder.appendAsync("intruder", TIMEOUT));

        assertEquals(List.of(), intruder.replica().commands());
        assertEquals(Set.copyOf(MEMBER_IDS), leader.log().status().connected());
    }

    @Test
    void unsuitableChannelIsRejectedWithTheRemedy() throws Exception {
        JChannel connected = newChannel("x").connect(channelName);
        assertContains(
                assertThrows(IllegalArgumentException.class, () -> ChannelNetwork.of(connected)),
                "pass it to the manager first");

        JChannel unreliable = newChannel("y");
        unreliable.getProtocolStack().removeProtocol(UNICAST3.class);
        assertContains(
                assertThrows(IllegalArgumentException.class, () -> ChannelNetwork.of(unreliable)), "add UNICAST3");

        JChannel shared = newChannel("a");
        channels.put("b", shared);
        cluster.start("a");
        assertContains(
                assertThrows(ReplicatedLogException.class, () -> cluster.start("b")), "another manager is running");
    }
}
