package io.wgfabric.agent;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.agent.metrics.PeerReportSampler;
import io.wgfabric.agent.routing.SubnetReachability;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.node.TunnelReport;
import io.wgfabric.core.codec.JsonRecordCodec;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.presence.NodePresenceTracker;
import io.wgfabric.core.wire.BuildVersion;
import io.wgfabric.core.wire.DeviceMessages.GatewayKeys;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.HeartbeatResponse;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends this node's status to the managers in heartbeats, and runs the periodic work that accompanies them. All
 * requests run on the reporter thread; the methods that the reconcile thread calls never block.
 */
final class StatusReporter {
    private static final Logger LOGGER = System.getLogger(StatusReporter.class.getName());

    private static final String HEARTBEAT_PATH = "/v1/heartbeat";

    /**
     * The interval, in heartbeats, at which a heartbeat is also sent to a second manager. The manager that streams the
     * netmap may be compromised and misreport this node's state.
     */
    private static final int SECONDARY_PERIOD = 3;

    /** The number of heartbeats (30 minutes) after which a different secondary manager is used. */
    private static final int SECONDARY_ROTATION_PERIOD = 360;

    /**
     * The heartbeat response timeout. It is short enough to fail over to another manager before the node is considered
     * unresponsive.
     */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(3);

    /** How long all managers must be unreachable before a warning is logged. */
    private static final Duration UNREACHABLE_WARNING_DELAY = Duration.ofSeconds(30);

    /** The interval, in heartbeats, at which the host's subnets are reread even without a change notification. */
    private static final int NETWORK_REFRESH_PERIOD = 3;

    /**
     * The interval, in heartbeats, between checks for overlay traffic that bypasses the tunnel. STUN is queried at the
     * same interval if no manager has observed this node over WireGuard.
     */
    private static final int DIAGNOSTICS_PERIOD = 12;

    private final NodeId node;
    private final Supplier<String> backend;
    private final ControlClient client;
    private final NetmapReceiver receiver;
    private final CertificateRenewer renewer;
    private final EndpointPublisher endpoints;
    private final DeviceGateway gateway;
    private final KeyRotator rotator;
    private final ScheduledExecutorService executor;
    private final InstantSource clock;
    private final Instant startedAt;

    /** The result of the latest reconcile pass. Written only by the reconcile thread. */
    private volatile ReconcileStatus status = ReconcileStatus.NONE;

    /**
     * The reason why the access policy is not fully enforced, or empty if it is. Written only by the reconcile thread.
     */
    private volatile String unfilteredReason = "";

    /** The time of the last contact with a manager, or null if there was none. Written only by the reporter thread. */
    private volatile @Nullable Instant lastContact;

    /** This field and all that follow are confined to the reporter thread. */
    private final PeerReportSampler sampler = new PeerReportSampler();

    private final IdleHeartbeatSuppressor suppressor = new IdleHeartbeatSuppressor();

    /**
     * Whether heartbeats include per-peer reports. Cleared when a manager rejects a heartbeat as invalid, because older
     * versions cannot parse them.
     */
    private boolean reportPeers = true;

    /** The assignment from the last heartbeat response. */
    private HeartbeatResponse.@Nullable MonitoringAssignment duty;

    private boolean warnedUnreachable;
    private boolean heartbeatScheduled;

    /**
     * Creates a reporter that sends this node's status through the given client.
     *
     * @param backend supplies the name of the WireGuard implementation
     * @param executor a single-threaded executor; shutting it down stops the reports
     */
    StatusReporter(
            NodeId node,
            Supplier<String> backend,
            ControlClient client,
            NetmapReceiver receiver,
            CertificateRenewer renewer,
            EndpointPublisher endpoints,
            DeviceGateway gateway,
            KeyRotator rotator,
            ScheduledExecutorService executor,
            InstantSource clock) {
        this.node = node;
        this.backend = backend;
        this.client = client;
        this.receiver = receiver;
        this.renewer = renewer;
        this.endpoints = endpoints;
        this.gateway = gateway;
        this.rotator = rotator;
        this.executor = executor;
        this.clock = clock;
        startedAt = clock.instant();
    }

    void start() {
        long period = NodePresenceTracker.HEARTBEAT_INTERVAL.toMillis();
        ScheduledFuture<?> unused =
                executor.scheduleWithFixedDelay(() -> runHeartbeat(true), 0, period, TimeUnit.MILLISECONDS);
    }

