package io.wgfabric.jgroups.internal;

import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.TIMEOUT;
import static io.wgfabric.core.internal.log.contract.ReplicatedLogTestCluster.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedLogException;
import io.wgfabric.core.internal.log.ReplicatedLogException.Outcome;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.jgroups.internal.InterceptedCluster.Delivery;
import io.wgfabric.jgroups.internal.storage.DurableLog;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jgroups.Message;
import org.jgroups.protocols.raft.RAFT;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs five members under load while messages are delayed, dropped, duplicated and reordered, leaders are cut off,
 * members crash or lose their disks, and the voters change. {@link RaftInvariantChecker} watches all of it.
 *
 * <p>The members run on real threads and connections, so a seed repeats the choice of faults but not their timing. Set
 * it with {@code -Dstress.seed=N}, and the length of the long run with {@code -Dstress.elections=N}.
 */
final class RaftStressTest extends ClusterTestBase {
    private static final List<String> IDS = List.of("a", "b", "c", "d", "e");
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofMillis(500);
    private static final Duration TIME_LIMIT = Duration.ofMinutes(25);
    private static final Logger ENGINE_LOG = Logger.getLogger("io.wgfabric.jgroups");
    private static final int REQUESTS_IN_FLIGHT = 32;

    /** The probabilities of what happens to a message. A delayed message is overtaken by later ones. */
    private record MessageFaults(double drop, double duplicate, double delay) {
        static final MessageFaults NONE = new MessageFaults(0, 0, 0);
    }

    private record Running(JGroupsReplicatedLog log, CountingReplica replica) {}

    private final long seed = Long.getLong("stress.seed", new Random().nextInt(1_000_000));
    private final Random random = new Random(seed);
    private final Random messageRandom = new Random(seed + 1);
    private final Random clientRandom = new Random(seed + 2);
    private final RaftInvariantChecker checker = new RaftInvariantChecker();
    private final Map<String, Running> running = new ConcurrentHashMap<>();

    /** The receiver of each member's current process, so that a delayed message can outlive a restart. */
    private final Map<String, Consumer<Message>> receivers = new ConcurrentHashMap<>();

    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Semaphore requestPermits = new Semaphore(REQUESTS_IN_FLIGHT);
    private final AtomicLong lastCommand = new AtomicLong();
    private volatile MessageFaults faults = MessageFaults.NONE;
    private CompletableFuture<?> changes = CompletableFuture.completedFuture(null);

    @BeforeEach
    void silenceElections() {
        ENGINE_LOG.setLevel(Level.WARNING);
    }

    @AfterEach
    void stop() {
        ENGINE_LOG.setLevel(null);
        timer.shutdownNow();
        running.values().forEach(member -> member.log().member().close());
    }

    @Test
    @Tag("extended")
    void keepsItsInvariantsInAShortRun() throws Exception {
        run(100);
    }

    @Test
    @Tag("raft-stress")
    void keepsItsInvariantsInALongRun() throws Exception {
        run(Integer.getInteger("stress.elections", 10_000));
    }

    private void run(int elections) throws Exception {
        System.out.println("Raft stress test with seed " + seed);
        cluster.configure(
                (id, builder) -> builder.electionTimeout(ELECTION_TIMEOUT).snapshotEvery(10_000));
        cluster.setCarrier(this::carry);
        cluster.onSend((from, message) -> {
            Running member = running.get(from);
            if (member != null) {
                checker.onSend(TestCluster.stack(member.log()).findProtocol(RAFT.class), message);
            }
        });
        for (String id : IDS) {
            start(id);
        }
        var unused = timer.scheduleWithFixedDelay(this::sendRequest, 0, 2, TimeUnit.MILLISECONDS);
        long deadline = System.nanoTime() + TIME_LIMIT.toNanos();
        for (int round = 1; checker.elections() < elections || checker.generations() < elections / 10; round++) {
            assertEquals(List.of(), checker.violations(), "seed " + seed);
            assertTrue(System.nanoTime() < deadline, "seed " + seed + " reached only " + checker);
            injectFault();
            if (round % 100 == 0) {
                settle();
            }
            if (round % 1000 == 0) {
                System.out.println(checker);
            }
        }
        settle();
        System.out.println(checker);
        assertEquals(List.of(), checker.violations(), "seed " + seed);
        assertTrue(checker.acknowledged() > elections, "too few writes succeeded: " + checker);
    }

