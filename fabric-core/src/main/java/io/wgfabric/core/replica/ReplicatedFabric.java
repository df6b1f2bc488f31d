package io.wgfabric.core.replica;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.ChangeBatch;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.Cursor;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.core.codec.StateCodec;
import io.wgfabric.core.log.LogException;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.presence.ClusterClock;
import io.wgfabric.core.presence.MonotonicClock;
import io.wgfabric.core.state.CommandRegistry;
import io.wgfabric.core.state.Envelope;
import io.wgfabric.core.state.Levels;
import io.wgfabric.core.state.Machine;
import io.wgfabric.core.state.RequestTable;
import io.wgfabric.core.state.State;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A fabric on a {@link ReplicatedLog}: encodes commands, applies what the log commits to one immutable {@link State}, and tells
 * watchers. Thread-safe.
 */
public final class ReplicatedFabric implements Fabric {
    /** The time that a command or a fresh read may take before its outcome is called unknown. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final Logger LOGGER = System.getLogger(ReplicatedFabric.class.getName());

    private final ReplicatedLog log;
    private final ClusterClock clock;
    private final int supportedLevel;
    private final List<Consumer<FabricView>> watchers = new CopyOnWriteArrayList<>();
    private final ScheduledExecutorService notifier;
    private final ThreadPoolExecutor workers;
    private final Together together;

    /** The callers of {@link #changesAfter} that wait. */
    private final Set<Runnable> feeds = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean notifying = new AtomicBoolean();
    /** The number of nodes, tokens and remembered answers from which on a digest at each revision is too much work. */
    private static final int MUCH = 5_000;

    private static final int CHECKPOINT = 1_000;

    /** The most tasks that wait for a worker; beyond them, callers do their work themselves and so slow down. */
    private static final int MAX_WAITING = 10_000;

    private volatile State state = State.empty();
    private volatile @Nullable State checkpoint;
    private volatile @Nullable Throwable halted;
    private volatile @Nullable Authorizer rights;
    private volatile boolean closed;
    private volatile BiConsumer<String, byte[]> datagrams = (sender, datagram) -> {};

    private ReplicatedFabric(ReplicatedLog log, InstantSource clock, int supportedLevel) {
        this.log = log;
        this.clock = new ClusterClock(clock, new MonotonicClock(clock), log);
        this.supportedLevel = supportedLevel;
        notifier = Executors.newSingleThreadScheduledExecutor(task -> daemon(task, "fabric-watch"));
        int threads = Math.max(2, Runtime.getRuntime().availableProcessors());
        workers = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(MAX_WAITING),
                task -> daemon(task, "fabric-work"),
                (task, pool) -> task.run());
        workers.allowCoreThreadTimeOut(true);
        together = new Together(workers);
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /** Starts the log and returns once what it has stored is applied. The fabric closes the log. */
    public static ReplicatedFabric open(ReplicatedLog log, InstantSource clock) {
        return open(log, clock, Levels.NEWEST);
    }

