package io.wgfabric.core;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.common.Revision;
import io.wgfabric.api.net.ServiceInfo;
import io.wgfabric.api.security.Actor;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Manages services. A service is one DNS name for the nodes of a tag that are online and have announced it.
 * Thread-safe. See {@link EmbeddedFabric} for request IDs and errors.
 */
public interface ServiceRegistry {
    /** Returns all services with their current replicas, ordered by name. */
    CompletionStage<List<ServiceInfo>> list();

    /** Creates a service, or changes its tag. Rejected with {@code NAME_TAKEN} if a node or DNS record has the name. */
    CompletionStage<ServiceInfo> set(Actor actor, RequestId request, NodeName name, String tag);

    /** Removes a service, and returns a revision without it. Rejected with {@code INVALID} if it does not exist. */
    CompletionStage<Revision> remove(Actor actor, RequestId request, NodeName name);
}
