package io.wgfabric.raft.partition;

import io.wgfabric.core.log.RaftMemberStatus;
import io.wgfabric.core.log.ReplicatedStateMachine;
import io.wgfabric.raft.RaftReplicatedLog;
import io.wgfabric.raft.TestCertificateAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A Raft member process that generates its share of the cluster's write load. The total load is 20 writes of 8 KB per
 * second, plus a burst of 100 every two seconds. The process prints {@code ok NANOS} for each successful write, and its
 * cluster status 20 times per second. It reads the commands {@code write} (start writing) and {@code add ID},
 * and exits at end of input.
 */
final class LoadGeneratingRaftMember {
    private static final int PORT = 7800;
    private static final int TICK_MILLIS = 50;
    private static final int BURST_TICKS = 40;
    static final int BURST_SIZE = 100;
    private static final int COMMAND_BYTES = 8 << 10;
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final RaftReplicatedLog log;
    private final int number;
    private final int members;
    private final CountingReplica counter = new CountingReplica();
    private volatile boolean writing;
    private long tick;

    private LoadGeneratingRaftMember(RaftReplicatedLog log, int number, int members) {
        this.log = log;
        this.number = number;
        this.members = members;
    }

    static String id(int number) {
        return "m" + number;
    }

    /**
     * Runs one Raft member. The arguments are its number (from 1), the cluster size, and the directory with its data
     * and key store.
     */
    public static void main(String[] args) throws Exception {
        int number = Integer.parseInt(args[0]);
        int members = Integer.parseInt(args[1]);
        Path directory = Path.of(args[2]);
        List<InetSocketAddress> addresses = IntStream.rangeClosed(1, members)
                .mapToObj(i -> new InetSocketAddress(NamespaceTestNetwork.address(i), PORT))
                .toList();
        RaftReplicatedLog.Builder builder = RaftReplicatedLog.builder()
                .cluster("lines")
                .self(id(number))
                .bind(addresses.get(number - 1))
                .directory(directory.resolve(id(number)))
                .members(() -> addresses)
                .tls(TestCertificateAuthority.context(directory.resolve(id(number) + ".p12")));
        if (number == 1) {
            builder.bootstrap();
        }
        new LoadGeneratingRaftMember(builder.build(), number, members).run();
        Runtime.getRuntime().halt(0); // closing the log would transfer leadership first
    }

    private void run() throws IOException {
        log.start(counter);
        ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
        var unused = scheduler.scheduleAtFixedRate(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command = input.readLine(); command != null; command = input.readLine()) {
            execute(command);
        }
    }

    private void execute(String command) {
        if (command.equals("write")) {
            writing = true;
            return;
        }
        var unused = log.addVoter(command.substring("add ".length()), TIMEOUT)
                .whenComplete((result, error) -> System.err.println(command + ": " + error));
    }

    private void tick() {
        long currentTick = tick++;
        if (writing && currentTick % members == number - 1) {
            write();
        }
        if (writing && currentTick % (BURST_TICKS * (long) members) == BURST_TICKS * (number - 1L)) {
            for (int i = 0; i < BURST_SIZE; i++) {
                write();
            }
        }
        System.out.println(statusLine());
    }

    private void write() {
        var unused = log.append(new byte[COMMAND_BYTES], TIMEOUT).whenComplete((result, error) -> {
            if (error == null) {
                System.out.println("ok " + System.nanoTime());
            }
        });
    }

    private String statusLine() {
        RaftMemberStatus status = log.status();
        return String.join(
                " ",
                "state",
                Objects.requireNonNullElse(status.leader(), "-"),
                Long.toString(status.appliedIndex()),
                String.join(",", status.voters()),
                String.join(",", status.connected()));
    }

    private static final class CountingReplica implements ReplicatedStateMachine {
        private long count;

        @Override
        public byte[] apply(long index, byte[] command) {
            count++;
            return new byte[0];
        }

        @Override
        public Supplier<byte[]> snapshot() {
            byte[] state = ByteBuffer.allocate(Long.BYTES).putLong(count).array();
            return () -> state;
        }

        @Override
        public void restore(byte[] snapshot) {
            count = ByteBuffer.wrap(snapshot).getLong();
        }

        @Override
        public void onHalt(Throwable cause) {
            cause.printStackTrace();
        }
    }
}
