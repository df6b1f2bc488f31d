package io.wgfabric.agent.internal;

import io.wgfabric.agent.internal.heartbeat.StatusReporter;
import io.wgfabric.agent.internal.host.HostNetwork;
import io.wgfabric.agent.internal.host.PingProber;
import io.wgfabric.agent.internal.netmap.NetmapReceiver;
import io.wgfabric.agent.internal.reconcile.ReconcileLoop;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.internal.net.TunnelPath;
import io.wgfabric.api.internal.net.TunnelStatus;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeResult;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Pings a peer on a manager's instruction, and reports the result and the path. Thread-safe. */
final class ProbeRunner {
    private static final Logger LOGGER = System.getLogger(ProbeRunner.class.getName());
    private static final int MAX_CONCURRENT = 8;

    /** How often the path is read while waiting for it to become direct. The first packet often takes a relay. */
    private static final int PATH_READS = 8;

    private static final long PATH_READ_INTERVAL_MILLIS = 250;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(2);

    private final ControlPlaneClient client;
    private final NetmapReceiver receiver;
    private final StatusReporter reporter;
    private final ReconcileLoop loop;
    private final HostNetwork host;
    private final Set<Long> running = ConcurrentHashMap.newKeySet();

    ProbeRunner(
            ControlPlaneClient client,
            NetmapReceiver receiver,
            StatusReporter reporter,
            ReconcileLoop loop,
            HostNetwork host) {
        this.client = client;
        this.receiver = receiver;
        this.reporter = reporter;
        this.loop = loop;
        this.host = host;
    }

    /** Starts a probe unless it is running. Instructions are not signed, so only overlay addresses are pinged. */
    synchronized void start(ProbeInstruction probe) {
        Netmap netmap = receiver.netmap();
        boolean inOverlay = netmap != null && netmap.pools().stream().anyMatch(pool -> pool.contains(probe.address()));
        if (inOverlay && running.size() < MAX_CONCURRENT && running.add(probe.id())) {
            Thread.ofPlatform().daemon().name("fabric-probe").start(() -> run(probe));
        }
    }

    private void run(ProbeInstruction probe) {
        try {
            boolean answered = IntStream.range(0, PingProber.ATTEMPTS).anyMatch(attempt -> host.ping(probe.address()));
            var result = new ProbeResult(probe.id(), answered, readPath(probe.peer(), answered ? PATH_READS : 1));
            client.call("POST", "/v1/probe-results", result, String.class, RESPONSE_TIMEOUT);
        } catch (ControlPlaneException e) {
            LOGGER.log(Level.DEBUG, "Failed to report the result of a probe: {0}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            running.remove(probe.id());
        }
    }

    private @Nullable TunnelStatus readPath(NodeId peer, int maxReads) throws InterruptedException {
        TunnelStatus tunnel = null;
        for (int i = 0; i < maxReads && (tunnel == null || tunnel.path() != TunnelPath.DIRECT); i++) {
            loop.requestFullPass();
            Thread.sleep(PATH_READ_INTERVAL_MILLIS);
            tunnel = reporter.status().stats().reports().stream()
                    .filter(report -> report.peer().equals(peer))
                    .findFirst()
                    .orElse(null);
        }
        return tunnel;
    }
}
