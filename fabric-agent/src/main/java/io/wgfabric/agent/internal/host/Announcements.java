package io.wgfabric.agent.internal.host;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.ClusterLimits;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** The services that the applications on a network stack are ready to serve. Thread-safe. */
public final class Announcements {
    /** Keeps the announcements for the next agent. */
    public interface Store {
        void save(List<NodeName> services) throws IOException;
    }

    private final Store store;
    private volatile List<NodeName> services;

    public Announcements(List<NodeName> services, Store store) {
        this.services = List.copyOf(services);
        this.store = store;
    }

    public List<NodeName> services() {
        return services;
    }

    /** Adds all of the services, or none. Idempotent. */
    public synchronized void addAll(List<NodeName> added) throws IOException {
        List<NodeName> updated =
                Stream.concat(services.stream(), added.stream()).distinct().toList();
        if (updated.size() > ClusterLimits.MAX_SERVICES_PER_NODE) {
            throw new IOException("a node can announce at most " + ClusterLimits.MAX_SERVICES_PER_NODE
                    + " services; withdraw one of " + services);
        }
        store.save(updated);
        services = updated;
    }

    /** Removes services, even if that cannot be saved. Idempotent. */
    public synchronized void removeAll(List<NodeName> withdrawn) throws IOException {
        services = services.stream()
                .filter(service -> !withdrawn.contains(service))
                .toList();
        store.save(services);
    }
}
