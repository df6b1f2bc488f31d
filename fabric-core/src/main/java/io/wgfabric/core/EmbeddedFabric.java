package io.wgfabric.core;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.security.Authorizer;
import io.wgfabric.core.internal.service.DefaultEmbeddedFabric;
import java.time.InstantSource;
import java.util.List;

/**
 * The entry point for managing a cluster from within an application, without HTTP or root privileges. It provides join
 * tokens, addresses, node configurations, membership and the audit log. Thread-safe.
 *
 * <p>Get an instance from an {@code EmbeddedManager}, or from {@link #inMemory}. Its APIs follow the same conventions:
 *
 * <ul>
 *   <li>A change takes an actor and a request ID, and must pass the {@linkplain #setAuthorizer authorizer}. A retry
 *       with the same actor and request ID takes effect at most once.
 *   <li>A read that returns a stage is linearizable: it needs a quorum and reflects every change acknowledged before
 *       the call. Reads are not passed to the authorizer.
 *   <li>A stage fails with {@link io.wgfabric.api.CommandRejectedException} if the request is rejected, and with {@link
 *       io.wgfabric.api.UnavailableException} if there is no quorum, the fabric is closed or its replica has halted.
 *       Handlers attached directly to the stage receive that exception unwrapped.
 *   <li>A null argument throws {@link NullPointerException} immediately.
 *   <li>Actions chained to a stage may run on a thread of the fabric and must not block.
 * </ul>
 */
public interface EmbeddedFabric extends AutoCloseable {
    /** Creates an in-memory cluster whose state is lost when the process exits. */
    static EmbeddedFabric inMemory(List<Prefix> pools) {
        return inMemory(pools, InstantSource.system());
    }

    /** Creates an in-memory cluster that uses the given clock, such as a fake clock in a test. */
    static EmbeddedFabric inMemory(List<Prefix> pools, InstantSource clock) {
        return DefaultEmbeddedFabric.inMemory(pools, clock);
    }

    /**
     * Returns the named tenant, an isolated group of peers. The tenant is created when its first token is issued.
     *
     * @throws IllegalArgumentException unless the name is 1 to 56 characters of {@code A-Z a-z 0-9 . _ -}
     */
    Tenant tenant(String name);

    /** Sets a callback that can veto subsequent changes to the cluster. A manager audits the denials. */
    void setAuthorizer(Authorizer authorizer);

    /** Returns the API for join tokens. */
    TokenIssuer tokens();

    /** Returns the API for IP address management: pools, leases and reservations. */
    Ipam ipam();

    /** Returns the API for the signed configurations of nodes. */
    ConfigProvider configs();

    /** Returns the API for nodes: approval, quarantine, tags and removal. */
    Membership nodes();

    /** Returns the API for the users who own nodes. */
    UserDirectory users();

    /** Returns the API for the access policy. */
    PolicyStore policy();

    /** Returns the API for services, which give the replicas of an application one name. */
    ServiceRegistry services();

    /** Returns the audit log and its feed of changes. */
    AuditLog audit();

    /** Returns the ID of the cluster, which never changes. */
    ClusterId clusterId();

    /** Stops the replica. Close only an in-memory instance; a manager closes its own. */
    @Override
    void close();
}