    /**
     * Sends a heartbeat at once if a netmap stream opens while heartbeats are being skipped. The new stream may go to a
     * manager that has no recent heartbeat from this node.
     */
    void onStreamOpened() {
        executor.execute(() -> {
            if (suppressor.isIdle()) {
                heartbeatNow();
            }
        });
    }

    ReconcileStatus status() {
        return status;
    }

    /** Returns when a heartbeat or the netmap stream last reached a manager, or null if neither has. */
    @Nullable Instant lastContact() {
        return lastContact;
    }

    /**
     * Sets the status for the next heartbeat. Sends it immediately if a rotation is waiting for this node to converge,
     * or if the gateway needs keys.
     */
    void report(ReconcileStatus current, boolean rotating) {
        boolean newlyConverged = rotating && status.converged().isBefore(current.converged());
        StateVersion previous = status.applied();
        status = current;
        if (newlyConverged || (gateway.isMissingKeys() && !previous.equals(current.applied()))) {
            executor.execute(this::heartbeatNow);
        }
    }

    /**
     * Reconnects and sends a heartbeat immediately after the address of this host or of a manager has changed. Existing
     * connections are dead, and the managers need the new address.
     */
    void onAddressChange() {
        executor.execute(() -> {
            endpoints.invalidateAddresses();
            client.reconnect();
            receiver.reopen();
            heartbeatNow();
        });
    }

    /**
     * Sets the access policy enforcement problem to report in heartbeats.
     *
     * @param reason the reason why the access policy is not fully enforced, or empty if it is
     */
    void setUnfilteredReason(String reason) {
        unfilteredReason = reason;
    }

    /** Logs once that no manager is reachable, ignoring brief outages such as a failover. */
    private void warnIfUnreachable(ControlException failure) {
        Instant last = lastContact == null ? startedAt : lastContact;
        if (!warnedUnreachable
                && !failure.isRejection()
                && clock.instant().isAfter(last.plus(UNREACHABLE_WARNING_DELAY))) {
            LOGGER.log(
                    Level.WARNING,
                    "No manager is reachable; continuing with the current netmap: {0}",
                    failure.getMessage());
            warnedUnreachable = true;
        }
    }

    private void heartbeatNow() {
        runHeartbeat(false);
    }

    /**
     * Renews the certificate if it is due, then sends or skips one heartbeat.
     *
     * @param periodic whether this is a periodic heartbeat, which may be skipped
     */
    private void runHeartbeat(boolean periodic) {
        if (executor.isShutdown() || receiver.removalReason() != null) {
            return;
        }
        try {
            if (renewer.renewIfDue()) {
                receiver.reopen();
            }
            if (periodic && suppressor.trySkip(receiver.currentStream(), this::stableStatus)) {
                lastContact = clock.instant();
                return;
            }
            endpoints.refreshUnderlay(
                    receiver.netmap(),
                    suppressor.isPeriodStart(NETWORK_REFRESH_PERIOD),
                    suppressor.isPeriodStart(DIAGNOSTICS_PERIOD));
            if (receiver.isQuarantined()) {
                // Managers reject heartbeats from a quarantined node. The watch stream reports when the quarantine
                // ends.
                return;
            }
            rotator.rotateIfKeysMissing(receiver.self());
            boolean stunDue = suppressor.isPeriodEnd(DIAGNOSTICS_PERIOD);
            send();
            boolean discovering = endpoints.publish(receiver.self(), stunDue, this::queryObservedEndpoint);
            if (discovering) {
                scheduleHeartbeat(EndpointPublisher.DISCOVERY_INTERVAL);
            }
            if (gateway.isMissingKeys()) {
                GatewayKeys keys = client.call(
                        "GET", "/v1/nodes/" + node + "/gateway-keys", null, GatewayKeys.class, RESPONSE_TIMEOUT);
                gateway.setKeys(keys);
            }
        } catch (ControlException e) {
            LOGGER.log(Level.DEBUG, "Failed to send a heartbeat: {0}", e.getMessage());
            warnIfUnreachable(e);
            if (e.is(ProblemType.CERTIFICATE_EXPIRED)) {
                renewer.markExpired();
            }
            reportPeers &= !e.is(Reason.INVALID);
        } catch (RuntimeException | IOException e) {
            LOGGER.log(Level.WARNING, "Heartbeat failed unexpectedly", e);
        }
        if (duty != null) {
            scheduleHeartbeat(NodePresenceTracker.FAILOVER_HEARTBEAT_INTERVAL);
        }
    }

