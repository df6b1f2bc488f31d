package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.agent.internal.host.Announcements;
import io.wgfabric.agent.internal.system.DaemonThreads;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.protocol.internal.Timing;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.wire.ReplicaStatus;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Announces and withdraws this node's services, and waits until clients know of it. Every heartbeat carries the
 * announcements, so a change that is not confirmed still takes effect as soon as it can. Thread-safe.
 */
public final class ServiceAnnouncer {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How long other nodes get to apply a committed change. One that has just failed must not delay a shutdown. */
    private static final Duration ROLLOUT_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    private final Announcements announcements;
    private final ControlPlaneClient client;
    private final StatusReporter reporter;

    public ServiceAnnouncer(Announcements announcements, ControlPlaneClient client, StatusReporter reporter) {
        this.announcements = announcements;
        this.client = client;
        this.reporter = reporter;
    }

    public void announce(NodeName service) throws IOException {
        announcements.add(service);
        confirm(service, /* listed= */ true);
    }

    public void withdraw(NodeName service) throws IOException {
        announcements.removeAll(List.of(service));
        confirm(service, /* listed= */ false);
    }

    public void withdrawAll() throws IOException {
        List<NodeName> services = announcements.services();
        if (!services.isEmpty()) {
            announcements.removeAll(services);
            // One command removes them all, so it is enough to wait for one that is listed.
            confirm(reporter.listedServices().stream().findFirst().orElse(services.get(0)), /* listed= */ false);
        }
    }

    /** Waits on another thread, because one request can take longer than the timeout if no manager responds. */
    private void confirm(NodeName service, boolean listed) throws IOException {
        String subject = (listed ? "the announcement" : "the withdrawal") + " of service " + service + " is pending: ";
        var confirmation = new FutureTask<>(() -> poll(service, listed));
        try {
            reporter.reportNow();
            DaemonThreads.create(confirmation, "fabric-announce").start();
            if (!confirmation.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IOException(
                        subject + "the service does not exist, or this node lacks its tag; see 'fabric service list'");
            }
        } catch (RejectedExecutionException e) {
            throw new IOException(subject + "the agent has stopped", e);
        } catch (ExecutionException e) {
            throw new IOException(subject + Objects.requireNonNull(e.getCause()).getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException(
                    subject + "no manager has confirmed it within " + TIMEOUT.toSeconds() + " s; see 'fabric doctor'",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(subject + "interrupted");
        } finally {
            confirmation.cancel(true);
        }
    }

    /** Returns false if this node is to be listed, but is not eligible. */
    private boolean poll(NodeName service, boolean listed) throws InterruptedException {
        String path = "/v1/services/" + service + "/replica";
        ControlPlaneClient managers = client.preferringStreamManager();
        long uncommittedAt = System.nanoTime();
        while (true) {
            ReplicaStatus status = managers.call("GET", path, null, ReplicaStatus.class, Timing.RESPONSE_TIMEOUT);
            if (listed && !status.eligible()) {
                return false;
            }
            if (status.listed() != listed) {
                uncommittedAt = System.nanoTime();
            } else if (status.applied() || System.nanoTime() - uncommittedAt >= ROLLOUT_TIMEOUT.toNanos()) {
                return true;
            }
            Thread.sleep(POLL_INTERVAL.toMillis());
        }
    }
}
