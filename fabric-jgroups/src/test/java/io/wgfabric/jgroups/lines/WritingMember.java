package io.wgfabric.jgroups.lines;

import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.log.Replica;
import io.wgfabric.jgroups.JGroupsLog;
import io.wgfabric.jgroups.TestCertificateAuthority;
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
import org.jgroups.View;
import org.jgroups.raft.util.Utils;

/**
 * A member in a process of its own that takes its share of the site's writes: 20 a second of 8 KB, and 100 at once
 * every two seconds. It prints {@code ok NANOS} for each that succeeded, and what it knows of the cluster 20 times a
 * second. It reads {@code write} to begin with that, {@code add ID} and {@code remove ID}, and ends when its input
 * does.
 */
final class WritingMember {
    private static final int PORT = 7800;
    private static final int TICK_MILLIS = 50;
    private static final int BURST_TICKS = 40;
    static final int BURST = 100;
    private static final int BYTES = 8 << 10;
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final JGroupsLog log;
    private final int number;
    private final int members;
    private final Counter counter = new Counter();
    private volatile boolean writing;
    private long tick;

    private WritingMember(JGroupsLog log, int number, int members) {
        this.log = log;
        this.number = number;
        this.members = members;
    }

    /** Returns the id of a member. */
    static String id(int number) {
        return "m" + number;
    }

    /**
     * Runs a member. The arguments are its number from 1 on, the number of members, and the directory that has its
     * folder and its key store.
     */
    public static void main(String[] args) throws Exception {
        int number = Integer.parseInt(args[0]);
        int members = Integer.parseInt(args[1]);
        Path directory = Path.of(args[2]);
        List<InetSocketAddress> all = IntStream.rangeClosed(1, members)
                .mapToObj(each -> new InetSocketAddress(Lines.address(each), PORT))
                .toList();
        JGroupsLog.Builder builder = JGroupsLog.builder()
                .cluster("lines")
                .self(id(number))
                .bind(all.get(number - 1))
                .directory(directory.resolve(id(number)))
                .members(() -> all)
                .tls(TestCertificateAuthority.context(directory.resolve(id(number) + ".p12")));
        if (number == 1) {
            builder.bootstrap();
        }
        new WritingMember(builder.build(), number, members).run();
        Runtime.getRuntime().halt(0); // to close the log would first hand over
    }

    private void run() throws IOException {
        log.start(counter);
        ScheduledExecutorService clock = Executors.newSingleThreadScheduledExecutor();
        var unused = clock.scheduleAtFixedRate(this::tick, 0, TICK_MILLIS, TimeUnit.MILLISECONDS);
        BufferedReader orders = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String order = orders.readLine(); order != null; order = orders.readLine()) {
            obey(order);
        }
    }

    private void obey(String order) {
        if (order.equals("write")) {
            writing = true;
            return;
        }
        String[] words = order.split(" ", 2);
        var done = words[0].equals("add") ? log.addVoter(words[1], TIMEOUT) : log.removeVoter(words[1], TIMEOUT);
        var unused = done.whenComplete((nothing, error) -> System.err.println(order + ": " + error));
    }

    private void tick() {
        long turn = tick++;
        if (writing && turn % members == number - 1) {
            write();
        }
        if (writing && turn % (BURST_TICKS * (long) members) == BURST_TICKS * (number - 1L)) {
            for (int i = 0; i < BURST; i++) {
                write();
            }
        }
        System.out.println(state());
    }

    private void write() {
        var unused = log.append(new byte[BYTES], TIMEOUT).whenComplete((answer, error) -> {
            if (error == null) {
                System.out.println("ok " + System.nanoTime());
            }
        });
    }

    private String state() {
        LogStatus status = log.status();
        View view = log.channel().getView();
        String coordinator = view == null ? "-" : Utils.extractRaftId(view.getCoord());
        return String.join(
                " ",
                "state",
                Objects.requireNonNullElse(status.leader(), "-"),
                coordinator,
                Long.toString(status.appliedIndex()),
                String.join(",", status.voters()),
                String.join(",", status.connected()));
    }

    /** Remembers how many commands there were. */
    private static final class Counter implements Replica {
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
