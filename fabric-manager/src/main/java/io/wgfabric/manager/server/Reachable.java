package io.wgfabric.manager.server;

import io.wgfabric.agent.LogBackoff;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.NodeEndpoints;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** The places where others reach a manager, by its settings. */
record Reachable(NodeEndpoints endpoints, ManagerServices services) {
    private static final long LOOK_UP_MILLIS = 1_000;

    /** Returns these places with the key that encrypts for this manager alone. */
    Reachable withKey(Bytes key) {
        return new Reachable(
                endpoints, new ManagerServices(services.api(), services.replication(), services.level(), key));
    }

    /**
     * Returns where others reach a manager that starts again. It waits until the host has an address, since name
     * servers may start later than this machine.
     *
     * @param progress is told that it waits
     */
    static Reachable await(Settings settings, int level, Consumer<String> progress) {
        LogBackoff reminder = null;
        while (true) {
            try {
                return of(settings, level);
            } catch (IOException e) {
                if (reminder == null || reminder.isDue(System.nanoTime())) {
                    progress.accept("waiting for an address of " + settings.advertise()
                            + ", where others reach this manager; to give it another host: fabric server run"
                            + " --advertise HOST");
                }
                reminder = reminder == null ? new LogBackoff(System.nanoTime()) : reminder;
                Pause.millis(LOOK_UP_MILLIS);
            }
        }
    }

    /**
     * Returns these places with the host's addresses of now. If only their order has changed, the object stays the
     * same.
     */
    Reachable lookedUpAgain(String host) throws IOException {
        List<Address> now = HostPort.addresses(host);
        return Set.copyOf(now).equals(Set.copyOf(endpoints.addresses()))
                ? this
                : new Reachable(new NodeEndpoints(now, endpoints.mainPort(), endpoints.sparePort()), services);
    }

    /** @throws IOException if the advertised host has no address */
    static Reachable of(Settings settings, int level) throws IOException {
        return new Reachable(
                new NodeEndpoints(
                        HostPort.addresses(settings.advertise()), settings.wireguardPort(), settings.sparePort()),
                new ManagerServices(
                        settings.api().toString(),
                        new HostPort(settings.advertise(), settings.replicationPort()).toString(),
                        level,
                        null));
    }
}
