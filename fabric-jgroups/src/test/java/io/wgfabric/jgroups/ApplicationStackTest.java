package io.wgfabric.jgroups;

import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.MEMBER_IDS;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.awaitUntil;
import static io.wgfabric.core.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedLogException;
import io.wgfabric.core.log.contract.CommandRecordingReplica;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster.Member;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.Receiver;
import org.jgroups.protocols.LOCAL_PING;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.stack.Protocol;
import org.jgroups.util.TLS;
import org.jgroups.util.TLSClientAuth;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the builder, and the engine on an application's channel or XML stack. */
final class ApplicationStackTest {
    private static final String XML = """
            <config xmlns="urn:org:jgroups">
              <SHARED_LOOPBACK diag.enabled="false"/>
              <SHARED_LOOPBACK_PING/>
              <MERGE3/>
              <FD_ALL3/>
              <pbcast.NAKACK2/>
              <UNICAST3/>
              <raft.NO_DUPES/>
              <pbcast.GMS print_local_addr="false" join_timeout="30000"/>
              <raft.ELECTION2/>
              <raft.RAFT members="c,b,a" raft_id="${undefined.variable}" log_use_fsync="true"/>
              <raft.REDIRECT/>
            </config>
            """;

    private final String clusterName = UUID.randomUUID().toString();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();

    @TempDir
    Path directory;

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    private JGroupsReplicatedLog.Builder builder(String id, List<String> members) {
        return JGroupsReplicatedLog.builder(directory.resolve(id), id, members).clusterName(clusterName);
    }

    private Member start(String id, JGroupsReplicatedLog.Builder builder) {
        var member = new Member(id, builder.build(), new CommandRecordingReplica());
        resources.push(member.log());
        member.log().start(member.replica());
        return member;
    }

    private JChannel channel(List<Protocol> protocols) throws Exception {
        var channel = new JChannel(protocols);
        resources.push(channel);
        return channel;
    }

    private String write(String xml) throws IOException {
        return Files.writeString(directory.resolve("stack.xml"), xml).toString();
    }

    private static void assertRejected(Executable action, String... expected) {
        String message = assertThrows(RuntimeException.class, action).toString();
        for (String part : expected) {
            assertTrue(message.contains(part), message);
        }
    }

    @Test
    void applicationKeepsUsingItsChannelWhoseCoordinatorIsNoRaftMember() throws Exception {
        List<String> received = new CopyOnWriteArrayList<>();
        Receiver receiver = new Receiver() {
            @Override
            public void receive(Message message) {
                received.add(message.getObject());
            }
        };
        JChannel outsider = channel(LoopbackCluster.protocols()).setReceiver(receiver);
        outsider.connect(clusterName);
        JChannel channelA = channel(LoopbackCluster.protocols()).setReceiver(receiver);
        JChannel channelB = channel(LoopbackCluster.protocols()).setReceiver(receiver);
        Member a = start("a", builder("a", MEMBER_IDS).onChannel(channelA));
        Member b = start("b", builder("b", MEMBER_IDS).onChannel(channelB));
        var beforeConnecting = a.appendAsync("first", TIMEOUT);
        channelA.connect(clusterName);
        channelB.connect(clusterName);
        get(beforeConnecting);
        assertEquals(Set.of("a", "b"), a.log().status().connected());

        a.log().close();
        b.log().close();
        outsider.send(null, "hello");
        awaitUntil(() -> received.size() >= 3);
        start("a", builder("a", MEMBER_IDS).onChannel(channelA));

        assertEquals(2, start("b", builder("b", MEMBER_IDS).onChannel(channelB)).append("second"));
        assertEquals(List.of("hello", "hello", "hello"), received);
    }

    @Test
    void requestOnUnconnectedChannelSaysToConnectIt() throws Exception {
        Member a = start("a", builder("a", MEMBER_IDS).onChannel(channel(LoopbackCluster.protocols())));

        String failure = get(a.log().barrier(Duration.ofMillis(1)).handle((result, e) -> String.valueOf(e)));

        assertTrue(failure.contains("call JChannel.connect()"), failure);
    }

    @Test
    void memberWithAnotherMemberListIsIgnored() throws Exception {
        JChannel channelA = channel(LoopbackCluster.protocols());
        JChannel channelB = channel(LoopbackCluster.protocols());
        Member a = start("a", builder("a", MEMBER_IDS).onChannel(channelA));
        start("b", builder("b", List.of("a", "b")).onChannel(channelB));
        channelA.connect(clusterName);
        channelB.connect(clusterName);

        var failure = get(a.log().barrier(TIMEOUT).handle((result, e) -> e.getCause()));

        assertTrue(((ReplicatedLogException) failure).isNoQuorum());
        assertEquals(Set.of("a"), a.log().status().connected());
    }

