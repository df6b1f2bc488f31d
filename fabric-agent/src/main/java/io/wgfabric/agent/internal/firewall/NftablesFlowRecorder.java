package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.flows.FlowRecorder;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records flows in the packet filter's table. One transaction points the rules at new sets, and only then are the old
 * ones read, so that each connection is counted in exactly one window. Not thread-safe.
 */
final class NftablesFlowRecorder implements FlowRecorder {
    private static final Logger LOGGER = System.getLogger(NftablesFlowRecorder.class.getName());

    // The backoff after the kernel has rejected the rules. An attempt can be slow, and resets the filter's counters.
    private static final int MIN_RETRY_WINDOWS = 4;
    private static final int MAX_RETRY_WINDOWS = 256;

    private record Filter(PacketFilter.Config config, NftablesRuleset rules) {}

    private final NftablesFirewall firewall;
    private final String interfaceName;
    private final String table;

    /** Null while flow logs are off. */
    private @Nullable Filter filter;

    /** The filter's rules with those that record flows; null if the kernel has rejected them, or flow logs are off. */
    private @Nullable NftablesRuleset extended;

    /** A window's ID is its start in milliseconds of the monotonic clock, which lasts as long as the table does. */
    private long window = nowMillis();

    /** The windows that have ended, and whose sets another thread has yet to read. */
    private final Set<Long> unread = new ConcurrentSkipListSet<>();

    /** The number of consecutive windows that have ended without the rules that record flows. */
    private int failedWindows;

    /** What the kernel has recorded while no agent was running. */
    private Window inherited = Window.EMPTY;

    // The firewall's counts when the window began.
    private long traces;
    private long replacements;

    NftablesFlowRecorder(NftablesFirewall firewall, String interfaceName, String table) {
        this.firewall = firewall;
        this.interfaceName = interfaceName;
        this.table = table;
    }

    /** Like {@link NftablesFirewall#apply}, and adds the rules for flow logs if they are on and the kernel accepts them. */
    String apply(PacketFilter.Config config, NftablesRuleset rules) {
        Filter before = filter;
        filter = config.unrecorded() == null ? null : new Filter(config, rules);
        if (filter == null) {
            extended = null;
        } else if (before == null || (extended != null && !filter.equals(before))) {
            extended = extend(filter);
            if (before == null && !firewall.isManaged(table)) {
                inherited = read(listing -> parseInherited(listing, config));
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
        return current.rules().extendedBy(FlowRulesRenderer.render(interfaceName, current.config(), window, unread));
    }

    private String load(NftablesRuleset rules) {
        if (extended == null) {
            return firewall.apply(table, rules);
        }
        String error;
        try {
            error = firewall.apply(table, extended);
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

    private static Window parseInherited(String listing, PacketFilter.Config config) {
        return FlowSetParser.currentWindow(listing)
                .map(id -> {
                    Window found = FlowSetParser.parse(listing, id, config);
                    return new Window(
                            found.flows(), found.overflows(), found.lost(), TimeUnit.MILLISECONDS.toNanos(id));
                })
                .orElse(Window.EMPTY);
    }

    @Override
    public boolean hasFlows() {
        return filter != null
                && (extended == null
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
        long ended = window;
        unread.add(ended);
        window = Math.max(window + 1, nowMillis());
        extended = extend(current);
        boolean isReadable = tryLoad(current) && failedWindows == 0;
        Window earlier =
                isReadable && replacements == firewall.replacements(table) ? inherited : inherited.plus(Window.LOST);
        replacements = firewall.replacements(table);
        inherited = Window.EMPTY;
        return () -> {
            try {
                return isReadable
                        ? earlier.plus(read(listing -> FlowSetParser.parse(listing, ended, current.config())))
                        : earlier;
            } finally {
                unread.remove(ended);
            }
        };
    }

    /** Returns whether the rules that record flows are active. */
    private boolean tryLoad(Filter current) {
        try {
            return load(current.rules()).isEmpty() && extended != null;
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.WARNING, "Cannot start a new window of flows: {0}", e.getMessage());
            traces = -1;
            return false;
        }
    }

    private Window read(Function<String, Window> parser) {
        try {
            return parser.apply(firewall.list("table inet " + table));
        } catch (NetworkConfigException | IllegalArgumentException e) {
            LOGGER.log(Level.WARNING, "Cannot read the recorded flows: {0}", e.getMessage());
            return Window.LOST;
        }
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