    /**
     * Opens the fabric as software would that knows no level above this one.
     *
     * @throws io.wgfabric.core.log.LogException if what is stored has a higher level; the message says what to do
     */
    public static ReplicatedFabric open(ReplicatedLog log, InstantSource clock, int supportedLevel) {
        ReplicatedFabric fabric = new ReplicatedFabric(log, clock, supportedLevel);
        log.onBroadcast(fabric::told);
        log.start(fabric.new Applier());
        var unused = fabric.notifier.scheduleWithFixedDelay(
                fabric::tellTime, 0, ClusterClock.BROADCAST_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        return fabric;
    }

    /** Returns the clock of the time that the managers agree on. */
    public ClusterClock clock() {
        return clock;
    }

    /**
     * Returns the time by which a command would be decided now: what the managers agree on, and never less than the
     * state's time.
     */
    public Instant time() {
        Instant reached = state.time();
        return clock.clusterTime().filter(reached::isBefore).orElse(reached);
    }

    /** Sets the listener for the datagrams of other members that are not about the time. It must not block. */
    public void onDatagram(BiConsumer<String, byte[]> listener) {
        datagrams = listener;
    }

    private void told(String sender, byte[] datagram) {
        if (!clock.receive(sender, datagram)) {
            datagrams.accept(sender, datagram);
        }
    }

    private void tellTime() {
        try {
            clock.broadcastTime();
        } catch (RuntimeException e) {
            LOGGER.log(Level.DEBUG, "the time is told later", e);
        }
    }

    public ReplicatedLog log() {
        return log;
    }

    /** Returns the reason why this replica stopped applying, or null while it goes on. */
    public @Nullable Throwable halted() {
        return halted;
    }

    @Override
    public CompletionStage<Outcome> submit(Actor actor, RequestId request, Command command) {
        return submit(actor, request, command, Runnable::run);
    }

    /**
     * Submits a command that one of the {@link #workers} has prepared. It goes into the log with those that they have
     * still to prepare, so commands that are submitted later by {@link #submit} may come before it.
     */
    public CompletionStage<Outcome> submitWithOthers(Actor actor, RequestId request, Command command) {
        return submit(actor, request, command, together);
    }

    private CompletionStage<Outcome> submit(Actor actor, RequestId request, Command command, Executor appends) {
        Authorizer asked = rights;
        Authorizer.AuthorizationRequest attempt =
                asked == null ? null : CommandRegistry.attempt(view(), actor, command);
        if (asked == null || attempt == null) {
            return propose(actor, request, command, appends);
        }
        return CompletableFuture.completedFuture(attempt)
                .thenCompose(asked::allow)
                .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(failure -> {
                    LOGGER.log(Level.WARNING, "the application's rights gave no answer", failure);
                    throw new LogException(
                            LogException.Outcome.NOT_APPLIED, "the application's rights gave no answer", failure);
                })
                .thenCompose(allowed -> allowed
                        ? propose(actor, request, command, appends)
                        : CompletableFuture.completedFuture(new Outcome.Rejected(
                                state.revision(),
                                new Rejection(Reason.NOT_ALLOWED, "the application does not allow this"))));
    }

    /** Asks these rights from now on, before this process proposes a command. */
    public void ask(Authorizer application) {
        rights = application;
    }

    /** Returns the threads for cryptography and encoding, which neither callers nor the log shall do; tasks must not block. */
    public Executor workers() {
        return workers;
    }

    private CompletionStage<Outcome> propose(Actor actor, RequestId request, Command command, Executor appends) {
        byte[] bytes;
        try {
            bytes = encode(actor, request, command);
            // A command that throws here would halt every replica once committed, so it never gets that far.
            var unused = Replay.step(state, bytes);
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(new LogException(
                    LogException.Outcome.NOT_APPLIED, "this command cannot be decided: " + e.getMessage(), e));
        }
        return CompletableFuture.completedFuture(bytes)
                .thenComposeAsync(ready -> log.append(ready, TIMEOUT), appends)
                .thenApply(StateCodec::decodeOutcome);
    }

    private byte[] encode(Actor actor, RequestId request, Command command) {
        boolean agreed = isAt(Levels.AGREED_TIME);
        Instant time = agreed ? clock.clusterTime().orElse(Envelope.UNKNOWN) : clock.instant();
        return StateCodec.encode(new Envelope(
                time.truncatedTo(ChronoUnit.MILLIS),
                actor,
                request,
                command,
                agreed ? clock.uptime() : null,
                isAt(Levels.FAIR) ? log.status().self() : null));
    }

    /**
     * Returns the state by whose digest managers are compared: the newest, or the newest at a revision that is a
     * multiple of {@value #CHECKPOINT} while there is too much in it to take a digest at each. All choose alike.
     *
     * @return nothing if there is much in it, and no such revision since this manager has started
     */
    public Optional<FabricView> comparable() {
        State now = state;
        boolean small = now.nodes().size()
                        + now.tokens().size()
                        + now.requests().answers().size()
                < MUCH;
        return Optional.ofNullable(small ? now : checkpoint).map(StateView::new);
    }

    private boolean isAt(int level) {
        Cluster cluster = state.cluster();
        return cluster != null && cluster.level() >= level;
    }

    /**
     * Returns what would be decided now, after all that was decided before; nothing is changed, and nothing goes into
     * the log.
     */
    public CompletionStage<Outcome> rehearse(Actor actor, RequestId request, Command command) {
        return log.barrier(TIMEOUT)
                .thenApply(done ->
                        Replay.step(state, encode(actor, request, command)).outcome());
    }

    /**
     * Submits a command that has something random in it, so that each time it is made it is another: the repeat of a
     * request gets the first answer all the same, as with {@link #submit}. Whether that was to such a command, its
     * events tell.
     *
     * @param command makes the command from the newest view, if the request was not answered already
     */
    public CompletionStage<Outcome> submitOrRecall(
            Actor actor, RequestId request, Function<FabricView, Command> command) {
        return answered(actor, request)
                .thenCompose(known -> known.isPresent()
                        ? CompletableFuture.completedFuture(known.get())
                        : submit(actor, request, command.apply(view()))
                                .thenCompose(outcome -> isReused(outcome)
                                        // Two requests came at once, and the other one was decided first.
                                        ? answered(actor, request).thenApply(first -> first.orElse(outcome))
                                        : CompletableFuture.completedFuture(outcome)));
    }

    /** Returns the refusal of a request whose id is known from a request of another kind. */
    public static RejectedException reused() {
        return new RejectedException(
                new Rejection(Reason.REQUEST_ID_REUSED, "this request id was used for another request; use a new one"));
    }

    private static boolean isReused(Outcome outcome) {
        return outcome instanceof Outcome.Rejected rejected
                && rejected.rejection().reason() == Reason.REQUEST_ID_REUSED;
    }

    private CompletionStage<Optional<Outcome>> answered(Actor actor, RequestId request) {
        RequestTable.Asked asked = new RequestTable.Asked(actor.kind(), actor.id(), request);
        return log.barrier(TIMEOUT)
                .thenApply(done ->
                        Optional.ofNullable(state.requests().find(asked)).map(RequestTable.Answer::outcome));
    }

    @Override
    public FabricView view() {
        return new StateView(state);
    }

    @Override
    public CompletionStage<FabricView> freshView() {
        return log.barrier(TIMEOUT).thenApply(done -> view());
    }

    /** Returns the whole state that {@link #freshView} shows, to be stored elsewhere. */
    public CompletionStage<State> freshState() {
        return log.barrier(TIMEOUT).thenApply(done -> state);
    }

    @Override
    public CompletableFuture<ChangeBatch> changesAfter(Cursor cursor) {
        CompletableFuture<ChangeBatch> changes = new CompletableFuture<>();
        Runnable look = () -> {
            ChangeFeed.after(state, cursor).ifPresent(changes::complete);
            if (closed) {
                changes.completeExceptionally(new UnavailableException("this fabric is closed", false, null));
            }
        };
        feeds.add(look);
        var unused = changes.whenComplete((done, failure) -> feeds.remove(look));
        workers.execute(look);
        return changes;
    }

    @Override
    public Subscription watch(Consumer<FabricView> listener) {
        watchers.add(listener);
        return () -> watchers.remove(listener);
    }

    @Override
    public void close() {
        log.close();
        notifier.shutdownNow();
        closed = true;
        feeds.forEach(workers::execute);
        workers.shutdown();
    }

    /** Tells the watchers of a change: one notification runs at a time, and shows whatever is newest when it runs. */
    private void changed() {
        if (!(watchers.isEmpty() && feeds.isEmpty())
                && notifying.compareAndSet(false, true)
                && !notifier.isShutdown()) {
            notifier.execute(() -> {
                notifying.set(false);
                feeds.forEach(workers::execute);
                FabricView view = view();
                for (Consumer<FabricView> watcher : watchers) {
                    try {
                        watcher.accept(view);
                    } catch (RuntimeException e) {
                        LOGGER.log(Level.WARNING, "a watcher failed", e);
                    }
                }
            });
        }
    }

    /** The log's side of the fabric; called by one thread at a time. */
    private final class Applier implements Replica {
        @Override
        public byte[] apply(long index, byte[] command) {
            Machine.Result result = Replay.step(state, command);
            take(result.state());
            return StateCodec.encode(result.outcome());
        }

        /**
         * Names the true proposer in the command, so that a manager that was taken over can neither name another one in
         * the audit chain nor halt all replicas.
         */
        @Override
        public byte[] onProposal(String member, byte[] command) {
            Envelope envelope = StateCodec.decodeEnvelope(command);
            return !isAt(Levels.FAIR) || member.equals(envelope.manager())
                    ? command
                    : StateCodec.encode(envelope.proposedBy(member));
        }

        @Override
        public Supplier<byte[]> snapshot() {
            State now = state;
            return () -> StateCodec.encode(now);
        }

        @Override
        public void restore(byte[] snapshot) {
            take(StateCodec.decodeState(snapshot));
        }

        /** Takes over a state, or halts before the first command comes that this software may not know. */
        private void take(State newest) {
            Cluster cluster = newest.cluster();
            if (cluster != null && cluster.level() > supportedLevel) {
                throw new IllegalStateException("this manager's software is too old: the cluster is at level "
                        + cluster.level() + ", and it knows no level above " + supportedLevel
                        + "; install a newer version");
            }
            clock.advanceUptime(newest.running());
            if (newest.revision().number() % CHECKPOINT == 0) {
                checkpoint = newest;
            }
            state = newest;
            changed();
        }

        @Override
        public void onHalt(Throwable cause) {
            halted = cause;
            LOGGER.log(Level.ERROR, "this replica stopped: " + cause.getMessage(), cause);
        }
    }
}
