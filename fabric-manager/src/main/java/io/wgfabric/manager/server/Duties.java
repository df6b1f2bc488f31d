package io.wgfabric.manager.server;

import io.wgfabric.agent.LogBackoff;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.StateVersion;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.log.LogStatus;
import io.wgfabric.core.manager.LeaderController;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.InternalCommand.UpdateNode;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.manager.rest.ManagerContext;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs the regular tasks of a manager, from start to close. */
final class Duties implements AutoCloseable {
    /**
     * The pause between two ticks of the conductor, and between two reports of heartbeats to the other managers, while
     * nothing waits for those. Otherwise it is {@link LeaderController#TICK_INTERVAL}.
     */
    private static final Duration AT_REST = Duration.ofSeconds(1);

    /** The time after a change of the state in which more may follow from it, such as a vote for a new manager. */
    private static final Duration AFTER_CHANGE = Duration.ofSeconds(5);

    private static final Duration FLUSH = Duration.ofSeconds(10);
    private static final Duration LOOK = Duration.ofSeconds(2);

    /** The pause between two look-ups of this manager's own host name; Java asks a name server every 30 s. */
    private static final Duration LOOK_UP = Duration.ofSeconds(10);

    /** The time after which a removed manager stops although it still has a vote: then it is cut off. */
    private static final Duration VOTE_KEPT = Duration.ofSeconds(60);

    /**
     * The time without a leader, longer than an election, after which this manager asks the others whether it still
     * belongs to them.
     */
    private static final Duration LEADERLESS = Duration.ofSeconds(5);

    /** The number of threads: one conducts, one may wait for a name server, and one for a disk. */
    private static final int THREADS = 4;

    private static final Logger LOGGER = System.getLogger(Duties.class.getName());

    private final ManagerContext core;
    private final Settings settings;
    private final OtherManagers others;
    private final SealingKeeper sealing;
    private final CertificateKeeper certificate;
    private final DataFolder folder;
    private final MembershipQuestion.Source questions;
    private final Runnable onRemoval;
    private final Runnable onHalt;
    private final ScheduledExecutorService threads;
    private final Semaphore changes = new Semaphore(0);
    private DataFolder.Managers saved;

    /** The places where this manager is reached now, and below those that it has told the others. */
    private volatile Reachable reachable;

    private volatile @Nullable Reachable told;

    /** The authorities that were stored last; only {@link #rememberAuthority} uses them. */
    private @Nullable TrustBundle remembered;

    /** Whether this manager is stopping. Only {@link #lookAround} uses this field and the next ones. */
    private boolean over;

    private @Nullable Long removedNanos;
    private @Nullable Long leaderlessNanos;
    private LogBackoff reminder = new LogBackoff(0);
    private @Nullable MembershipQuestion membership;

    /**
     * @param onRemoval called once this manager is no member any more and has no vote
     * @param onHalt called once this manager's replica has stopped
     */
    Duties(
            ManagerContext core,
            Settings settings,
            Reachable reachable,
            OtherManagers others,
            SealingKeeper sealing,
            CertificateKeeper certificate,
            DataFolder folder,
            MembershipQuestion.Source questions,
            Runnable onRemoval,
            Runnable onHalt)
            throws IOException {
        this.core = core;
        this.settings = settings;
        this.reachable = reachable;
        this.others = others;
        this.sealing = sealing;
        this.certificate = certificate;
        this.folder = folder;
        this.questions = questions;
        this.onRemoval = onRemoval;
        this.onHalt = onHalt;
        saved = folder.managers();
        threads = Executors.newScheduledThreadPool(THREADS, task -> {
            Thread thread = new Thread(task, "fabric-duties");
            thread.setDaemon(true);
            return thread;
        });
    }

    void start() {
        ReplicatedFabric fabric = core.fabric();
        PresenceTracker presence = core.presence();
        RejectionAggregator refusals = core.refusals();
        threads.execute(this::conduct);
        every(
                FLUSH,
                () -> presence.retain(id -> fabric.view().node(id).isPresent()),
                () -> core.drift().retain(id -> fabric.view().node(id).isPresent()),
                () -> core.netmaps().retain(fabric.view()),
                () -> refusals.flush(fabric, core.self().text()));
        every(LOOK, this::lookAround);
        every(
                LOOK,
                this::compare,
                () -> sealing.look(fabric.view()),
                () -> certificate.look(fabric.view(), core.keyring()),
                this::rememberAuthority);
        every(LOOK_UP, this::lookUpSelf);
        if (!settings.tunnel()) {
            every(PresenceTracker.HEARTBEAT_INTERVAL, this::beat);
        }
    }