    private void send() {
        long stream = receiver.currentStream();
        // Capture the status first, so that a change made while the heartbeat is built is reported next time.
        Heartbeat idleStatus = canIdle() ? stableStatus() : null;
        Heartbeat heartbeat = buildHeartbeat();
        if (suppressor.isPeriodEnd(SECONDARY_PERIOD)) {
            client.sendToSecondary(
                    suppressor.count() / SECONDARY_ROTATION_PERIOD, HEARTBEAT_PATH, heartbeat, RESPONSE_TIMEOUT);
        }
        suppressor.recordSent();
        String body = client.call(
                "POST",
                idleStatus == null ? HEARTBEAT_PATH : HEARTBEAT_PATH + "?rest=true",
                heartbeat,
                String.class,
                RESPONSE_TIMEOUT);
        lastContact = clock.instant();
        if (warnedUnreachable) {
            LOGGER.log(Level.INFO, "Connection to the managers is restored");
        }
        warnedUnreachable = false;
        if (handleResponse(client.managers().get(0), body) && idleStatus != null) {
            suppressor.enterIdle(stream, idleStatus);
        }
    }

    /**
     * Returns whether this node may skip heartbeats because it needs nothing from the responses. A node behind a NAT
     * needs them to learn its endpoint.
     */
    private boolean canIdle() {
        Netmap.Member self = receiver.self();
        return self != null && self.endpoints().reflexive() == null && duty == null && !gateway.isMissingKeys();
    }

    /** Returns the heartbeat content without its constantly changing counters and ages, for detecting changes. */
    private Heartbeat stableStatus() {
        ReconcileStatus current = status;
        return buildHeartbeat(
                current,
                null,
                current.stats().reports().stream()
                        .filter(pair -> pair.via() != null)
                        .limit(Heartbeat.MAX_PAIRS)
                        .toList());
    }

    private Heartbeat buildHeartbeat() {
        ReconcileStatus current = status;
        List<TunnelReport> pairs = current.stats().reports();
        return buildHeartbeat(
                current, current.stats().traffic(), reportPeers ? sampler.next(pairs, suppressor.isIdle()) : null);
    }

    private Heartbeat buildHeartbeat(
            ReconcileStatus current, Heartbeat.@Nullable TrafficStats traffic, @Nullable List<TunnelReport> pairs) {
        VerifiedNetmap verified = receiver.verified();
        String reason = unfilteredReason;
        return new Heartbeat(
                current.applied().epoch(),
                current.applied().revision(),
                current.converged().epoch() == current.applied().epoch()
                        ? current.converged().revision()
                        : Revision.ZERO,
                BuildVersion.text(),
                backend.get(),
                current.stats().livePeers(),
                traffic,
                renewer.caGeneration(),
                verified != null && verified.stateVersion().equals(current.applied()) ? verified.digest() : null,
                receiver.rejectedCount(),
                current.awaited(),
                pairs,
                reason.isEmpty() ? null : reason.substring(0, Math.min(reason.length(), Heartbeat.MAX_REASON_LENGTH)),
                duty == null
                        ? null
                        : new Heartbeat.ForwardingReport(
                                SubnetReachability.unreachable(duty.networks()), gateway.report()));
    }

    private void scheduleHeartbeat(Duration delay) {
        if (!heartbeatScheduled) {
            heartbeatScheduled = true;
            ScheduledFuture<?> unused = executor.schedule(
                    () -> {
                        heartbeatScheduled = false;
                        heartbeatNow();
                    },
                    delay.toMillis(),
                    TimeUnit.MILLISECONDS);
        }
    }

    private void queryObservedEndpoint(String manager) {
        try {
            Heartbeat heartbeat = buildHeartbeat();
            String body = client.callOnce(manager, "POST", HEARTBEAT_PATH, heartbeat, String.class, RESPONSE_TIMEOUT);
            var unused = handleResponse(manager, body);
        } catch (ControlException e) {
            LOGGER.log(Level.DEBUG, "Failed to query a second manager for the public endpoint: {0}", e.getMessage());
        }
    }

    /**
     * Processes a heartbeat response and returns whether it allows this node to skip heartbeats while idle. Managers of
     * the first release send an empty body.
     */
    private boolean handleResponse(String manager, String body) {
        if (body.isBlank()) {
            return false;
        }
        HeartbeatResponse response =
                JsonRecordCodec.readResponse(body.getBytes(StandardCharsets.UTF_8), HeartbeatResponse.class);
        duty = response.duty();
        gateway.setDialTargets(duty == null ? List.of() : duty.calls());
        endpoints.onObserved(manager, response.seen());
        return Boolean.TRUE.equals(response.rest());
    }
}