    // Faults

    private void injectFault() throws Exception {
        if (random.nextInt(10) == 0) {
            faults =
                    new MessageFaults(0.15 * random.nextDouble(), 0.2 * random.nextDouble(), 0.3 * random.nextDouble());
        }
        int choice = random.nextInt(100);
        if (choice < 55) {
            cutOffLeader();
        } else if (choice < 65) {
            cutRandomLinks();
        } else if (choice < 88) {
            changeRandomVoter();
        } else if (choice < 92) {
            crashRandomMembers();
        } else if (choice < 94) {
            restartLeader();
        } else if (choice < 95) {
            replaceRandomDisk();
        } else {
            pause(random.nextInt(30));
        }
    }

    /** Cuts the leader off in one or both directions until it has resigned or been replaced. */
    private void cutOffLeader() {
        int directions = random.nextInt(4);
        waitBriefly(() -> leader().isPresent());
        leader().ifPresent(leader -> {
            RaftMemberStatus before = status(leader);
            cluster.drop(delivery -> (directions != 0 && delivery.from().equals(leader))
                    || (directions != 1 && delivery.to().equals(leader)));
            waitBriefly(() -> before.voters().size() == 1
                    || !status(leader).isLeader()
                    || IDS.stream().filter(id -> status(id).isLeader()).count() > 1);
            cluster.heal();
        });
    }

    private void cutRandomLinks() {
        Set<String> cut = new HashSet<>();
        for (int i = random.nextInt(12); i >= 0; i--) {
            cut.add(randomId() + randomId());
        }
        cluster.drop(delivery -> cut.contains(delivery.from() + delivery.to()));
        pause(random.nextInt(60));
    }

    /** Starts a change without waiting for it, so that it meets the following faults and other changes. */
    private void changeRandomVoter() {
        ReplicatedLog log = member(randomId()).log();
        String id = randomId();
        CompletionStage<Void> change =
                random.nextInt(10) < 7 ? log.addVoter(id, REQUEST_TIMEOUT) : log.removeVoter(id, REQUEST_TIMEOUT);
        changes = CompletableFuture.allOf(
                changes, change.exceptionally(failure -> null).toCompletableFuture());
        pause(random.nextInt(5));
    }

    private void crashRandomMembers() throws Exception {
        Set<String> victims = new HashSet<>();
        for (int i = random.nextInt(4) == 0 ? random.nextInt(IDS.size()) : 0; i >= 0; i--) {
            victims.add(randomId());
        }
        victims.forEach(id -> member(id).log().member().close());
        pause(random.nextInt(30));
        for (String id : victims) {
            if (random.nextBoolean()) {
                Files.deleteIfExists(cluster.directory(id).resolve(DurableLog.COMMIT_FILE)); // it is not synced
            }
            start(id);
        }
    }

    private void restartLeader() throws Exception {
        String id = leader().orElse("a");
        cluster.heal();
        member(id).log().close();
        start(id);
    }

    /** Raft tolerates the loss of a minority of the disks, so the cluster first grows to five voters. */
    private void replaceRandomDisk() throws Exception {
        cluster.heal();
        get(changes);
        // A restart of the leader ends the term, in which a delayed request for a removal would still be valid.
        restartLeader();
        IDS.forEach(this::addVoter);
        String id = randomId();
        member(id).log().member().close();
        cluster.wipe(id);
        start(id);
        addVoter(id);
    }

    private void addVoter(String id) {
        awaitSuccess("add " + id, () -> member(id).log().addVoter(id, TIMEOUT));
    }

    /** Ends all faults, and checks that every member then takes a write. */
    private void settle() {
        MessageFaults before = faults;
        faults = MessageFaults.NONE;
        cluster.heal();
        for (String id : IDS) {
            awaitSuccess("write on " + id, () -> write(member(id), TIMEOUT));
        }
        faults = before;
    }

