package io.wgfabric.scale.bench;

import io.etcd.jetcd.maintenance.StatusResponse;
import io.wgfabric.simulation.machine.Await;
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
 * The process of a client that writes 8 KiB 20 times a second, and every two seconds 100 times at once. It stays with
 * one member until that one fails or is silent for 500 ms; then each write that has no answer goes to the next member,
 * and so do all later ones. Writes {@code a 0 NANOS} for an acknowledged write, and beside that what each member says
 * of itself, as {@link ProbeLog} reads it.
 */
public final class Writer {
    private static final int VALUE_BYTES = 8192;
    private static final long PACE_MILLIS = 50;
    private static final int BURST = 100;
    private static final int BURST_EVERY = 40;
    private static final long TRY_MILLIS = 500;
    private static final long REST_MILLIS = 50;
    private static final long MOST_REST_MILLIS = 1_000;
    private static final long LOOK_MILLIS = 100;
    private static final Duration LOOK_LIMIT = Duration.ofMillis(500);

    /** The most writes at a time: an outage must not become a flood that prolongs it. */
    private static final int IN_FLIGHT = 120;

    /** One member, as a client sees it. */
    private interface Member {
        CompletableFuture<?> put(byte[] value);

        /** Returns the line to write about this member, without its number and the time; null if it does not answer. */
        @Nullable String look();
    }

    private final List<Member> members;
    private final PrintStream out;
    private final byte[] value = new byte[VALUE_BYTES];
    private final AtomicInteger current = new AtomicInteger();
    private final Semaphore free = new Semaphore(IN_FLIGHT);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private long ticks;

    private Writer(List<Member> members, PrintStream out) {
        this.members = members;
        this.out = out;
    }

    /** @param arguments the addresses of the members, those of etcd as URLs; runs until it is killed */
    public static void main(String[] arguments) {
        List<Member> members = new ArrayList<>();
        Map<Long, String> names = new ConcurrentHashMap<>();
        for (String address : arguments) {
            members.add(
                    address.startsWith("http")
                            ? new OfEtcd(new EtcdStore(address), MemberPlan.id(members.size()), names, arguments.length)
                            : new Ours(MemberPlan.address(address)));
        }
        Writer writer = new Writer(members, System.out);
        for (int i = 0; i < members.size(); i++) {
            int member = i;
            ScheduledExecutorService looking = Executors.newSingleThreadScheduledExecutor();
            var unused =
                    looking.scheduleWithFixedDelay(() -> writer.look(member), 0, LOOK_MILLIS, TimeUnit.MILLISECONDS);
        }
        // One after another at first: a client that is still cold would take its members for silent.
        members.forEach(writer::greet);
        var unused = writer.timer.scheduleAtFixedRate(writer::tick, 0, PACE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void greet(Member member) {
        Await.until("a first write", Await.DEFAULT_TIMEOUT, () -> {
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

    private void look(int member) {
        String seen = members.get(member).look();
        if (seen != null) {
            out.println("s " + member + " " + System.nanoTime() + " " + seen);
        }
    }

    private void tick() {
        int writes = ++ticks % BURST_EVERY == 0 && free.availablePermits() > BURST ? BURST : 1;
        for (int i = 0; i < writes && free.tryAcquire(); i++) {
            write(current.get(), REST_MILLIS);
        }
    }

    private void write(int member, long restMillis) {
        var unused = members.get(member)
                .put(value)
                .orTimeout(TRY_MILLIS, TimeUnit.MILLISECONDS)
                .whenComplete((answer, failure) -> {
                    if (failure == null) {
                        out.println("a 0 " + System.nanoTime());
                        free.release();
                        return;
                    }
                    current.compareAndSet(member, (member + 1) % members.size());
                    writeAgain(restMillis);
                });
    }

    /** Waits longer each time: a cluster that is slow would be kept so by what was given up and is still on its way. */
    private void writeAgain(long restMillis) {
        long next = Math.min(2 * restMillis, MOST_REST_MILLIS);
        var unused = timer.schedule(() -> write(current.get(), next), restMillis, TimeUnit.MILLISECONDS);
    }

    /** A member of our log. It is connected when it is needed, and again when the connection was lost. */
    private static final class Ours implements Member {
        private final InetSocketAddress address;
        private final Executor connecting = Executors.newSingleThreadExecutor();
        private CompletableFuture<FrontClient> client = CompletableFuture.failedFuture(new IOException("not yet"));

        Ours(InetSocketAddress address) {
            this.address = address;
        }

        private synchronized CompletableFuture<FrontClient> client() {
            boolean lost = client.isCompletedExceptionally()
                    || (client.isDone() && !client.join().isOpen());
            if (lost) {
                client = CompletableFuture.supplyAsync(this::connect, connecting);
            }
            return client;
        }

        private FrontClient connect() {
            try {
                return new FrontClient(address);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public CompletableFuture<?> put(byte[] value) {
            return client().thenCompose(open -> open.put(value));
        }

        @Override
        public @Nullable String look() {
            try (FrontClient once = new FrontClient(address)) {
                return once.ask(Front.STATUS, "", LOOK_LIMIT);
            } catch (IOException e) {
                return null;
            }
        }
    }

    /**
     * A member of etcd, whose members do not change.
     *
     * @param names the names of members by their ids, as far as they are known
     */
    private record OfEtcd(EtcdStore store, String name, Map<Long, String> names, int count) implements Member {
        @Override
        public CompletableFuture<?> put(byte[] value) {
            return store.put(value);
        }

        @Override
        public @Nullable String look() {
            StatusResponse status = store.status();
            if (status == null) {
                return null;
            }
            long self = status.getHeader().getMemberId();
            names.put(self, name);
            String role = status.getLeader() == self ? "leader" : "follower";
            String leader = names.getOrDefault(status.getLeader(), "-");
            return String.join(
                    " ",
                    role,
                    leader,
                    Long.toString(status.getRaftTerm()),
                    Integer.toString(count),
                    Long.toString(status.getRaftAppliedIndex()),
                    Integer.toString(count),
                    "-");
        }
    }
}
