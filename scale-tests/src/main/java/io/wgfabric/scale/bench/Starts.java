package io.wgfabric.scale.bench;

import io.wgfabric.api.Address;
import io.wgfabric.api.Role;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JoinToken;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.Durations;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NamespaceNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * Measures the time from the start of a program until another node answers through the tunnel: a peer that joins with a
 * token, the same peer's agent when it is started again, and nebula with a certificate that was signed beforehand. They
 * start in turn, each on a machine (a network namespace) of its own. Needs root, wireguard-tools and nebula. If there
 * is Docker, it also measures how long a running engine takes to join a swarm, without a network between containers.
 */
public final class Starts {
    private static final Address LIGHTHOUSE = Address.parse("192.168.88.1");
    private static final int NEBULA_PORT = 4242;

    private final NamespaceNetwork network;
    private final FabricCluster fabric;
    private final List<Double> joins = new ArrayList<>();
    private final List<Double> restarts = new ArrayList<>();
    private final List<Double> nebulas = new ArrayList<>();
    private final List<Double> swarms = new ArrayList<>();

    /** Milliseconds, a figure a round. */
    record Result(String machine, List<Double> joins, List<Double> restarts, List<Double> nebula, List<Double> swarm) {}

    private Starts(FabricCluster fabric) {
        this.fabric = fabric;
        network = fabric.network();
    }

    /** {@code -Dbench.rounds=} changes the length. */
    public static void main(String[] arguments) throws Exception {
        DebianPackages.ensureInstalled(Map.of("nebula", "nebula"), line -> Run.say("%s", line));
        System.setProperty(JvmCommands.LAUNCHER_PROPERTY, Following.launcher());
        // The lab takes the launcher's last build, so there has to be one.
        if (new ProcessBuilder(Following.launcher(), "--version")
                        .inheritIO()
                        .start()
                        .waitFor()
                != 0) {
            throw new LabException("'fabric' cannot be started");
        }
        int rounds = Run.number("rounds", 10);
        try (Run run = Run.begin("starts");
                FabricCluster fabric = FabricCluster.of(1, 0)
                        .withRoutedNetwork()
                        .withJvmOptions(List.of())
                        .start()) {
            new Starts(fabric).measure(run, rounds);
        }
    }

    private void measure(Run run, int rounds) throws IOException {
        Address target = fabric.manager().v4();
        JoinToken token = fabric.peerToken();
        NamespaceHost lighthouse = network.add("l", "10.77.8.1");
        nebulaCert(lighthouse, folder(), "ca", "-name", "bench");
        startNebula(lighthouse, LIGHTHOUSE, lighthouse);
        for (int round = 0; round < rounds; round++) {
            run.load();
            FabricNode peer = fabric.createNode(Role.PEER);
            joins.add(millis(Durations.measure(() -> peer.launch(token))
                    .plus(peer.machine().awaitPing(target))));
            peer.host().powerOff();
            restarts.add(
                    millis(Durations.measure(peer::relaunch).plus(peer.machine().awaitPing(target))));
            NamespaceHost other = network.add("n" + round, "10.77.8." + (10 + round));
            Address address = Address.parse("192.168.88." + (10 + round));
            certify(other, address);
            long began = System.nanoTime();
            Process nebula = startNebula(other, address, lighthouse);
            other.awaitPing(LIGHTHOUSE);
            nebulas.add((System.nanoTime() - began) / 1e6);
            nebula.destroy();
        }
        if (SwarmEngine.isPossible()) {
            measureSwarm(rounds);
        }
        Table table = new Table("from process start to the first answer, ms", "median", "least", "worst");
        row(table, "fabric peer join: token, addresses, certificate, tunnel", joins);
        row(table, "fabric peer run: the same peer, interface gone", restarts);
        row(table, "nebula: certificate signed beforehand", nebulas);
        if (!swarms.isEmpty()) {
            row(table, "docker swarm join: a running engine, until its manager calls it ready", swarms);
        }
        run.show(table);
        Run.say("%s", run.machine());
        run.write(new Result(run.machine(), joins, restarts, nebulas, swarms));
    }

    /** Measures a swarm: one engine founds it, another one joins and leaves again. */
    private void measureSwarm(int rounds) throws IOException {
        try (SwarmEngine manager = engine("s", "10.77.8.2");
                SwarmEngine worker = engine("w", "10.77.8.3")) {
            String token = manager.found();
            for (int round = 0; round < rounds; round++) {
                long began = System.nanoTime();
                worker.join(manager, token);
                swarms.add((System.nanoTime() - began) / 1e6);
                worker.leave();
            }
        }
    }

    private SwarmEngine engine(String name, String address) throws IOException {
        NamespaceHost host = network.add(name, address);
        Path log = network.logDirectory().resolve(name + "-docker.log");
        return SwarmEngine.start(host, Files.createDirectories(folder().resolve(name)), log);
    }

    private static void row(Table table, String name, List<Double> all) {
        table.row(
                name,
                text(Run.median(all)),
                text(all.stream().mapToDouble(each -> each).min().orElse(0)),
                text(Run.worst(all)));
    }

    private static String text(double millis) {
        return String.format(Locale.ROOT, "%,.0f", millis);
    }

    private static double millis(Duration time) {
        return time.toNanos() / 1e6;
    }

    private Path folder() {
        return network.directory();
    }

    private static void nebulaCert(NamespaceHost host, Path folder, Object... arguments) {
        host.sh("cd $1; shift; nebula-cert \"$@\"", folder, List.of(arguments));
    }

    private void certify(NamespaceHost host, Address address) {
        nebulaCert(host, folder(), "sign", "-name", host, "-ip", address + "/24");
    }

    private Process startNebula(NamespaceHost host, Address address, NamespaceHost lighthouse) throws IOException {
        boolean leads = host.name().equals(lighthouse.name());
        if (leads) {
            certify(host, address);
        }
        Path settings = folder().resolve(host.name() + ".yaml");
        Files.writeString(settings, """
                pki: {ca: %1$s/ca.crt, cert: %1$s/%2$s.crt, key: %1$s/%2$s.key}
                static_host_map: {"%3$s": ["%4$s:%5$d"]}
                lighthouse: {am_lighthouse: %6$s, interval: 60, hosts: [%7$s]}
                listen: {host: 0.0.0.0, port: %5$d}
                tun: {dev: nebula1, mtu: 1300}
                firewall:
                  outbound: [{port: any, proto: any, host: any}]
                  inbound: [{port: any, proto: any, host: any}]
                """.formatted(
                        folder(),
                        host.name(),
                        LIGHTHOUSE,
                        lighthouse.address(),
                        NEBULA_PORT,
                        leads,
                        leads ? "" : "\"" + LIGHTHOUSE + "\""));
        return host.spawn(
                Map.of(),
                network.logDirectory().resolve(host.name() + "-nebula.log"),
                List.of("nebula", "-config", settings.toString()));
    }
}
