package io.wgfabric.scale.agents;

import io.wgfabric.agent.internal.heartbeat.HeartbeatSender;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.common.StateVersion;
import io.wgfabric.api.nodes.TrafficStats;
import io.wgfabric.protocol.internal.BuildVersion;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.NetmapStreamClient;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.netmap.MissedNetmapDeltaException;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.wire.Heartbeat;
import io.wgfabric.protocol.internal.wire.ProbeMessages.ProbeInstruction;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An idle agent without a data plane. Its connections, timeouts, backoff and heartbeat schedule are those of the real
 * agent, because it runs the same classes. It stores nothing, and does not register with the relays.
 */
final class SimulatedAgent implements NetmapStreamClient.Listener {
    /** What the agents count. A delta gap or an invalid netmap is noticed only by those that verify signatures. */
    enum Counter {
        STREAMS_OPENED,
        STREAMS_REJECTED,
        DELTAS,
        FULL_NETMAPS,
        DELTA_GAPS,
        INVALID_NETMAPS,
        HEARTBEATS,
        HEARTBEATS_LOST
    }

    private final SimulatedNodeCredentials node;
    private final Consumer<Counter> counter;
    private final NetmapStreamClient watch;
    private final HeartbeatSender sender;
    private final CompletableFuture<Long> firstStream = new CompletableFuture<>();
    private final Semaphore newStreams = new Semaphore(0);

    private volatile NetmapVersion netmap;
    private volatile @Nullable VerifiedNetmap verified;
    private volatile @Nullable Expectation expectation;

    private record Expectation(Revision revision, CompletableFuture<Long> arrival) {}

    SimulatedAgent(SimulatedNodeCredentials node, Consumer<Counter> counter) {
        this.node = node;
        this.counter = counter;
        netmap = node.netmapVersion();
        verified = node.verifiedNetmap();
        watch = new NetmapStreamClient(node.client(), this);
        sender = new HeartbeatSender(node.client(), watch);
    }

    /** Starts the agent. The result is the {@link System#nanoTime} at which its first watch stream opened. */
    CompletableFuture<Long> start() {
        watch.start();
        new Thread(this::runHeartbeats, "heartbeat").start();
        return firstStream;
    }

    /** Returns the {@link System#nanoTime} at which a netmap arrives whose content has changed since the given revision. */
    CompletableFuture<Long> expectChangeAfter(Revision revision) {
        var next = new Expectation(revision, new CompletableFuture<>());
        expectation = next;
        return next.arrival();
    }

    /**
     * Sends heartbeats until the process exits. Like a real agent, each simulated one has a thread for that. A shared timer
     * thread would get too little CPU time while thousands of agents reconnect, and would delay the heartbeats of all.
     */
    private void runHeartbeats() {
        try {
            while (true) {
                newStreams.drainPermits();
                long startNanos = System.nanoTime();
                sendHeartbeat();
                long dueNanos = startNanos + node.client().lease().renewEvery().toNanos();
                var unused = newStreams.tryAcquire(dueNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void sendHeartbeat() {
        try {
            var unused = sender.send(heartbeat());
            counter.accept(Counter.HEARTBEATS);
        } catch (ControlPlaneException e) {
            counter.accept(Counter.HEARTBEATS_LOST);
        }
    }

    private Heartbeat heartbeat() {
        NetmapVersion current = netmap;
        Revision revision = current.version().revision();
        return Heartbeat.builder(current.version().epoch(), revision, revision, BuildVersion.text(), "simulated")
                .digest(current.digest())
                .traffic(new TrafficStats(null, null, 0, 0))
                .tunnels(List.of())
                .build();
    }

    @Override
    public String query() {
        return netmap.toQueryString();
    }

    @Override
    public void onOpen() {
        counter.accept(Counter.STREAMS_OPENED);
        firstStream.complete(System.nanoTime());
        newStreams.release();
    }

    @Override
    public boolean onNetmap(SignedNetmap signed) {
        counter.accept(Counter.FULL_NETMAPS);
        return apply(
                NetmapVersion.of(signed, node.verifier()),
                current -> node.verifier().verify(signed, 1));
    }

    @Override
    public boolean onDelta(String line) {
        counter.accept(Counter.DELTAS);
        return apply(
                NetmapVersion.ofDelta(line, netmap.signer()),
                current -> node.verifier().applyDelta(current, line, 1));
    }

    private boolean apply(NetmapVersion received, UnaryOperator<VerifiedNetmap> verification) {
        try {
            verified = Optional.ofNullable(verified).map(verification).orElse(null);
        } catch (MissedNetmapDeltaException | CryptoException e) {
            counter.accept(e instanceof CryptoException ? Counter.INVALID_NETMAPS : Counter.DELTA_GAPS);
            netmap = netmap.withoutSigner();
            return false;
        }
        Expectation expected = expectation;
        if (expected != null
                && expected.revision().isBefore(received.version().revision())
                && !received.digest().equals(netmap.digest())) {
            expected.arrival().complete(System.nanoTime());
        }
        netmap = received;
        return true;
    }

    @Override
    public void onRejected(String slug, String message, StateVersion asOf) {
        counter.accept(Counter.STREAMS_REJECTED);
    }

    @Override
    public void onPending(String message) {
        counter.accept(Counter.STREAMS_REJECTED);
    }

    @Override
    public void onProbe(ProbeInstruction instruction) {}

    @Override
    public void onRelayRefresh() {}
}