    private void awaitSuccess(String action, Supplier<CompletionStage<?>> attempt) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (attempt.get()
                .handle((result, failure) -> failure != null)
                .toCompletableFuture()
                .join()) {
            assertTrue(
                    System.nanoTime() < deadline,
                    () -> "seed " + seed + ": cannot " + action + " in "
                            + IDS.stream().map(this::status).toList() + "; violations: " + checker.violations());
            pause(10);
        }
    }

    private void carry(Delivery delivery, Consumer<Message> receiver) {
        receivers.put(delivery.to(), receiver);
        MessageFaults current = delivery.from().equals(delivery.to()) ? MessageFaults.NONE : faults;
        if (messageRandom.nextDouble() < current.drop()) {
            return;
        }
        if (messageRandom.nextDouble() < current.duplicate()) {
            deliverLater(delivery);
        }
        if (messageRandom.nextDouble() < current.delay()) {
            deliverLater(delivery);
        } else {
            receiver.accept(delivery.message());
        }
    }

    /** Most delays are shorter than an election timeout, and some span many elections. */
    private void deliverLater(Delivery delivery) {
        int micros = messageRandom.nextInt(messageRandom.nextInt(10) == 0 ? 1_000_000 : 8_000);
        if (!timer.isShutdown()) {
            var unused = timer.schedule(
                    () -> Objects.requireNonNull(receivers.get(delivery.to())).accept(delivery.message()),
                    micros,
                    TimeUnit.MICROSECONDS);
        }
    }

    // Load

    private void sendRequest() {
        if (requestPermits.tryAcquire()) {
            Running member = member(IDS.get(clientRandom.nextInt(IDS.size())));
            CompletionStage<?> request = clientRandom.nextInt(3) == 0 ? read(member) : write(member, REQUEST_TIMEOUT);
            var unused = request.whenComplete((result, failure) -> requestPermits.release());
        }
    }

    private CompletionStage<?> read(Running member) {
        int required = checker.highestAcknowledged();
        return member.log().barrier(REQUEST_TIMEOUT).thenRun(() -> checker.onRead(required, member.replica().count));
    }

    private CompletionStage<?> write(Running member, Duration timeout) {
        long command = lastCommand.incrementAndGet();
        byte[] bytes = ByteBuffer.allocate(Long.BYTES).putLong(command).array();
        return member.log().append(bytes, timeout).whenComplete((result, failure) -> {
            if (failure == null) {
                checker.onAcknowledged(command, ByteBuffer.wrap(result).getInt());
            } else if (((ReplicatedLogException) failure).outcome() == Outcome.NOT_APPLIED) {
                checker.onNotApplied(command);
            }
        });
    }

    /** A replica whose state is the number of commands that it has applied. The checker knows which they must be. */
    private final class CountingReplica implements ReplicatedStateMachine {
        private final String id;
        volatile int count;

        CountingReplica(String id) {
            this.id = id;
        }

        @Override
        public byte[] apply(long index, byte[] command) {
            int next = count + 1;
            checker.onApplied(next, ByteBuffer.wrap(command).getLong());
            count = next;
            return snapshot().get();
        }

        @Override
        public Supplier<byte[]> snapshot() {
            byte[] state = ByteBuffer.allocate(Integer.BYTES).putInt(count).array();
            return () -> state;
        }

        @Override
        public void restore(byte[] snapshot) {
            count = ByteBuffer.wrap(snapshot).getInt();
        }

        @Override
        public void onHalt(Throwable cause) {
            checker.onHalt(id, cause);
        }
    }

    // Members

    private void start(String id) throws Exception {
        var member = new Running(cluster.newLog(id), new CountingReplica(id));
        running.put(id, member);
        member.log().start(member.replica());
    }

    private Running member(String id) {
        return Objects.requireNonNull(running.get(id));
    }

    private RaftMemberStatus status(String id) {
        return member(id).log().status();
    }

    private Optional<String> leader() {
        return IDS.stream().filter(id -> status(id).isLeader()).findFirst();
    }

    private String randomId() {
        return IDS.get(random.nextInt(IDS.size()));
    }

    /** Lets the cluster run, so that the next fault strikes at another moment. */
    private static void pause(int millis) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    /** Waits for something that the faults may prevent. */
    private static void waitBriefly(BooleanSupplier condition) {
        for (int millis = 0; millis < 200 && !condition.getAsBoolean(); millis++) {
            pause(1);
        }
    }
}
