package io.wgfabric.agent.internal.heartbeat;

import io.wgfabric.agent.internal.host.Announcements;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.wire.Lease;
import io.wgfabric.protocol.internal.wire.ReplicaStatus;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Announces and withdraws this node's services, and waits until clients know of it. Every heartbeat carries the
 * announcements, so a change that is not confirmed still takes effect as soon as it can. Thread-safe.
 */
public final class ServiceAnnouncer {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** How long other nodes get to apply a committed change. One that has just failed must not delay a shutdown. */
    private static final Duration ROLLOUT_TIMEOUT = Duration.ofSeconds(3);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

    private final Announcements announcements;
    private final ControlPlaneClient client;
    private final StatusReporter reporter;

    public ServiceAnnouncer(Announcements announcements, ControlPlaneClient client, StatusReporter reporter) {
        this.announcements = announcements;
        this.client = client;
        this.reporter = reporter;
    }

    public void announce(List<NodeName> services) throws IOException {
        announcements.addAll(services);
        confirm(services, /* listed= */ true, /* mayBeListedSoon= */ false);
    }

    public void withdraw(List<NodeName> services) throws IOException {
        boolean mayBeListedSoon = announcements.services().stream()
                .anyMatch(service ->
                        services.contains(service) && !reporter.listedServices().contains(service));
        announcements.removeAll(services);
        confirm(services, /* listed= */ false, mayBeListedSoon);
    }

    /** Also waits for earlier withdrawals that are still pending. */
    public void withdrawAll() throws IOException {
        withdraw(Stream.concat(announcements.services().stream(), reporter.listedServices().stream())
                .distinct()
                .toList());
    }

    /** Waits on another thread, because one request can take longer than the timeout if no manager responds. */
    private void confirm(List<NodeName> services, boolean listed, boolean mayBeListedSoon) throws IOException {
        if (services.isEmpty()) {
            return;
        }
        String subject = describePending(services, listed);
        var confirmation = new FutureTask<>(() -> pollWithRetry(services, listed, mayBeListedSoon));
        try {
            Thread.ofPlatform().daemon().name("fabric-announce").start(confirmation);
            List<NodeName> ineligible = confirmation.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            if (!ineligible.isEmpty()) {
                throw new IOException(describePending(ineligible, listed)
                        + "the service does not exist, or this node lacks its tag or belongs to a tenant;"
                        + " see 'fabric service list'");
            }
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

    /** Returns the start of an error message. */
    private static String describePending(List<NodeName> services, boolean listed) {
        return (listed ? "the announcement" : "the withdrawal") + " of service "
                + services.stream().map(NodeName::text).collect(Collectors.joining(", ")) + " is pending: ";
    }

    private List<NodeName> pollWithRetry(List<NodeName> services, boolean listed, boolean mayBeListedSoon)
            throws IOException, InterruptedException, ExecutionException {
        while (true) {
            try {
                reporter.reportAndWait();
                return poll(services, listed, mayBeListedSoon);
            } catch (RejectedExecutionException e) {
                throw new IOException("the agent has stopped", e);
            } catch (ControlPlaneException e) {
                if (e.isRejection()) {
                    throw e;
                }
                Thread.sleep(Math.max(RETRY_DELAY.toMillis(), e.retryAfter().toMillis()));
            }
        }
    }

    /**
     * Returns the services for which this node is to be listed, but is not eligible.
     *
     * @param mayBeListedSoon whether the leader may still act on an earlier heartbeat. A withdrawal then has to hold
     *     for the whole {@link #ROLLOUT_TIMEOUT}, in which the leader learns of it
     */
    private List<NodeName> poll(List<NodeName> services, boolean listed, boolean mayBeListedSoon)
            throws InterruptedException {
        ControlPlaneClient managers = client.preferringStreamManager();
        List<NodeName> ineligible = new ArrayList<>();
        // One command changes all services, so they share the time for its rollout.
        long uncommittedAt = System.nanoTime();
        for (NodeName service : services) {
            String path = "/v1/services/" + service + "/replica";
            while (true) {
                ReplicaStatus status = managers.call("GET", path, null, ReplicaStatus.class, Lease.RESPONSE_TIMEOUT);
                if (listed && !status.eligible()) {
                    ineligible.add(service);
                    break;
                }
                boolean isFinal = status.applied() && !(mayBeListedSoon && status.eligible());
                if (status.listed() != listed) {
                    uncommittedAt = System.nanoTime();
                } else if (isFinal || System.nanoTime() - uncommittedAt >= ROLLOUT_TIMEOUT.toNanos()) {
                    break;
                }
                Thread.sleep(POLL_INTERVAL.toMillis());
            }
        }
        return ineligible;
    }
}
