package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.flows.FlowRecorder;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records flows in the packet filter's table. One transaction points the rules at an empty buffer, and only then is the
 * old one read, so that each connection is counted in exactly one window. Two buffers normally take turns, because
 * creating one is expensive. Not thread-safe.
 */
final class NftablesFlowRecorder implements FlowRecorder {
    private static final Logger LOGGER = System.getLogger(NftablesFlowRecorder.class.getName());

    // The backoff after the kernel has rejected the rules. An attempt can be slow, and resets the filter's counters.
    private static final int MIN_RETRY_WINDOWS = 4;
    private static final int MAX_RETRY_WINDOWS = 256;

    /** A buffer with more flows is replaced. Emptying it would send every {@code nft monitor} an event for each element. */
    private static final int MAX_FLOWS_FOR_REUSE = 100;

    private record Filter(PacketFilter.Config config, NftablesRuleset rules) {}

    private final NftablesFirewall firewall;
    private final FlowtableGuard flowtables;
    private final String interfaceName;
    private final String table;

    /** Null while flow logs are off. */
    private @Nullable Filter filter;

    /** The filter's rules with those that record flows; null if the kernel has rejected them, or flow logs are off. */
    private @Nullable NftablesRuleset extended;

    /** The part of {@link #extended} that stays the same while two buffers take turns; null if it is out of date. */
    private @Nullable NftablesRuleset withBuffers;

    /** Whether those rules keep a third buffer until it has been read. */
    private boolean retainsUnread;

    /** The start of the window in milliseconds of the monotonic clock, which lasts as long as the table does. */
    private long startMillis = nowMillis();

    // The IDs of the buffers of the current and the previous window. They are equal while there is only one buffer.
    private long active;
    private long standby;

    /** The ID of the buffer that was created last. */
    private long lastBuffer;

    /** The last buffer that was read and can be used again. */
    private final AtomicLong reusable = new AtomicLong(-1);

    /** The buffers that another thread has yet to read. */
    private final Set<Long> unread = new ConcurrentSkipListSet<>();

    /** The number of consecutive windows that have ended without the rules that record flows. */
    private int failedWindows;

    /** What the kernel has recorded while no agent was running. */
    private Window inherited = Window.EMPTY;

    // The firewall's counts when the window began.
    private long traces;
    private long replacements;

    /** Whether the last window may have had offloaded connections. Their further packets announce no flow. */
    private volatile boolean hasOffloaded;

    NftablesFlowRecorder(NftablesFirewall firewall, FlowtableGuard flowtables, String interfaceName, String table) {
        this.flowtables = flowtables;
        this.firewall = firewall;
        this.interfaceName = interfaceName;
        this.table = table;
    }

    /** Like {@link NftablesFirewall#apply}, and adds the rules for flow logs if they are on and the kernel accepts them. */
    String apply(PacketFilter.Config config, NftablesRuleset rules) {
        Filter before = filter;
        filter = config.unrecorded() == null ? null : new Filter(config, rules);
        if (!Objects.equals(filter, before)) {
            withBuffers = null;
        }
        if (filter == null) {
            extended = null;
            standby = active;
        } else if (before == null || (extended != null && withBuffers == null)) {
            extended = extend(filter);
            if (before == null && !firewall.isManaged(table)) {
                inherited = read(() -> FlowSetParser.parseCurrent(firewall.list("table inet " + table), config));
            }
        }
        String error = load(rules);
        if (before == null) {
            replacements = firewall.replacements(table);
            // Nothing announces the inherited window.
            traces = -1;
        }
        return error;
    }

    private NftablesRuleset extend(Filter current) {
        if (withBuffers == null) {
            Set<Long> usable = new TreeSet<>(List.of(active, standby));
            retainsUnread = !usable.containsAll(unread);
            withBuffers = current.rules()
                    .extendedBy(FlowRulesRenderer.renderBuffers(interfaceName, current.config(), usable, unread));
        }
        return FlowRulesRenderer.renderWindow(withBuffers, active, startMillis);
    }

