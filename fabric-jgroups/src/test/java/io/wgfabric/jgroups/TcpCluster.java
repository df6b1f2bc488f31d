package io.wgfabric.jgroups;

import io.wgfabric.core.log.contract.ReplicatedLogTestCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.jgroups.protocols.DISCARD;
import org.jgroups.protocols.TP;
import org.jgroups.stack.ProtocolStack;

/** Three members on the default stack, over TLS on the loopback interface. */
final class TcpCluster extends ReplicatedLogTestCluster {
    static final String SECRET = "0123456789abcdefghijklmnopqrstuv";

    private final Path directory;
    private final Map<String, InetSocketAddress> bound = new HashMap<>();
    private final Map<String, InetSocketAddress> advertised = new HashMap<>();

    TcpCluster(Path directory) throws IOException {
        this.directory = directory;
        for (String id : MEMBER_IDS) {
            InetSocketAddress address;
            do {
                address = freeAddress();
            } while (bound.containsValue(address));
            bound.put(id, address);
            advertise(id, address.getPort());
        }
    }

    /** Picks a port below the ephemeral range, so that no outgoing connection takes it while its member is down. */
    private static InetSocketAddress freeAddress() throws IOException {
        for (int attempt = 0; attempt < 100; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(10_000, 32_000);
            try (var socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return (InetSocketAddress) socket.getLocalSocketAddress();
            } catch (IOException inUse) {
                // Try another port.
            }
        }
        throw new IOException("no free port");
    }

    InetSocketAddress address(String id) {
        return Objects.requireNonNull(bound.get(id));
    }

    /** Makes members that start later connect to a member through another port. */
    void advertise(String id, int port) {
        advertised.put(id, InetSocketAddress.createUnresolved("127.0.0.1", port));
    }

    JGroupsReplicatedLog newLog(String id, String secret) {
        return JGroupsReplicatedLog.builder(directory.resolve(id), id, MEMBER_IDS)
                .onTcp(address(id), advertised, secret)
                .build();
    }

    @Override
    protected JGroupsReplicatedLog newLog(String id) {
        return newLog(id, SECRET);
    }

    @Override
    public void isolate(String id) throws Exception {
        ProtocolStack stack = stack(member(id));
        DISCARD discard =
                new DISCARD().discardAll(true).setAddress(stack.getChannel().getAddress());
        stack.insertProtocol(discard, ProtocolStack.Position.ABOVE, TP.class);
    }

    @Override
    public void heal() {
        members().forEach(member -> stack(member).removeProtocol(DISCARD.class));
    }

    private static ProtocolStack stack(Member member) {
        return ((JGroupsReplicatedLog) member.log()).channel().getProtocolStack();
    }
}