    private void every(Duration period, Runnable... duties) {
        var unused = threads.scheduleWithFixedDelay(() -> run(duties), 0, period.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static void run(Runnable... duties) {
        for (Runnable duty : duties) {
            try {
                duty.run();
            } catch (RuntimeException e) {
                LOGGER.log(Level.WARNING, "a duty of this manager failed and is tried again", e);
            }
        }
    }

    /** Ticks the conductor and passes heartbeats on: often while something may be under way, else seldom. */
    private void conduct() {
        ReplicatedFabric fabric = core.fabric();
        LeaderController conductor = new LeaderController(fabric, fabric.log(), core.presence(), fabric::time);
        Fabric.Subscription watching = fabric.watch(view -> changes.release());
        long changedNanos = System.nanoTime();
        try (watching) {
            while (!threads.isShutdown()) {
                run(conductor::tick, () -> core.presence().gossip(fabric.log()));
                if (changes.drainPermits() > 0) {
                    changedNanos = System.nanoTime();
                }
                if (System.nanoTime() - changedNanos < AFTER_CHANGE.toNanos()
                        || LeaderController.needsFastHeartbeats(fabric.view())) {
                    Thread.sleep(LeaderController.TICK_INTERVAL.toMillis());
                } else if (changes.tryAcquire(AT_REST.toMillis(), TimeUnit.MILLISECONDS)) {
                    changedNanos = System.nanoTime();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sends a heartbeat for this manager, which has no agent to do so. It has no pairs, so all of them are settled. */
    private void beat() {
        StateVersion newest = core.fabric().view().stateVersion();
        core.presence()
                .recordHeartbeat(
                        core.self(),
                        new Heartbeat(
                                newest.epoch(),
                                newest.revision(),
                                newest.revision(),
                                BuildVersion.text(),
                                Heartbeat.NO_TUNNEL,
                                0,
                                null,
                                certificate.authority()));
    }

    /** Compares the configurations of the nodes with the cluster's, by the heartbeats that all managers know. */
    private void compare() {
        for (Node node : core.fabric().view().nodes()) {
            if (node.isActive()) {
                core.presence()
                        .last(node.id())
                        .filter(seen -> core.presence().status(node.id()) == PresenceTracker.Status.ONLINE)
                        .ifPresent(seen -> core.checkDrift(node.id(), seen.heartbeat(), false));
            }
        }
    }

    private void lookAround() {
        if (over) {
            return;
        }
        Throwable cause = core.fabric().haltCause();
        if (cause != null) {
            over = true;
            LOGGER.log(Level.ERROR, "this manager stops, because its replica has stopped: " + cause.getMessage());
            onHalt.run();
            return;
        }
        FabricView view = core.fabric().view();
        Optional<Node> node = view.node(core.self());
        if (node.isEmpty()) {
            stopOnceWithoutVote();
        } else {
            rememberManagers(view);
            tellReach(node.get());
        }
        if (!over) {
            stopIfRemovedUnheard();
        }
    }

    /**
     * Stops this manager if it has missed its removal, or the end of its vote. The log does not tell it so, since the
     * others do not speak with it any more.
     */
    private void stopIfRemovedUnheard() {
        long now = System.nanoTime();
        LogStatus log = core.fabric().log().status();
        if (log.leader() != null) {
            leaderlessNanos = null;
            membership = null;
            return;
        }
        Long since = leaderlessNanos;
        if (since == null) {
            leaderlessNanos = now;
            reminder = new LogBackoff(now);
            return;
        }
        if (now - since < LEADERLESS.toNanos()) {
            return;
        }
        if (reminder.isDue(now)) {
            LOGGER.log(Level.WARNING, others.missing(log));
        }
        MembershipQuestion question = membership;
        if (question == null) {
            try {
                question = questions.open();
            } catch (IOException e) {
                LOGGER.log(Level.WARNING, e.getMessage());
                return;
            }
            membership = question;
        }
        try {
            question.check();
        } catch (IOException e) {
            over = true;
            LOGGER.log(Level.ERROR, "this manager stops: " + e.getMessage());
            onRemoval.run();
        }
    }

    /**
     * Stops this removed manager once it has no vote. Until then the others may need its vote, even to decide that it
     * has none any more.
     */
    private void stopOnceWithoutVote() {
        long now = System.nanoTime();
        Long since = removedNanos;
        if (since == null) {
            since = now;
            removedNanos = since;
            LOGGER.log(Level.ERROR, "this manager was removed from the cluster and stops once it has no vote");
        }
        LogStatus log = core.fabric().log().status();
        if (!log.voters().contains(log.self()) || now - since >= VOTE_KEPT.toNanos()) {
            over = true;
            onRemoval.run();
        }
    }

    /** Stores where the other managers are. After a restart the log tells nothing until they are found. */
    private void rememberManagers(FabricView view) {
        others.update(view, core.fabric().log().status());
        DataFolder.Managers newest = others.known();
        if (!newest.equals(saved)) {
            try {
                folder.saveManagers(newest);
                saved = newest;
            } catch (IOException e) {
                LOGGER.log(Level.WARNING, e.getMessage());
            }
        }
    }

    private void rememberAuthority() {
        TrustBundle newest = core.keyring().trustBundle();
        if (newest.equals(remembered)) {
            return;
        }
        try {
            folder.followAuthority(newest.activeCa());
            remembered = newest;
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, e.getMessage());
        }
    }

    private void lookUpSelf() {
        try {
            reachable = reachable.lookedUpAgain(settings.advertise());
        } catch (IOException e) {
            // The manager keeps the address that it had before.
            LOGGER.log(Level.DEBUG, e.getMessage());
        }
    }

    /** Tells the cluster where this manager is reached if the state says something else, until that is accepted. */
    private void tellReach(Node node) {
        Reachable now = reachable;
        boolean known =
                node.endpoints().equals(now.endpoints()) && now.services().equals(node.services());
        if (now.equals(told) || known || core.fabric().log().status().leader() == null) {
            return;
        }
        told = now;
        core.fabric()
                .submit(
                        new Actor(Actor.Kind.MANAGER, core.self().text(), ""),
                        new RequestId("reach:" + UUID.randomUUID()),
                        new UpdateNode(core.self(), now.endpoints(), now.services()))
                .whenComplete((outcome, failure) -> {
                    if (failure != null) {
                        told = null;
                    }
                });
    }

    @Override
    public void close() {
        threads.shutdown();
        changes.release();
        try {
            // A task that writes a file is not interrupted at once, or the file would be lost.
            if (!threads.awaitTermination(1, TimeUnit.SECONDS)) {
                threads.shutdownNow();
            }
        } catch (InterruptedException e) {
            threads.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
