package io.wgfabric.javalin.cli;

import io.wgfabric.api.NodeName;
import io.wgfabric.manager.server.HostPort;
import io.wgfabric.manager.server.ReplicatedLogFactory;
import io.wgfabric.manager.server.ServerSettings;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a manager. An option that is left out has its default, or on a restart the value of before. */
final class ServerOptions {
    /**
     * The range of election timeouts, in milliseconds. Below it a pause of Java's garbage collector causes an election;
     * above it nobody would wait for a leader.
     */
    private static final int MIN_ELECTION = 50;

    private static final int MAX_ELECTION = 60_000;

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
    private @Nullable Path data;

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

    /** Returns how this manager replicates. This is not a stored setting, so the next start may leave it out. */
    ReplicatedLogFactory replication() {
        if (electionTimeout == null) {
            return ReplicatedLogFactory::jgroups;
        }
        if (electionTimeout < MIN_ELECTION || electionTimeout > MAX_ELECTION) {
            throw new IllegalArgumentException("--election-timeout lies between " + MIN_ELECTION + " and "
                    + MAX_ELECTION + " ms, not " + electionTimeout);
        }
        return ReplicatedLogFactory.jgroups(Duration.ofMillis(electionTimeout));
    }

    Path data() {
        return ClientOptions.dataFolder(data);
    }

    /** Returns the settings of a new manager. */
    ServerSettings settings() {
        String address = advertise == null ? HostPort.detectLocalAddress() : advertise;
        int main = or(wireguardPort, ServerSettings.DEFAULT_WIREGUARD_PORT);
        return changed(new ServerSettings(
                HostName.asNodeName("manager"),
                HostPort.parse(address, ServerSettings.DEFAULT_PORT).host(),
                ServerSettings.DEFAULT_PORT,
                ServerSettings.DEFAULT_BIND,
                ServerSettings.DEFAULT_PORT,
                ServerSettings.DEFAULT_REPLICATION_PORT,
                main,
                main == 65_535 ? main - 1 : main + 1,
                0,
                ServerSettings.DEFAULT_INTERFACE,
                true));
    }

    /** Returns the settings of a manager that has run before, with the changes that the options ask for. */
    ServerSettings changed(ServerSettings before) {
        int newPort = or(port, before.port());
        // The two ports differ behind a forwarded port; otherwise the advertised one follows the other.
        int advertisedBefore = before.advertisedPort() == before.port() ? newPort : before.advertisedPort();
        HostPort advertised = advertise == null
                ? new HostPort(before.advertise(), advertisedBefore)
                : HostPort.parse(advertise, newPort);
        ServerSettings changed = new ServerSettings(
                name == null ? before.name() : new NodeName(name).text(),
                advertised.host(),
                advertised.port(),
                bind == null ? before.bind() : bind,
                newPort,
                or(replicationPort, before.replicationPort()),
                or(wireguardPort, before.wireguardPort()),
                or(sparePort, before.sparePort()),
                or(stunPort, before.stunPort()),
                interfaceName == null ? before.interfaceName() : interfaceName,
                before.tunnel() && !noTunnel,
                before.sealingKey());
        return sealingKey == null ? changed : changed.withSealingKey(sealingKey);
    }

    private static int or(@Nullable Integer given, int otherwise) {
        return given == null ? otherwise : given;
    }
}