    private String load(NftablesRuleset rules) {
        if (extended == null) {
            return firewall.apply(table, rules);
        }
        String error;
        try {
            error = firewall.apply(table, extended);
            if (!error.isEmpty() && standby != active) {
                // In a user namespace, the kernel accepts only small transactions. The next window adds a buffer again.
                standby = active;
                withBuffers = null;
                extended = extend(Objects.requireNonNull(filter));
                error = firewall.apply(table, extended);
            }
        } catch (NetworkConfigException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            error = String.valueOf(e.getMessage());
        }
        if (error.isEmpty()) {
            return error;
        }
        String filterError = firewall.apply(table, rules);
        if (filterError.isEmpty()) {
            LOGGER.log(Level.WARNING, "Not recording flows on this node: {0}", error);
            extended = null;
        }
        return filterError;
    }

    @Override
    public boolean hasFlows() {
        return filter != null
                && (extended == null
                        || hasOffloaded
                        || traces != firewall.traceCount()
                        || replacements != firewall.replacements(table));
    }

    @Override
    public Supplier<Window> endWindow() {
        Filter current = filter;
        failedWindows = extended == null ? failedWindows + 1 : 0;
        int retryInterval =
                Math.max(MIN_RETRY_WINDOWS, Math.min(Integer.highestOneBit(failedWindows), MAX_RETRY_WINDOWS));
        if (current == null || failedWindows % retryInterval != 0) {
            return () -> Window.LOST;
        }

        traces = firewall.traceCount();
        long ended = active;
        unread.add(ended);
        switchBuffers();
        extended = extend(current);
        boolean isReadable = tryLoad(current) && failedWindows == 0;
        Window earlier =
                isReadable && replacements == firewall.replacements(table) ? inherited : inherited.plus(Window.LOST);
        replacements = firewall.replacements(table);
        inherited = Window.EMPTY;
        boolean hasFlowtable = flowtables.hasFlowtable();
        hasOffloaded = hasFlowtable;
        return () -> {
            try {
                Window recorded = isReadable ? earlier.plus(readBuffer(ended, current)) : earlier;
                return hasFlowtable ? withOffloaded(recorded, current) : recorded;
            } finally {
                unread.remove(ended);
            }
        };
    }

    /** Adds the flows whose packets have all bypassed the rules. */
    private Window withOffloaded(Window recorded, Filter current) {
        Window offloaded = read(() -> flowtables.offloadedFlows(current.config()));
        hasOffloaded = !offloaded.isEmpty();
        Set<Flow> added = new HashSet<>(offloaded.flows());
        for (Flow flow : recorded.flows()) {
            added.remove(new Flow(flow.source(), flow.destination(), flow.protocol(), flow.port(), flow.allowed(), 0));
        }
        return recorded.plus(new Window(List.copyOf(added), offloaded.overflows(), offloaded.lost(), null));
    }

    private void switchBuffers() {
        long ended = active;
        startMillis = Math.max(startMillis + 1, nowMillis());
        if (!unread.contains(standby) && reusable.compareAndSet(standby, -1)) {
            active = standby;
        } else {
            active = ++lastBuffer;
            withBuffers = null;
        }
        standby = extended == null ? active : ended;
        if (retainsUnread || extended == null) {
            withBuffers = null;
        }
    }

    private Window readBuffer(long buffer, Filter current) {
        Window window = read(() -> FlowSetParser.parse(
                firewall.list(table, current.rules(), FlowRulesRenderer.results(buffer)), buffer, current.config()));
        // Emptying the sets would not reset the counter of losses.
        if (window.lost() == 0 && window.overflows().isEmpty() && window.flows().size() <= MAX_FLOWS_FOR_REUSE) {
            reusable.set(buffer);
        }
        return window;
    }

    /** Returns whether the rules that record flows are active. */
    private boolean tryLoad(Filter current) {
        try {
            return load(current.rules()).isEmpty() && extended != null;
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.WARNING, "Cannot start a new window of flows: {0}", e.getMessage());
            traces = -1;
            // A reused buffer has not been emptied, and its flows must not be reported again.
            active = ++lastBuffer;
            withBuffers = null;
            return false;
        }
    }

    private static Window read(Supplier<Window> reader) {
        try {
            return reader.get();
        } catch (NetworkConfigException | IllegalArgumentException e) {
            LOGGER.log(Level.WARNING, "Cannot read the recorded flows: {0}", e.getMessage());
            return Window.LOST;
        }
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
