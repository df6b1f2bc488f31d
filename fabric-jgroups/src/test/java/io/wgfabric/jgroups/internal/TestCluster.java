package io.wgfabric.jgroups.internal;

import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.jgroups.internal.membership.MemberId;
import io.wgfabric.jgroups.internal.transport.MemberNetwork;
import io.wgfabric.jgroups.internal.transport.MemberTransport;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jgroups.Address;
import org.jgroups.Message;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.raft.util.Utils;
import org.jgroups.stack.Protocol;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/** Members of this engine on loopback ports, with mutual TLS. Member {@code a} creates the cluster. */
final class TestCluster extends InterceptedCluster {
    static final String NAME = "test";

    final TestCertificateAuthority ca = new TestCertificateAuthority("test CA");
    private final Path directory;
    private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();
    private volatile BiConsumer<String, JGroupsReplicatedLog.Builder> options = (id, builder) -> {};
    private volatile Function<String, MemberNetwork> networks = this::tcpNetwork;
    private volatile BiConsumer<String, Message> sendListener = (from, message) -> {};
    private volatile BiConsumer<Delivery, Consumer<Message>> carrier =
            (delivery, receiver) -> receiver.accept(delivery.message());

    TestCluster(Path directory) throws Exception {
        this.directory = directory;
        StoppedRaftLog.create(directory("a"), NAME, "a", null);
    }

    static String nameOf(Address address) {
        return MemberId.parse(Utils.extractRaftId(address)).name();
    }

    Path directory(String id) {
        return directory.resolve(id);
    }

    InetSocketAddress address(String id) {
        return addresses.computeIfAbsent(id, unused -> TestPorts.allocate());
    }

    private MemberNetwork tcpNetwork(String id) {
        return new TcpNetwork(address(id), address(id), () -> List.copyOf(addresses.values()));
    }

    /** Changes the settings of the members that start from now on. */
    void configure(BiConsumer<String, JGroupsReplicatedLog.Builder> newOptions) {
        options = newOptions;
    }

    void setNetworks(Function<String, MemberNetwork> networkOfMember) {
        networks = networkOfMember;
    }

    /** Sets a listener that runs on the sender's thread before each message leaves. */
    void onSend(BiConsumer<String, Message> listener) {
        sendListener = listener;
    }

    /** Sets what happens to a message that is not dropped. The carrier may deliver it at any time, and many times. */
    void setCarrier(BiConsumer<Delivery, Consumer<Message>> newCarrier) {
        carrier = newCarrier;
    }

    @Override
    protected JGroupsReplicatedLog newLog(String id) throws Exception {
        var log = new AtomicReference<JGroupsReplicatedLog>();
        JGroupsReplicatedLog.Builder builder = JGroupsReplicatedLog.builder(directory(id), NAME, id)
                .network(new InterceptingNetwork(id, networks.apply(id), log))
                .tls(ca.contextsFor(id), chain -> Optional.of(TestCertificateAuthority.memberOf(chain)))
                .electionTimeout(Duration.ofMillis(400));
        options.accept(id, builder);
        JGroupsReplicatedLog built = builder.build();
        log.set(built);
        return built;
    }

    @Override
    protected void configureVoters() throws Exception {
        Set<String> all = Set.copyOf(members().stream().map(Member::id).toList());
        for (String id : all) {
            get(member("a").log().addVoter(id, TIMEOUT));
        }
        awaitVoters(all);
    }

    /** Starts the given members, of which the first is {@code a}, and makes them voters. Returns the leader. */
    Member form(String... ids) throws Exception {
        for (String id : ids) {
            start(id);
        }
        configureVoters();
        return awaitLeader();
    }

    /** Waits until all running members report these voters. */
    void awaitVoters(Set<String> voters) {
        awaitUntil(() -> members().stream()
                .allMatch(member -> member.log().status().voters().equals(voters)));
    }

    /** Replaces the data directory of a stopped member with an empty one. */
    void wipe(String id) throws IOException {
        Files.move(directory(id), directory.resolve("lost-" + UUID.randomUUID()));
    }

    static ProtocolStack stack(ReplicatedLog log) {
        return ((JGroupsReplicatedLog) log).member().channel().getProtocolStack();
    }

    @Override
    RAFT raft(Member member) {
        return stack(member.log()).findProtocol(RAFT.class);
    }

    @Override
    void kill(Member member) {
        ((JGroupsReplicatedLog) member.log()).member().close();
    }

    @Override
    public void close() {
        members().forEach(this::kill);
        super.close();
    }

    /** Inserts the interceptor when a member starts to listen, which is before it can exchange any message. */
    private final class InterceptingNetwork implements MemberNetwork {
        private final String id;
        private final MemberNetwork network;
        private final AtomicReference<JGroupsReplicatedLog> log;

        InterceptingNetwork(String id, MemberNetwork network, AtomicReference<JGroupsReplicatedLog> log) {
            this.id = id;
            this.network = network;
            this.log = log;
        }

        @Override
        public Closeable listen(Consumer<Socket> acceptor) throws IOException {
            ProtocolStack stack = stack(Objects.requireNonNull(log.get()));
            stack.insertProtocolInStack(
                    new Interceptor(id), stack.findProtocol(MemberTransport.class), ProtocolStack.Position.ABOVE);
            return network.listen(acceptor);
        }

        @Override
        public List<? extends SocketAddress> memberAddresses() {
            return network.memberAddresses();
        }

        @Override
        public @Nullable InetSocketAddress advertisedAddress() {
            return network.advertisedAddress();
        }

        @Override
        public Socket connect(SocketAddress address, int failures) throws IOException {
            return network.connect(address, failures);
        }
    }

    private final class Interceptor extends Protocol {
        private final String member;

        Interceptor(String member) {
            this.member = member;
        }

        @Override
        public @Nullable Object down(Message message) {
            sendListener.accept(member, message);
            return down_prot.down(message);
        }

        @Override
        public @Nullable Object up(Message message) {
            var delivery = new Delivery(nameOf(message.getSrc()), member, message);
            if (!isDropped(delivery)) {
                carrier.accept(delivery, up_prot::up);
            }
            return null;
        }
    }
}
