package io.wgfabric.scale.bench.member;

import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.internal.JGroupsReplicatedLog;
import io.wgfabric.jgroups.internal.StoppedRaftLog;
import io.wgfabric.jgroups.internal.transport.TcpNetwork;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/** Runs one member of the replicated log for benchmarks, with mutual TLS and a counter as state machine. */
public final class RaftBenchmarkNodeMain {
    /** The system property that pads each snapshot with this many random bytes. */
    public static final String STATE_BYTES_PROPERTY = "bench.stateBytes";

    private static final String CLUSTER = "bench";
    private static final Duration APPEND_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration VOTER_CHANGE_TIMEOUT = Duration.ofSeconds(50);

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
            long value = count;
            return () -> {
                byte[] state = new byte[Long.BYTES + Integer.getInteger(STATE_BYTES_PROPERTY, 0)];
                new SplittableRandom(value).nextBytes(state);
                return ByteBuffer.wrap(state).putLong(value).array();
            };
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
        try (ReplicatedLog log = openLog(config)) {
            log.start(new CounterReplica());
            BenchmarkRpcServer.serve(config.clientAddress(), new FabricLogBackend(log));
            Thread.currentThread().join();
        }
    }

    /** Member 0 creates the cluster at its first start. The others start as learners, as it does after a wipe. */
    private static ReplicatedLog openLog(BenchmarkMemberConfig config) throws IOException {
        if (config.index() == 0
                && config.keyDirectory().resolve("created").toFile().createNewFile()) {
            StoppedRaftLog.create(config.dataDirectory(), CLUSTER, config.id(), null);
        }
        SSLContext context = BenchmarkCertificateAuthority.sslContext(config.keyDirectory(), config.id());
        return JGroupsReplicatedLog.builder(config.dataDirectory(), CLUSTER, config.id())
                .network(new TcpNetwork(config.bindAddress(), config.bindAddress(), config::peers))
                .tls(
                        () -> context,
                        chain -> Optional.of(
                                chain[0].getSubjectX500Principal().getName().substring("CN=".length())))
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
        public CompletionStage<Void> administer(String command) {
            String[] words = command.split(" ", -1);
            return switch (words[0]) {
                case "add" -> log.addVoter(words[1], VOTER_CHANGE_TIMEOUT);
                case "remove" -> log.removeVoter(words[1], VOTER_CHANGE_TIMEOUT);
                default -> log.snapshot();
            };
        }
    }
}
