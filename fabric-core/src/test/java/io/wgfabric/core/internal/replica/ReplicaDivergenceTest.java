package io.wgfabric.core.internal.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.UnavailableException;
import io.wgfabric.api.internal.state.RaftRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.configs.NetmapPublisher;
import io.wgfabric.core.internal.ipam.IpamCommands.ReserveAddress;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.log.ReplicatedLog;
import io.wgfabric.core.internal.log.ReplicatedStateMachine;
import io.wgfabric.core.internal.service.CoreServices;
import io.wgfabric.core.internal.state.FabricState;
import io.wgfabric.core.internal.state.TestStateMachine;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests three replicas on a faulty log that can deliver different commands to each of them. */
class ReplicaDivergenceTest {
    private static final Set<String> VOTERS = Set.of("a", "b", "c");

    /** Enough checks for any verdict. The replicas' own timers only add further checks. */
    private static final int SETTLE_CHECKS = DivergenceDetector.GRACE_CHECKS + 4;

    private final Map<String, FaultyLog> logs = new ConcurrentHashMap<>();
    private final Map<String, CoreServices> fabrics = new TreeMap<>();
    private final Set<String> online = ConcurrentHashMap.newKeySet();
    private volatile Set<String> recipients = VOTERS;
    private final byte[] sealingKey = new byte[32];
    private int requests;

    @BeforeEach
    void openFabrics() {
        open("a");
        open("b");
        open("c");
    }

    @AfterEach
    void closeFabrics() {
        fabrics.values().forEach(CoreServices::close);
    }

    @Test
    void laggingAndRestoredReplicasAreConsistent() {
        commit("a", "b", "c");
        for (int i = 0; i < 5; i++) {
            commit("a", "b");
        }
        log("b").machine.restore(log("a").machine.snapshot().get());
        commit("a");

        settle();

        assertServing("a", "b", "c");
    }

    @Test
    void replicaContradictedByMajorityHaltsAndTheOthersContinue() {
        commit("a", "b");
        commit("c");
        commit("a", "b", "c");
        assertTrue(signedNetmap("c").isPresent());

        // The replicas' own timers must find it.
        await().atMost(Duration.ofSeconds(30)).until(() -> !online.contains("c"));

        Throwable cause =
                assertInstanceOf(ReplicaDivergedException.class, replica("c").haltCause());
        assertTrue(String.valueOf(cause.getMessage()).contains("move its data directory aside"), cause.toString());
        assertNotServing("c");
        settle();
        assertServing("a", "b");
    }

    /** The replica stays one revision behind, so it can compare only with fingerprints sent for its own revision. */
    @Test
    void replicaThatSkippedACommandHalts() {
        commit("a", "b");
        commit("a", "b", "c");

        settle();

        assertInstanceOf(ReplicaDivergedException.class, replica("c").haltCause());
        assertServing("a", "b");
    }

    @Test
    void conflictWithoutMajoritySuspendsBothSidesUntilAnotherVoterDecides() {
        online.remove("c");
        commit("a", "c");
        commit("b");

        settle();

        assertNotServing("a");
        assertNotServing("b");
        assertNull(replica("a").haltCause());
        assertNull(replica("b").haltCause());

        online.add("c");
        settle();

        assertInstanceOf(ReplicaDivergedException.class, replica("b").haltCause());
        assertServing("a", "c");
    }

    @Test
    void voterThatHasNotReachedTheConflictConfirmsNeitherSide() {
        commit("a");
        commit("b");

        settle();

        assertNotServing("a");
        assertNotServing("b");
        assertServing("c");
    }

    @Test
    void faultyVoterAndLearnersCannotStopHealthyMajority() {
        Objects.requireNonNull(fabrics.remove("c")).close();
        online.addAll(List.of("c", "learner 1", "learner 2"));
        for (int i = 0; i < 2 * SETTLE_CHECKS; i++) {
            commit("a", "b");
            byte[] lie = HistoryFingerprint.encode(
                    List.of(new HistoryFingerprint(replica("a").view().revision(), Bytes.of(new byte[32]))));
            for (String id : List.of("a", "b")) {
                List.of("c", "learner 1", "learner 2")
                        .forEach(liar -> log(id).listener.accept(liar, lie));
                replica(id).compareWithOtherReplicas();
                assertTrue(replica(id).isConsistent());
            }
        }
        assertServing("a", "b");
    }

    @Test
    void malformedFingerprintsAreDropped() {
        List<String> passedOn = new CopyOnWriteArrayList<>();
        replica("a").onDatagram((sender, datagram) -> passedOn.add(new String(datagram, UTF_8)));
        HistoryFingerprint wrong = new HistoryFingerprint(Revision.ZERO, Bytes.of(new byte[32]));
        byte[] valid = HistoryFingerprint.encode(List.of(wrong));
        byte[] negativeRevision = valid.clone();
        negativeRevision[4] = -1;
        byte[] tooMany = Arrays.copyOf(valid, 4 + 40 * (HistoryFingerprint.MAX_PER_DATAGRAM + 1));

        assertEquals(List.of(wrong), HistoryFingerprint.decode(valid));
        for (byte[] datagram : List.of(Arrays.copyOf(valid, 4), Arrays.copyOf(valid, 20), negativeRevision, tooMany)) {
            assertEquals(List.of(), HistoryFingerprint.decode(datagram));
            log("a").listener.accept("b", datagram);
            replica("a").compareWithOtherReplicas();
        }
        log("a").listener.accept("b", "[]".getBytes(UTF_8));

        assertEquals(List.of("[]"), passedOn);
        assertServing("a");
    }

