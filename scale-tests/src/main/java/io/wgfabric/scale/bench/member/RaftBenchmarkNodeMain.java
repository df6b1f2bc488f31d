package io.wgfabric.scale.bench.member;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.JGroupsReplicatedLog;
import io.wgfabric.raft.RaftReplicatedLog;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Runs one member of a {@link BenchmarkEngine} for benchmarks, with mutual TLS and a counter as state machine. */
public final class RaftBenchmarkNodeMain {
    private static final Duration APPEND_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration ADD_VOTER_TIMEOUT = Duration.ofSeconds(50);

    private RaftBenchmarkNodeMain() {}

    /** A state machine that only counts commands. Benchmarks thus measure the log alone. */
    static final class CounterReplica implements ReplicatedStateMachine {
        private long count;

        @Override
        public byte[] apply(long index, byte[] command) {
            return encode(++count);
        }

        @Override
        public Supplier<byte[]> snapshot() {
            byte[] state = encode(count);
            return () -> state;
        }

        @Override
        public void restore(byte[] snapshot) {
            count = ByteBuffer.wrap(snapshot).getLong();
        }

        @Override
        public void onHalt(Throwable cause) {
            Runtime.getRuntime().halt(1);
        }

        static byte[] encode(long value) {
            return ByteBuffer.allocate(Long.BYTES).putLong(value).array();
        }
    }

    /** Runs the member with the arguments from {@link BenchmarkMemberConfig#toArguments}. */
    public static void main(String[] arguments) throws Exception {
        BenchmarkMemberConfig config = BenchmarkMemberConfig.parse(arguments);
        try (ReplicatedLog log =
                BenchmarkEngine.current() == BenchmarkEngine.JGROUPS ? jgroupsLog(config) : builtInLog(config)) {
            log.start(new CounterReplica());
            BenchmarkRpcServer.serve(config.clientAddress(), new FabricLogBackend(log));
            Thread.currentThread().join();
        }
    }

    /** Returns a log of the built-in engine. Member 0 bootstraps the cluster, and the others start as learners. */
    private static ReplicatedLog builtInLog(BenchmarkMemberConfig config) throws IOException {
        RaftReplicatedLog.Builder builder = RaftReplicatedLog.builder()
                .cluster("bench")
                .self(config.id())
                .bind(config.bindAddress())
                .directory(config.dataDirectory())
                .members(config::peers)
                .tls(BenchmarkCertificateAuthority.sslContext(config.keyDirectory(), config.id()));
        return (config.index() == 0 ? builder.bootstrap() : builder).build();
    }

    private static ReplicatedLog jgroupsLog(BenchmarkMemberConfig config) {
        Map<String, InetSocketAddress> addresses = IntStream.range(
                        0, config.peers().size())
                .boxed()
                .collect(Collectors.toMap(index -> BenchmarkMemberConfig.id(index), config.peers()::get));
        return JGroupsReplicatedLog.builder(config.dataDirectory(), config.id(), List.copyOf(addresses.keySet()))
                .onTcp(config.bindAddress(), addresses, BenchmarkEngine.SECRET)
                .build();
    }

    private record FabricLogBackend(ReplicatedLog log) implements BenchmarkRpcServer.LogBackend {
        @Override
        public CompletionStage<byte[]> append(byte[] command) {
            return log.append(command, APPEND_TIMEOUT);
        }

        @Override
        public String status() {
            RaftMemberStatus status = log.status();
            String leader = status.leader() == null ? "-" : status.leader();
            return status.role().name().toLowerCase(Locale.ROOT) + " " + leader + " " + status.term() + " "
                    + status.voters().size() + " " + status.appliedIndex() + " "
                    + status.connected().size();
        }

        @Override
        public CompletionStage<Void> addVoter(String member) {
            return log.addVoter(member, ADD_VOTER_TIMEOUT);
        }
    }
}
