package io.wgfabric.scale.bench.member;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.jgroups.Address;
import org.jgroups.JChannel;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FD_SOCK2;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.MFC;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.UFC;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.NAKACK2;
import org.jgroups.protocols.pbcast.STABLE;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.raft.RaftHandle;
import org.jgroups.raft.StateMachine;
import org.jgroups.raft.util.Utils;
import org.jgroups.util.TLS;
import org.jgroups.util.TLSClientAuth;

/**
 * Runs one member of upstream jgroups-raft for benchmarks. It enables fsync (off by default), uses TCP with mutual
 * TLS, and otherwise follows the recommended stack. The log is compacted at 32 MiB instead of
 * the default 1 MB, so that compaction costs it no more than it costs the built-in engine.
 */
public final class JGroupsRaftMemberMain {
    private static final int MAX_LOG_BYTES = 32 << 20;
    private static final int FD_SOCK_PORT_OFFSET = 1000;

    private JGroupsRaftMemberMain() {}

    private static final class CounterStateMachine implements StateMachine {
        private long count;

        @Override
        public byte[] apply(byte[] data, int offset, int length, boolean serialize) {
            return RaftBenchmarkNodeMain.CounterReplica.encode(++count);
        }

        @Override
        public void readContentFrom(DataInput in) throws IOException {
            count = in.readLong();
        }

        @Override
        public void writeContentTo(DataOutput out) throws IOException {
            out.writeLong(count);
        }
    }

    /** Runs the member with the arguments from {@link BenchmarkMemberConfig#toArguments}. */
    public static void main(String[] arguments) throws Exception {
        BenchmarkMemberConfig config = BenchmarkMemberConfig.parse(arguments);
        Files.createDirectories(config.dataDirectory());
        List<String> members = IntStream.range(0, config.peers().size())
                .mapToObj(BenchmarkMemberConfig::id)
                .toList();
        RAFT raft = new RAFT()
                .members(members)
                .raftId(config.id())
                .logDir(config.dataDirectory().toString())
                .logPrefix(config.id())
                .logUseFsync(true)
                .maxLogSize(MAX_LOG_BYTES);
        try (JChannel channel = createChannel(config, raft)) {
            RaftHandle handle = new RaftHandle(channel, new CounterStateMachine());
            channel.connect("bench");
            BenchmarkRpcServer.serve(config.clientAddress(), new JGroupsRaftBackend(handle));
            Thread.currentThread().join();
        }
    }

    private static JChannel createChannel(BenchmarkMemberConfig config, RAFT raft) throws Exception {
        InetAddress address = config.bindAddress().getAddress();
        GMS gms = new GMS();
        gms.setJoinTimeout(500);
        gms.printLocalAddress(false);
        JChannel channel = new JChannel(
                createTransport(config),
                new TCPPING().initialHosts(new ArrayList<>(config.peers())),
                new MERGE3().setMinInterval(1000).setMaxInterval(3000),
                new FD_SOCK2().setBindAddress(address).setOffset(FD_SOCK_PORT_OFFSET),
                new FD_ALL3().setTimeout(8000).setInterval(2000),
                new VERIFY_SUSPECT2().setTimeout(500),
                new NAKACK2().useMcastXmit(false),
                new UNICAST3(),
                new STABLE(),
                new NO_DUPES(),
                gms,
                new UFC(),
                new MFC(),
                new FRAG2(),
                new ELECTION2(),
                raft,
                new REDIRECT());
        channel.name(config.id());
        return channel;
    }

    private static TCP createTransport(BenchmarkMemberConfig config) throws IOException {
        TCP tcp = new TCP();
        tcp.setBindAddress(config.bindAddress().getAddress());
        tcp.setBindPort(config.bindAddress().getPort());
        tcp.setPortRange(0);
        tcp.tcpNodelay(true);
        tcp.disableDiagnostics();
        tcp.setBufferedOutputStreamSize(1 << 17);
        tcp.tls(new TLS()
                .enabled(true)
                .setSSLContext(BenchmarkCertificateAuthority.sslContext(config.keyDirectory(), config.id()))
                .setProtocols(new String[] {"TLSv1.3"})
                .setClientAuth(TLSClientAuth.NEED));
        return tcp;
    }

    private record JGroupsRaftBackend(RaftHandle handle) implements BenchmarkRpcServer.LogBackend {
        @Override
        public CompletionStage<byte[]> append(byte[] command) throws Exception {
            return handle.setAsync(command, 0, command.length, null);
        }

        @Override
        public String status() {
            Address leader = handle.leader();
            String id = leader == null ? "-" : Utils.extractRaftId(leader);
            return handle.raft().role().toLowerCase(Locale.ROOT) + " " + id + " " + handle.currentTerm() + " "
                    + handle.raft().members().size();
        }
    }
}
