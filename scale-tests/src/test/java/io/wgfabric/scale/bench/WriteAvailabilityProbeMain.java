package io.wgfabric.scale.bench;

import io.etcd.jetcd.maintenance.StatusResponse;
import io.wgfabric.scale.bench.member.BenchmarkMemberConfig;
import io.wgfabric.scale.bench.member.BenchmarkRpcClient;
import io.wgfabric.scale.bench.member.BenchmarkRpcServer;
import io.wgfabric.scale.bench.member.EtcdClient;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Measures whether a Raft cluster keeps accepting writes. It writes a value 20 times per second, with a burst of 100
 * writes every two seconds. It uses one member until that member fails or does not respond for 500 ms, then sends
 * pending and later writes to the next one. Prints {@code a NANOS} for each acknowledged write, and each member's
 * status, in the format that {@link WriteAvailabilityLogParser} parses.
 */
public final class WriteAvailabilityProbeMain {
    private static final long WRITE_INTERVAL_MILLIS = 50;
    private static final int BURST_SIZE = 100;
    private static final int TICKS_PER_BURST = 40;
    private static final long ATTEMPT_TIMEOUT_MILLIS = 500;
    private static final long MIN_BACKOFF_MILLIS = 50;
    private static final long MAX_BACKOFF_MILLIS = 1_000;
    private static final long STATUS_INTERVAL_MILLIS = 100;
    private static final Duration STATUS_TIMEOUT = Duration.ofMillis(500);

    /** The maximum number of concurrent writes. It keeps a backlog from prolonging an outage. */
    private static final int MAX_IN_FLIGHT = 120;

    private interface MemberClient {
        CompletableFuture<?> put(byte[] value);

        /**
         * Returns the member's Raft status as one line of text, or null if it does not respond.
         * The line has no member index or timestamp.
         */
        @Nullable String pollStatus();
    }

    private final List<MemberClient> members;
    private final PrintStream out;
    private final byte[] value;
    private final AtomicInteger current = new AtomicInteger();
    private final Semaphore permits = new Semaphore(MAX_IN_FLIGHT);
    private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
    private long ticks;

    private WriteAvailabilityProbeMain(List<MemberClient> members, int valueBytes, PrintStream out) {
        this.value = new byte[valueBytes];
        this.members = members;
        this.out = out;
    }

    /** Runs the probe until it is killed. The arguments are the value size and the member addresses, as URLs for etcd. */
    public static void main(String[] arguments) {
        List<MemberClient> members = new ArrayList<>();
        Map<Long, String> names = new ConcurrentHashMap<>();
        List<String> addresses = List.of(arguments).subList(1, arguments.length);
        for (String address : addresses) {
            String name = BenchmarkMemberConfig.id(members.size());
            members.add(
                    address.startsWith("http")
                            ? new EtcdMemberClient(new EtcdClient(address), name, names, addresses.size())
                            : new FabricMemberClient(BenchmarkMemberConfig.parseAddress(address)));
        }
        WriteAvailabilityProbeMain probe =
                new WriteAvailabilityProbeMain(members, Integer.parseInt(arguments[0]), System.out);
        for (int i = 0; i < members.size(); i++) {
            int member = i;
            ScheduledExecutorService statusPoller = Executors.newSingleThreadScheduledExecutor();
            var unused = statusPoller.scheduleWithFixedDelay(
                    () -> probe.pollStatus(member), 0, STATUS_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        }
        // Warm up sequentially, because a cold client would time out on healthy members.
        members.forEach(probe::warmUp);
        var unused = probe.scheduler.scheduleAtFixedRate(probe::tick, 0, WRITE_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void warmUp(MemberClient member) {
        Await.until("the warm-up write to succeed", Await.DEFAULT_TIMEOUT, () -> {
            try {
                member.put(value).get(Await.DEFAULT_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                return true;
            } catch (ExecutionException | TimeoutException e) {
                return false;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void pollStatus(int member) {
        String status = members.get(member).pollStatus();
        if (status != null) {
            out.println("s " + member + " " + System.nanoTime() + " " + status);
        }
    }

    private void tick() {
        int writes = ++ticks % TICKS_PER_BURST == 0 && permits.availablePermits() > BURST_SIZE ? BURST_SIZE : 1;
        for (int i = 0; i < writes && permits.tryAcquire(); i++) {
            write(current.get(), MIN_BACKOFF_MILLIS);
        }
    }

    private void write(int member, long backoffMillis) {
        var unused = members.get(member)
                .put(value)
                .orTimeout(ATTEMPT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((response, failure) -> {
                    if (failure == null) {
                        out.println("a " + System.nanoTime());
                        permits.release();
                        return;
                    }
                    current.compareAndSet(member, (member + 1) % members.size());
                    scheduleRetry(backoffMillis);
                });
    }

    /** Retries a failed write with exponential backoff. The backoff lets an overloaded cluster recover. */
    private void scheduleRetry(long backoffMillis) {
        long nextBackoffMillis = Math.min(2 * backoffMillis, MAX_BACKOFF_MILLIS);
        var unused =
                scheduler.schedule(() -> write(current.get(), nextBackoffMillis), backoffMillis, TimeUnit.MILLISECONDS);
    }

    /**
     * A client for one member of this project's Raft implementation. It connects on demand and reconnects after a lost
     * connection.
     */
    private static final class FabricMemberClient implements MemberClient {
        private final InetSocketAddress address;
        private final Executor connectExecutor = Executors.newSingleThreadExecutor();
        private CompletableFuture<BenchmarkRpcClient> client =
                CompletableFuture.failedFuture(new IOException("not connected yet"));

        FabricMemberClient(InetSocketAddress address) {
            this.address = address;
        }

        private synchronized CompletableFuture<BenchmarkRpcClient> client() {
            boolean disconnected = client.isCompletedExceptionally()
                    || (client.isDone() && !client.join().isOpen());
            if (disconnected) {
                client = CompletableFuture.supplyAsync(this::connect, connectExecutor);
            }
            return client;
        }

        private BenchmarkRpcClient connect() {
            try {
                return new BenchmarkRpcClient(address);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public CompletableFuture<?> put(byte[] value) {
            return client().thenCompose(rpcClient -> rpcClient.put(value));
        }

        @Override
        public @Nullable String pollStatus() {
            try (BenchmarkRpcClient statusClient = new BenchmarkRpcClient(address)) {
                return statusClient.call(BenchmarkRpcServer.STATUS, "", STATUS_TIMEOUT);
            } catch (IOException e) {
                return null;
            }
        }
    }

    /** A client for one etcd member. {@code names} holds the member names discovered so far, by member ID. */
    private record EtcdMemberClient(EtcdClient client, String name, Map<Long, String> names, int clusterSize)
            implements MemberClient {
        @Override
        public CompletableFuture<?> put(byte[] value) {
            return client.put(value);
        }

        @Override
        public @Nullable String pollStatus() {
            StatusResponse status = client.status();
            if (status == null) {
                return null;
            }
            long self = status.getHeader().getMemberId();
            names.put(self, name);
            String role = status.getLeader() == self ? "leader" : "follower";
            String leader = names.getOrDefault(status.getLeader(), "-");
            return "%s %s %s %s %s %s"
                    .formatted(
                            role, leader, status.getRaftTerm(), clusterSize, status.getRaftAppliedIndex(), clusterSize);
        }
    }
}