    @Test
    void idleReplicaRarelyBroadcasts() {
        List<byte[]> sent = new CopyOnWriteArrayList<>();
        DivergenceDetector detector = new DivergenceDetector(sent::add);
        for (int i = 0; i < 3 * DivergenceDetector.IDLE_RESEND_CHECKS; i++) {
            detector.check(state("a"), log("a").status());
        }
        assertEquals(3, sent.size());

        commit("a");
        detector.check(state("a"), log("a").status());
        assertEquals(4, sent.size());
    }

    @Test
    void fingerprintOfARevisionIsStableUntilItsAuditEntryIsEvicted() {
        commit("a");
        Revision revision = state("a").revision();
        Optional<HistoryFingerprint> original = HistoryFingerprint.of(state("a"), revision);
        assertTrue(original.isPresent());
        assertEquals(Optional.empty(), HistoryFingerprint.of(state("a"), revision.next()));

        for (int i = 1; i < ClusterLimits.MAX_AUDIT_ENTRIES; i++) {
            commit("a");
        }
        assertEquals(original, HistoryFingerprint.of(state("a"), revision));
        commit("a");
        assertEquals(Optional.empty(), HistoryFingerprint.of(state("a"), revision));
    }

    private void open(String id) {
        FaultyLog log = new FaultyLog(id);
        logs.put(id, log);
        online.add(id);
        List<Prefix> pools = List.of(Prefix.parse("10.0.0.0/24"));
        fabrics.put(id, CoreServices.open(log, pools, Bytes.of(sealingKey), InstantSource.system()));
    }

    private FaultyLog log(String id) {
        return Objects.requireNonNull(logs.get(id));
    }

    private FabricStateReplica replica(String id) {
        return Objects.requireNonNull(fabrics.get(id)).fabric();
    }

    private FabricState state(String id) {
        return replica(id).confirmedState();
    }

    /** Submits a new command through the first member and delivers it to the given members only. */
    private void commit(String... members) {
        recipients = Set.of(members);
        submit(members[0]).toCompletableFuture().join();
    }

    private CompletionStage<CommandOutcome> submit(String id) {
        int number = requests++;
        Command command = new ReserveAddress(Address.parse("10.0.0.9"), new NodeName("node-" + number));
        return replica(id).submit(TestStateMachine.SYSTEM, new RequestId("request-" + number), command);
    }

    private void settle() {
        for (int i = 0; i < SETTLE_CHECKS; i++) {
            fabrics.keySet().forEach(id -> replica(id).compareWithOtherReplicas());
        }
    }

    private void assertServing(String... members) {
        for (String id : members) {
            assertNull(replica(id).haltCause());
            replica(id).freshView().toCompletableFuture().join();
        }
        commit(members);
    }

    private Optional<String> signedNetmap(String id) {
        FabricStateReplica replica = replica(id);
        ClusterKeyring keyring = ClusterKeyring.open(replica.view(), new SecretCipher(sealingKey));
        return NetmapPublisher.of(replica, keyring).signed(replica.view());
    }

    private void assertNotServing(String id) {
        Revision before = replica(id).view().revision();
        recipients = Set.of(id);
        CoreServices fabric = Objects.requireNonNull(fabrics.get(id));
        for (CompletionStage<?> request : List.of(
                submit(id), replica(id).freshView(), CompletableFuture.supplyAsync(fabric.fabric()::confirmedView))) {
            CompletionException thrown = assertThrows(CompletionException.class, request.toCompletableFuture()::join);
            UnavailableException cause = assertInstanceOf(UnavailableException.class, thrown.getCause());
            assertTrue(String.valueOf(cause.getMessage()).contains("conflicts with"), cause.toString());
        }
        assertThrows(UnavailableException.class, () -> signedNetmap(id));
        assertEquals(before, replica(id).view().revision());
    }

    /** A member of a log that applies each command on the current recipients, on the caller's thread. */
    private final class FaultyLog implements ReplicatedLog {
        private final String self;
        private volatile BiConsumer<String, byte[]> listener = (sender, datagram) -> {};

        @SuppressWarnings("NullAway.Init")
        private ReplicatedStateMachine machine;

        FaultyLog(String self) {
            this.self = self;
        }

        @Override
        public void start(ReplicatedStateMachine replica) {
            machine = replica;
            if (!self.equals("a")) {
                replica.restore(log("a").machine.snapshot().get());
            }
        }

        @Override
        public CompletionStage<byte[]> append(byte[] command, Duration timeout) {
            logs.values().stream()
                    .filter(other -> !other.self.equals(self) && recipients.contains(other.self))
                    .forEach(other -> other.machine.apply(0, command));
            return CompletableFuture.completedFuture(machine.apply(0, command));
        }

        @Override
        public CompletionStage<Void> barrier(Duration timeout) {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public String engine() {
            return "test";
        }

        @Override
        public RaftMemberStatus status() {
            Set<String> connected = online.contains(self) ? Set.copyOf(online) : Set.of(self);
            return new RaftMemberStatus(self, RaftRole.FOLLOWER, "a", 1, 1, 0, 0, new TreeSet<>(VOTERS), connected);
        }

        @Override
        public void broadcast(byte[] datagram) {
            Set<String> connected = status().connected();
            logs.values().stream()
                    .filter(other -> !other.self.equals(self) && connected.contains(other.self))
                    .forEach(other -> other.listener.accept(self, datagram));
        }

        @Override
        public void onBroadcast(BiConsumer<String, byte[]> newListener) {
            listener = newListener;
        }

        @Override
        public void close() {
            online.remove(self);
        }

        @Override
        public void onStatusChange(Runnable statusListener) {}

        @Override
        public CompletionStage<Void> addVoter(String memberId, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Void> removeVoter(String memberId, Duration timeout) {
            throw new UnsupportedOperationException();
        }

        @Override
        public CompletionStage<Void> snapshot() {
            throw new UnsupportedOperationException();
        }
    }
}
