package io.wgfabric.api.services;

import java.util.List;

/** Manages services. A service is one DNS name for the nodes of a tag that are online and have announced it. See {@code Fabric} for the conventions. Thread-safe. */
public interface ServiceApi {
    /** Lists the services with their current replicas, ordered by name. */
    List<ServiceInfo> list();

    /** Creates a service, or changes its tag. Fails with {@code NAME_TAKEN} if a node or a DNS record has the name. */
    ServiceInfo set(String name, String tag);

    /** Removes a service. Fails with {@code INVALID} if it does not exist. */
    void remove(String name);
}
