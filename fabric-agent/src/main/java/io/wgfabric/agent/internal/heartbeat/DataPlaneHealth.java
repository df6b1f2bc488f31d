package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.agent.internal.wireguard.RoutingCheck;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node can pass traffic. It cannot if WireGuard keeps failing, if a reconcile pass hangs, if the
 * agent cannot share its ports, if the kernel misroutes its packets, or if it reaches no relay and no peer. Unreachable
 * peers alone never count, because the fault may be theirs. Thread-safe.
 */
public final class DataPlaneHealth {
    private static final Logger LOGGER = System.getLogger(DataPlaneHealth.class.getName());

    /** How long a fault must last before it is reported. */
    static final Duration GRACE_PERIOD = Duration.ofSeconds(15);

    /** Exceeds the 90 s for which WireGuard repeats an unanswered handshake. */
    static final Duration RETEST_DELAY = Duration.ofMinutes(3);

    /** How long a reconcile pass may take. Its thread cannot report that it is blocked, so the readers check this. */
    static final Duration MAX_PASS_DURATION = Duration.ofMinutes(1);

    static final String STALLED = "the agent has stalled while it was applying its configuration";
    static final String ISOLATED = "no relay and no peer is reachable";

    private final InstantSource clock;
    private final Executor executor;
    private final BooleanSupplier reachesPeer;

    private @Nullable Instant passStart;
    private @Nullable Instant backendFailingSince;
    private @Nullable String backendFailure;
    private @Nullable String portSharingFailure;

    /** When each current routing fault was first found, in the order of the check. */
    private Map<RoutingCheck.Fault, Instant> routingFaults = Map.of();

    /** The most severe routing fault that has outlasted the grace period. */
    private RoutingCheck.@Nullable Fault routingFault;

    /** When the peers may be pinged next; null while a relay is reachable. */
    private @Nullable Instant nextTest;

    private boolean isTesting;
    private boolean isVerified;
    private boolean isIsolated;

    /** @param reachesPeer pings some peers; runs on the executor, and only while no relay is reachable */
    public DataPlaneHealth(InstantSource clock, Executor executor, BooleanSupplier reachesPeer) {
        this.clock = clock;
        this.executor = executor;
        this.reachesPeer = reachesPeer;
    }

    public synchronized void setReconciling(boolean isReconciling) {
        passStart = isReconciling ? clock.instant() : null;
    }

    public synchronized void onBackendSuccess() {
        backendFailingSince = null;
        backendFailure = null;
    }

    public synchronized void onBackendFailure(String message) {
        Instant now = clock.instant();
        if (backendFailingSince == null) {
            backendFailingSince = now;
        } else if (!now.isBefore(backendFailingSince.plus(GRACE_PERIOD))) {
            backendFailure = toReason(message);
        }
    }

    /** @param error why the agent cannot use WireGuard's ports; empty if it can */
    public synchronized void setPortSharingError(String error) {
        portSharingFailure = error.isEmpty() ? null : toReason(error);
    }

    /** Records the result of a routing check, and logs each fault that becomes the one to report. */
    public synchronized void setRoutingFaults(List<RoutingCheck.Fault> faults) {
        Instant now = clock.instant();
        Map<RoutingCheck.Fault, Instant> since = new LinkedHashMap<>();
        faults.forEach(fault -> since.put(fault, routingFaults.getOrDefault(fault, now)));
        routingFaults = since;
        RoutingCheck.Fault lasting = since.entrySet().stream()
                .filter(entry -> !now.isBefore(entry.getValue().plus(GRACE_PERIOD)))
                .map(Map.Entry::getKey)
                .min(Comparator.comparing(fault -> !fault.isFatal()))
                .orElse(null);
        if (lasting != null && !lasting.equals(routingFault)) {
            LOGGER.log(Level.WARNING, "Routing check failed: {0}", lasting.text());
        }
        routingFault = lasting;
    }

    /** Returns whether the last routing check found a fault, however recent. */
    public synchronized boolean hasRoutingFaults() {
        return !routingFaults.isEmpty();
    }

    /** Returns the lasting routing fault, or null. It is a {@link #failure} only if it is fatal. */
    synchronized @Nullable String routingError() {
        return routingFault == null ? null : toReason(routingFault.summary());
    }

    /** Shortens a message to what a heartbeat can carry. */
    static String toReason(String message) {
        String line = message.replaceAll("\\p{Cc}+", " ").strip();
        return line.substring(0, Math.min(line.length(), Heartbeat.MAX_REASON_LENGTH));
    }

    /** Restarts the grace period. Relays are expected to be unreachable while the managers are. */
    public synchronized void resetIsolation() {
        nextTest = null;
        isVerified = false;
        isIsolated = false;
    }

    /** Evaluates the current paths. An idle node that has lost all relays pings its peers until one answers. */
    public synchronized void update(boolean lacksRelay, List<TunnelStatus> tunnels) {
        if (!lacksRelay) {
            resetIsolation();
        } else if (nextTest == null) {
            nextTest = clock.instant().plus(GRACE_PERIOD);
        } else if (tunnels.stream().anyMatch(tunnel -> tunnel.path() == TunnelPath.DIRECT)) {
            recordEvidence(true);
        } else if (!isTesting
                && !(isVerified && tunnels.isEmpty())
                && !clock.instant().isBefore(nextTest)) {
            isTesting = true;
            executor.execute(() -> onTested(reachesPeer.getAsBoolean()));
        }
    }

    private synchronized void onTested(boolean reached) {
        isTesting = false;
        if (nextTest != null) {
            recordEvidence(reached);
        }
    }

    /** After a success, the pause lets the pairs that the test has woken go idle. They would trigger it again. */
    private void recordEvidence(boolean reached) {
        isVerified = reached;
        isIsolated = !reached;
        nextTest = clock.instant().plus(reached ? RETEST_DELAY : GRACE_PERIOD);
    }

    /** Returns why this node cannot pass traffic, or null if it can. */
    public synchronized @Nullable String failure() {
        if (passStart != null && clock.instant().isAfter(passStart.plus(MAX_PASS_DURATION))) {
            return STALLED;
        }
        if (routingFault != null && routingFault.isFatal()) {
            return routingError();
        }
        String local = backendFailure == null ? portSharingFailure : backendFailure;
        return local == null && isIsolated ? ISOLATED : local;
    }
}
