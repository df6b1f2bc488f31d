package io.wgfabric.spring;

import io.wgfabric.spring.FabricPeerProperties.Listen;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.util.PatternMatchUtils;

/**
 * Stops the start if it has opened a TCP port on the host's network that the configuration does not allow. It asks the
 * operating system, so it needs no knowledge of the library that has opened the port.
 */
final class HostPortGuard implements BeanFactoryPostProcessor, ApplicationListener<ApplicationEvent>, Ordered {
    private static final System.Logger LOGGER = System.getLogger(HostPortGuard.class.getName());
    private static final Set<AvailabilityState> AVAILABLE =
            Set.of(LivenessState.CORRECT, ReadinessState.ACCEPTING_TRAFFIC);

    /** A bean with ports that the starter itself opens on the host. */
    record IntendedPorts(List<Integer> ports) {}

    /** The sockets that are older than the application's beans, such as those of a debugger or a Java agent. */
    private volatile Set<InetSocketAddress> inherited = Set.of();

    private final AtomicReference<@Nullable ApplicationContext> unchecked = new AtomicReference<>();

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        if (!ListeningSockets.isSupported()) {
            LOGGER.log(System.Logger.Level.WARNING, "Not checking for open host ports: this needs Linux and /proc");
        }
        inherited = listeningSockets();
    }

    /**
     * Checks both before the application's runners, which may never return, and after them. The listeners of either event
     * can open a port too, so the check waits for the change of availability that Spring Boot publishes next.
     */
    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        switch (event) {
            case ApplicationStartedEvent started -> unchecked.set(started.getApplicationContext());
            case ApplicationReadyEvent ready -> unchecked.set(ready.getApplicationContext());
            case AvailabilityChangeEvent<?> change
            when AVAILABLE.contains(change.getState()) ->
                Optional.ofNullable(unchecked.getAndSet(null)).ifPresent(this::check);
            default -> {}
        }
    }

    /** Precedes the announcement of the application's services. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    private void check(ApplicationContext context) {
        // A test's own servers are indistinguishable from the application's.
        if (RunMode.isTest(context.getEnvironment())) {
            return;
        }
        String[] allowed = allowedPorts(context).toArray(String[]::new);
        String ports = listeningSockets().stream()
                .filter(socket ->
                        !inherited.contains(socket) && !socket.getAddress().isLoopbackAddress())
                .map(socket -> Integer.toString(socket.getPort()))
                .filter(port -> !PatternMatchUtils.simpleMatch(allowed, port))
                .distinct()
                .sorted()
                .collect(Collectors.joining(","));
        if (!ports.isEmpty()) {
            throw new FabricStartupException(
                    "The application listens on TCP port " + ports
                            + " of the host's network, where the access policy does not apply",
                    "Disable that server, bind it to 127.0.0.1, or move it to the overlay with FabricPeer.expose."
                            + " To keep it on the host, add " + ports + " to fabric.peer.server.host-ports.");
        }
    }

    private static List<String> allowedPorts(ApplicationContext context) {
        FabricPeerProperties.Server server =
                context.getBean(FabricPeerProperties.class).server();
        List<String> allowed = new ArrayList<>(server.hostPorts());
        if (server.listen() != Listen.OVERLAY) {
            allowed.add(context.getEnvironment().getProperty("local.server.port", ""));
        }
        for (IntendedPorts intended : context.getBeanProvider(IntendedPorts.class)) {
            intended.ports().forEach(port -> allowed.add(port.toString()));
        }
        return allowed;
    }

    private static Set<InetSocketAddress> listeningSockets() {
        try {
            return ListeningSockets.list();
        } catch (IOException e) {
            throw new FabricStartupException(
                    "Cannot check for open host ports: " + e, "Allow the application to read /proc/self.", e);
        }
    }
}