    @Test
    void xmlStackReplicatesAndSnapshotsAutomatically() throws Exception {
        String xml = write(XML);
        List<Member> members = MEMBER_IDS.stream()
                .map(id -> start(id, builder(id, MEMBER_IDS).onStack(xml).snapshotEvery(100)))
                .toList();

        for (int i = 1; i <= 9; i++) {
            assertEquals(i, members.get(i % 3).append("command " + i));
        }

        awaitUntil(() -> members.stream().allMatch(member -> member.log().snapshotBytes() > 0));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            log_use_fsync="true"  | log_use_fsync="false"           | log_use_fsync to true
            log_use_fsync="true"  | send_commits_immediately="true" | send_commits_immediately to false
            log_use_fsync="true"  | dynamic_view_changes="true"     | dynamic_view_changes to false
            log_use_fsync="true"  | log_class="InMemoryLog"         | remove raft.RAFT log_class
            c,b,a                 | a,b                             | members to a,b,c
            ${undefined.variable} | b                               | raft_id to a
            diag.enabled="false"  | diag.enabled="true"             | diag.enabled to false
            ELECTION2             | ELECTION                        | raft.ELECTION with raft.ELECTION2
            raft.REDIRECT         | raft.CLIENT                     | remove raft.CLIENT
            <raft.NO_DUPES/>      | <FRAG2/>                        | add raft.NO_DUPES
            <MERGE3/>             | <FRAG2/>                        | add MERGE3
            <FD_ALL3/>            | <FRAG2/>                        | add FD_ALL3
            """)
    void unsafeXmlSettingIsNamed(String safe, String unsafe, String expected) throws IOException {
        String xml = write(XML.replace(safe, unsafe));

        assertRejected(() -> start("a", builder("a", MEMBER_IDS).onStack(xml)), "unsafe JGroups stack", expected);
    }

    @Test
    void sampleStackOfJGroupsRaftIsRejectedWithAllItsProblems() {
        assertRejected(
                () -> start("A", builder("A", List.of("A", "B", "C")).onStack("raft.xml")),
                "raft.ELECTION2",
                "raft.CLIENT",
                "diag.enabled",
                "tls.client_auth=NEED");
    }

    @Test
    void networkTransportNeedsMutualTlsOrExplicitTrust() throws Exception {
        assertRejected(() -> start("a", onTcp(new TLS())), "trustTransport()");
        assertRejected(() -> start("a", onTcp(new TLS().enabled(true).setClientAuth(TLSClientAuth.WANT))), "NEED");

        start("a", onTcp(new TLS()).trustTransport()).log().close();
        start("a", onTcp(new TLS().enabled(true).setClientAuth(TLSClientAuth.NEED)));
    }

    /** Returns a builder with a TCP channel that is never connected. */
    private JGroupsReplicatedLog.Builder onTcp(TLS tls) throws Exception {
        List<Protocol> protocols = LoopbackCluster.protocols();
        protocols.set(0, new TCP().tls(tls).setBindPort(7800));
        protocols.set(1, new LOCAL_PING());
        return builder("a", MEMBER_IDS).onChannel(channel(protocols));
    }

    @Test
    void channelMustBeUnconnectedAndHaveNoRaftProtocols() throws Exception {
        JChannel connected = channel(LoopbackCluster.protocols()).connect(clusterName);
        assertRejected(builder("a", MEMBER_IDS).onChannel(connected)::build, "before JChannel.connect()");

        List<Protocol> protocols = LoopbackCluster.protocols();
        protocols.add(new RAFT().raftId("a").members(MEMBER_IDS));
        JChannel withRaft = channel(protocols);
        assertRejected(() -> start("a", builder("a", MEMBER_IDS).onChannel(withRaft)), "remove raft.RAFT");
    }

    @Test
    void builderRejectsInconsistentArguments() {
        var address = new InetSocketAddress(7800);
        assertRejected(builder("a", MEMBER_IDS)::build, "call one of");
        assertRejected(builder("d", MEMBER_IDS).onStack("any")::build, "include 'd'");
        assertRejected(builder("a", List.of("a", "a")).onStack("any")::build, "distinct");
        assertRejected(builder("a", List.of("a", "b,c")).onStack("any")::build, "invalid Raft ID");
        assertRejected(() -> builder("a", List.of("a")).onTcp(address, Map.of("a", address), "short"), "32 characters");
        assertRejected(
                () -> builder("a", MEMBER_IDS).onTcp(address, Map.of("a", address), TcpCluster.SECRET), "[a, b, c]");
    }

    @Test
    void membershipChangesSucceedOnlyIfNothingWouldChange() throws Exception {
        ReplicatedLog log = builder("a", MEMBER_IDS).onStack("any").build();

        get(log.addVoter("b", TIMEOUT));
        get(log.removeVoter("d", TIMEOUT));

        assertRejected(log.addVoter("d", TIMEOUT).toCompletableFuture()::join, "cannot add", "built-in engine");
        assertRejected(log.removeVoter("b", TIMEOUT).toCompletableFuture()::join, "cannot remove", "built-in engine");
    }
}
