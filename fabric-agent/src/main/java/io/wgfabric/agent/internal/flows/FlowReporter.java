package io.wgfabric.agent.internal.flows;

import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.agent.internal.system.ReconcileScheduler;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.storage.NodeDataDirectory;
import io.wgfabric.protocol.internal.storage.NodeDataFileName;
import io.wgfabric.protocol.internal.wire.FlowReport;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ends the windows of a {@link FlowRecorder}, and sends them to a manager. It has no timer, and threads only while there
 * are reports. Confined to the reconcile thread unless a method states otherwise.
 */
public final class FlowReporter {
    private static final Logger LOGGER = System.getLogger(FlowReporter.class.getName());

    /** A little less than two intervals between periodic reconcile passes, so that every second pass ends a window. */
    private static final Duration MIN_WINDOW =
            ReconcileScheduler.RESYNC_INTERVAL.multipliedBy(2).minusMillis(500);

    /** How long a node that stops or leaves waits for a manager. */
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(3);

    /** The HTTP status codes with which a manager rejects a report for its content, so that a retry is pointless. */
    private static final Set<Integer> INVALID_REPORT = Set.of(400, 413, 422);

    /** While this many windows wait to be read, the current one continues, because each takes up memory. */
    private static final int MAX_UNREAD_WINDOWS = 2;

    private final FlowRecorder recorder;
    private final NodeDataDirectory files;
    private final Consumer<FlowReport> manager;
    private final LongSupplier nanoTime;
    private final FlowReportQueue queue = new FlowReportQueue();
    private final Executor reader = newExecutor("fabric-flow-reader");
    private final Executor sender = newExecutor("fabric-flow-sender");
    private final AtomicInteger unreadWindows = new AtomicInteger();
    private final AtomicBoolean flushRequested = new AtomicBoolean();

    /** Confined to the reader thread. */
    private CompletableFuture<?> sending = CompletableFuture.completedFuture(null);

    /** The netmap of the current window; null while flow logs are off. */
    private volatile @Nullable Netmap netmap;

    private long startNanos;
    private volatile boolean isMarked;

    /** @param manager delivers a report, or throws {@link ControlPlaneException} */
    public FlowReporter(
            FlowRecorder recorder, NodeDataDirectory files, Consumer<FlowReport> manager, LongSupplier nanoTime) {
        this.recorder = recorder;
        this.files = files;
        this.manager = manager;
        this.nanoTime = nanoTime;
        isMarked = files.exists(NodeDataFileName.UNREPORTED_FLOWS);
    }

    private static Executor newExecutor(String name) {
        return new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                Thread.ofPlatform().daemon().name(name).factory());
    }

    /** Sets the netmap that the packet filter enforces from now on. */
    @SuppressWarnings("ReferenceEquality")
    public void setNetmap(Netmap next) {
        Netmap previous = netmap;
        if (!next.hasFlowLogs()) {
            netmap = null;
            queue.clear();
            setMarked(false);
            return;
        }
        if (previous == null) {
            startNanos = nanoTime.getAsLong();
            queue.add(isMarked ? Window.LOST : Window.EMPTY, next, startNanos, startNanos);
            setMarked(true);
        } else if (next != previous && !describesSameFlows(previous, next)) {
            endWindow(/* force= */ false);
        }
        netmap = next;
    }

    /** Returns whether earlier flows keep their nodes and rules under the next netmap, as after a join or a new key. */
    private static boolean describesSameFlows(Netmap previous, Netmap next) {
        return previous.header().equals(next.header())
                && previous.members().stream()
                        .allMatch(before -> next.member(before.id())
                                .filter(after -> after.name().equals(before.name())
                                        && after.addresses().equals(before.addresses())
                                        && Objects.equals(after.tags(), before.tags())
                                        && Objects.equals(after.routes(), before.routes()))
                                .isPresent());
    }

    /** Ends the window if that is due. */
    public void poll() {
        boolean force = flushRequested.getAndSet(false);
        if (force || nanoTime.getAsLong() - startNanos >= MIN_WINDOW.toNanos()) {
            endWindow(force);
        }
    }

    /**
     * Ends the window, and starts to send it and any earlier ones.
     *
     * @param force whether to read a window that seems empty, since the recorder learns of a flow with a delay
     */
    private void endWindow(boolean force) {
        Netmap current = netmap;
        if (current == null || (!force && unreadWindows.get() >= MAX_UNREAD_WINDOWS)) {
            return;
        }
        long start = startNanos;
        startNanos = nanoTime.getAsLong();
        boolean hasFlows = force || recorder.hasFlows();
        if (hasFlows || !queue.isEmpty()) {
            Supplier<Window> ended = hasFlows ? recorder.endWindow() : () -> Window.EMPTY;
            long end = nanoTime.getAsLong();
            unreadWindows.incrementAndGet();
            reader.execute(() -> read(ended, current, start, end));
        }
    }

    private void read(Supplier<Window> ended, Netmap enforced, long start, long end) {
        try {
            Window window = ended.get();
            if (netmap != null) {
                queue.add(
                        window,
                        enforced,
                        Math.min(start, Objects.requireNonNullElse(window.earlierStartNanos(), start)),
                        end);
            }
        } finally {
            unreadWindows.decrementAndGet();
        }
        if (sending.isDone()) {
            sending = CompletableFuture.runAsync(this::send, sender);
        }
    }

    private boolean isDelivered() {
        return unreadWindows.get() == 0 && queue.isEmpty();
    }

    private void send() {
        for (var report = queue.oldest(); report != null; report = queue.oldest()) {
            try {
                manager.accept(report.toReport(nanoTime.getAsLong()));
                queue.remove(report);
            } catch (ControlPlaneException e) {
                if (!INVALID_REPORT.contains(e.status())) {
                    LOGGER.log(Level.DEBUG, "Cannot send a flow report; retrying: {0}", e.getMessage());
                    return;
                }
                LOGGER.log(Level.WARNING, "Dropping a flow report that a manager has rejected: {0}", e.getMessage());
                queue.drop(report);
            }
        }
    }

    /** Makes the next {@link #poll} end the window. Thread-safe. */
    public void requestFlush() {
        flushRequested.set(true);
    }

    /** Waits briefly until a manager has the windows that have ended. Thread-safe. */
    public void awaitDelivery() {
        if (!isDelivered()) {
            var unused = CompletableFuture.runAsync(() -> {}, reader)
                    .thenRunAsync(this::send, sender)
                    .handle((result, failure) -> true)
                    .completeOnTimeout(false, FLUSH_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    /** Delivers the last window, which must have ended. If that fails, the next process reports a loss. Thread-safe. */
    public void close() {
        awaitDelivery();
        if (isDelivered()) {
            setMarked(false);
        }
    }

    /** Creates or deletes the file from which the next process learns that this one has not reported everything. */
    private void setMarked(boolean marked) {
        if (marked == isMarked) {
            return;
        }
        isMarked = marked;
        try {
            if (marked) {
                files.writeBytes(NodeDataFileName.UNREPORTED_FLOWS, new byte[0]);
            } else {
                files.delete(NodeDataFileName.UNREPORTED_FLOWS);
            }
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "Cannot save whether all flows were reported: {0}", FileErrors.describe(e));
        }
    }
}
