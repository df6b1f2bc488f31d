package io.wgfabric.agent.internal.dns;

import io.wgfabric.api.net.Endpoint;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;

/** Runs a {@link DnsServer} on each of a set of endpoints. Level-triggered; not thread-safe. */
final class DnsListeners {
    private static final Logger LOGGER = System.getLogger(DnsListeners.class.getName());

    private final Supplier<DnsServer.DnsConfig> config;
    private final Map<Endpoint, DnsServer> servers = new HashMap<>();
    private final Set<Endpoint> failed = new HashSet<>();

    DnsListeners(Supplier<DnsServer.DnsConfig> config) {
        this.config = config;
    }

    /** Listens on exactly these endpoints. A failure is logged once, and the next call retries. */
    void listenOn(Set<Endpoint> endpoints) {
        failed.retainAll(endpoints);
        for (Endpoint endpoint : List.copyOf(servers.keySet())) {
            if (!endpoints.contains(endpoint)) {
                Objects.requireNonNull(servers.remove(endpoint)).close();
            }
        }
        for (Endpoint endpoint : endpoints) {
            try {
                if (!isListening(endpoint)) {
                    servers.put(endpoint, new DnsServer(endpoint, config));
                }
            } catch (IOException e) {
                Level level = failed.add(endpoint) ? Level.WARNING : Level.DEBUG;
                LOGGER.log(level, "Cannot serve DNS on {0}; retrying: {1}", endpoint, e.getMessage());
            }
        }
    }

    boolean isListening(Endpoint endpoint) {
        return servers.containsKey(endpoint);
    }
}
