package io.wgfabric.agent.internal.routing;

import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.system.SystemEventMonitor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/** Watches interfaces, their sysctls, addresses, routes and routing rules with {@code ip monitor}. Not thread-safe. */
public final class LinkMonitor {
    /** Indicates that interface changes cannot be detected reliably right now. Returned by {@link #generation}. */
    public static final long UNAVAILABLE = -1;

    /** Matches {@code ip monitor} events for routing rules and unreachable routes. These name no interface. */
    private static final Pattern ROUTING_EVENT =
            Pattern.compile("^(?:Deleted )?(?:\\d+:\t(?:not )?from |unreachable ).*");

    /** Matches events for the routes in other programs' tables, which a rule may put before the agent's. */
    private static final Pattern FOREIGN_ROUTE_EVENT = Pattern.compile(".* table (?!(?:local|"
            + HostResources.OVERLAY_ROUTING_TABLE + '|' + HostResources.EXIT_ROUTING_TABLE + ")\\b).*");

    /** Matches events for a global-scope address on any interface. */
    private static final Pattern ADDRESS_EVENT = Pattern.compile("^(?:Deleted )?\\d+: .* inet6? .* scope global.*");

    /** Matches a change of this one setting. The event for a new interface lists all its settings. */
    private static final Pattern FORWARDING_DISABLED = Pattern.compile("inet6? \\S+ forwarding off *");

    private static final int NETLINK_PORT = 2;
    private static final int NETLINK_GROUPS = 3;

    private final SystemEventMonitor process;
    private final List<String> names;
    private final AtomicLong linkChanges = new AtomicLong();
    private final AtomicLong routingChanges = new AtomicLong();
    private volatile Runnable listener = () -> {};
    private boolean subscribed;

    public LinkMonitor(ProcessRunner runner, List<String> names) {
        process = new SystemEventMonitor(runner, "ip monitor link address route rule netconf", this::onEvent);
        this.names = List.copyOf(names);
    }

    /** Sets the listener to call on the monitor's thread after each change. */
    public void onChange(Runnable newListener) {
        listener = newListener;
    }

    /**
     * Returns the number of changes to the WireGuard interfaces so far. {@link #UNAVAILABLE} if the monitor is not
     * ready. Starts the monitor if necessary.
     */
    long generation() {
        Process current = process.running();
        if (current == null) {
            subscribed = false;
            process.start();
            return UNAVAILABLE;
        }
        subscribed = subscribed || isSubscribed(current);
        return subscribed ? linkChanges.get() : UNAVAILABLE;
    }

    /**
     * Returns a counter of routing changes. It covers policy rules, routes of type {@code unreachable}, and other
     * programs' tables. Does not start the monitor.
     */
    public long routingGeneration() {
        return process.running() != null && subscribed ? routingChanges.get() : UNAVAILABLE;
    }

    private void onEvent(String line) {
        if (ROUTING_EVENT.matcher(line).matches()) {
            routingChanges.incrementAndGet();
            listener.run();
        } else if (names.stream().anyMatch(line::contains)) {
            linkChanges.incrementAndGet();
            listener.run();
        } else if (ADDRESS_EVENT.matcher(line).matches()
                || FORWARDING_DISABLED.matcher(line).matches()) {
            listener.run();
        } else if (FOREIGN_ROUTE_EVENT.matcher(line).matches()) {
            // A routing daemon changes these constantly, so they wait for the next full pass.
            routingChanges.incrementAndGet();
        }
    }

    /** Returns whether {@code ip monitor} has joined a netlink multicast group, and so receives events. */
    private static boolean isSubscribed(Process shell) {
        return shell.children().anyMatch(child -> {
            Path sockets = Path.of("/proc", Long.toString(child.pid()), "net", "netlink");
            try {
                return Files.readAllLines(sockets).stream()
                        .map(line -> line.strip().split(" +", -1))
                        .anyMatch(socket -> socket.length > NETLINK_GROUPS
                                && socket[NETLINK_PORT].equals(Long.toString(child.pid()))
                                && !socket[NETLINK_GROUPS].chars().allMatch(digit -> digit == '0'));
            } catch (IOException e) {
                return false;
            }
        });
    }

    void stop() {
        process.stop();
    }
}
