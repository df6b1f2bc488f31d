package io.wgfabric.spring;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.peer.FabricPeer;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Announces the services while the application is ready. It is in the last lifecycle phase, so it withdraws them before
 * the web server begins its graceful shutdown. Thread-safe.
 */
final class ServiceAnnouncer implements SmartLifecycle, ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {
    private static final System.Logger LOGGER = System.getLogger(ServiceAnnouncer.class.getName());

    private final FabricPeer peer;
    private final List<NodeName> services;
    private boolean running;
    private boolean ready;
    private volatile boolean announcing;

    ServiceAnnouncer(FabricPeer peer, FabricPeerProperties properties) {
        this.peer = peer;
        services = properties.services().stream().map(NodeName::new).toList();
    }

    @Override
    public synchronized void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> event) {
        ready = event.getState() == ReadinessState.ACCEPTING_TRAFFIC;
        reconcile();
    }

    @Override
    public synchronized void start() {
        running = true;
        reconcile();
    }

    @Override
    public synchronized void stop() {
        running = false;
        reconcile();
    }

    @Override
    public synchronized boolean isRunning() {
        return running;
    }

    int announcedServices() {
        return announcing ? services.size() : 0;
    }

    /** Returns a problem while the application is ready, but clients cannot find it under one of its services. */
    Optional<String> problem() {
        return services.stream()
                .filter(service -> announcing && !peer.services().contains(service))
                .findFirst()
                .map(service -> "not a replica of service " + service
                        + "; check with 'fabric service list' that it exists and that this node has its tag,"
                        + " and that a manager is reachable");
    }

    private void reconcile() {
        if (services.isEmpty() || announcing == (running && ready)) {
            return;
        }
        announcing = running && ready;
        String[] names = services.stream().map(NodeName::text).toArray(String[]::new);
        try {
            if (announcing) {
                peer.announce(names);
                LOGGER.log(System.Logger.Level.INFO, "Node {0} is a replica of {1}", peer.name(), services);
            } else {
                peer.withdraw(names);
                LOGGER.log(System.Logger.Level.INFO, "Withdrew from {0}", services);
            }
        } catch (IOException e) {
            LOGGER.log(System.Logger.Level.WARNING, "Continuing although {0}", e.getMessage());
        }
    }
}
