package io.wgfabric.javalin.cli;

import io.wgfabric.api.NodeName;
import io.wgfabric.manager.server.HostPort;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.manager.server.ServerSettings;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Command-line options of a manager. An omitted option takes its default, or on a restart its previous value. */
final class ServerOptions {
    /**
     * Bounds of the election timeout. Below the minimum, a GC pause triggers an election; above the maximum, failover
     * takes too long.
     */
    private static final int MIN_ELECTION_TIMEOUT_MILLIS = 50;

    private static final int MAX_ELECTION_TIMEOUT_MILLIS = 60_000;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The node's name, of a new manager alone; the host's by default.")
    private @Nullable String name;

    @Option(
            names = "--advertise",
            paramLabel = "HOST[:PORT]",
            description = "Where others reach this manager; this machine's address by default.")
    private @Nullable String advertise;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Where all of it is kept (env FABRIC_DATA, else /var/lib/fabric).")
    private @Nullable Path dataDir;

    @Option(
            names = "--sealing-key",
            paramLabel = "FILE",
            description = "The file that opens the cluster's secrets; sealing.key in the data folder by default.")
    private @Nullable Path sealingKey;

    @Option(names = "--bind", paramLabel = "ADDRESS", description = "Where to listen; everywhere by default.")
    private @Nullable String bind;

    @Option(names = "--port", paramLabel = "PORT", description = "REST, TCP; 7443 by default.")
    private @Nullable Integer port;

    @Option(names = "--replication-port", paramLabel = "PORT", description = "Between managers, TCP; 7800 by default.")
    private @Nullable Integer replicationPort;

    @Option(names = "--wireguard-port", paramLabel = "PORT", description = "WireGuard, UDP; 51820 by default.")
    private @Nullable Integer wireguardPort;

    @Option(
            names = "--spare-port",
            paramLabel = "PORT",
            description = "WireGuard while keys rotate, UDP; the one after --wireguard-port by default.")
    private @Nullable Integer sparePort;

    @Option(
            names = "--stun-port",
            paramLabel = "PORT",
            description = "Answer STUN there, UDP, such as 3478; nowhere by default.")
    private @Nullable Integer stunPort;

    @Option(
            names = "--interface",
            paramLabel = "NAME",
            description = "The WireGuard interface, of a new manager alone; wgf0 by default.")
    private @Nullable String interfaceName;

    @Option(names = "--no-tunnel", description = "Take no part in the mesh; then no root is needed.")
    private boolean noTunnel;

    @Option(
            names = "--election-timeout",
            paramLabel = "MILLIS",
            defaultValue = "${env:FABRIC_ELECTION_TIMEOUT}",
            description =
                    "How long a manager goes without hearing the leader before it asks for votes, the same for all"
                            + " managers (env FABRIC_ELECTION_TIMEOUT). If left out it fits itself to the network.")
    private @Nullable Integer electionTimeout;

    /**
     * Returns the opener of the replicated log. The election timeout is not persisted, so it applies only to this run.
     */
    ReplicatedLogFactory replication() {
        if (electionTimeout == null) {
            return ReplicatedLogFactory::jgroups;
        }
        if (electionTimeout < MIN_ELECTION_TIMEOUT_MILLIS || electionTimeout > MAX_ELECTION_TIMEOUT_MILLIS) {
            throw new IllegalArgumentException("--election-timeout lies between " + MIN_ELECTION_TIMEOUT_MILLIS
                    + " and " + MAX_ELECTION_TIMEOUT_MILLIS + " ms, not " + electionTimeout);
        }
        return ReplicatedLogFactory.jgroups(Duration.ofMillis(electionTimeout));
    }

    Path dataDir() {
        return ClientOptions.resolveDataDir(dataDir);
    }

    /** Returns the settings of a new manager. */
    ServerSettings settings() {
        String address = advertise == null ? HostPort.detectLocalAddress() : advertise;
        int mainPort = orDefault(wireguardPort, ServerSettings.DEFAULT_WIREGUARD_PORT);
        return applyTo(new ServerSettings(
                HostName.toNodeName("manager"),
                HostPort.parse(address, ServerSettings.DEFAULT_PORT).host(),
                ServerSettings.DEFAULT_PORT,
                ServerSettings.DEFAULT_BIND,
                ServerSettings.DEFAULT_PORT,
                ServerSettings.DEFAULT_REPLICATION_PORT,
                mainPort,
                mainPort == 65_535 ? mainPort - 1 : mainPort + 1,
                0,
                ServerSettings.DEFAULT_INTERFACE,
                true));
    }

    /** Returns the given settings with the specified options applied. */
    ServerSettings applyTo(ServerSettings previous) {
        int newPort = orDefault(port, previous.port());
        // The advertised port follows the listen port, unless they already differ because of port forwarding.
        int advertisedPort = previous.advertisedPort() == previous.port() ? newPort : previous.advertisedPort();
        HostPort advertised = advertise == null
                ? new HostPort(previous.advertise(), advertisedPort)
                : HostPort.parse(advertise, newPort);
        ServerSettings updated = new ServerSettings(
                name == null ? previous.name() : new NodeName(name).text(),
                advertised.host(),
                advertised.port(),
                bind == null ? previous.bind() : bind,
                newPort,
                orDefault(replicationPort, previous.replicationPort()),
                orDefault(wireguardPort, previous.wireguardPort()),
                orDefault(sparePort, previous.sparePort()),
                orDefault(stunPort, previous.stunPort()),
                interfaceName == null ? previous.interfaceName() : interfaceName,
                previous.tunnel() && !noTunnel,
                previous.sealingKey());
        return sealingKey == null ? updated : updated.withSealingKey(sealingKey);
    }

    private static int orDefault(@Nullable Integer value, int fallback) {
        return value == null ? fallback : value;
    }
}
