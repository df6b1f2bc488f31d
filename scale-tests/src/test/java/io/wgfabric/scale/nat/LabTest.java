package io.wgfabric.scale.nat;

import io.wgfabric.api.Address;
import io.wgfabric.api.Prefix;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NamespaceNetwork;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/** Tells stories of one fabric in network namespaces, in their order, and prints a table. Needs root and nft. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class LabTest {
    static final Duration LIMIT = Duration.ofSeconds(60);

    /** The table of {@link #countInClear}. */
    static final String IN_CLEAR = "lab-clear";

    final FabricCluster fabric;
    final NamespaceNetwork network;
    final Table table;
    private int hosts;

    LabTest(int managers, String... headings) {
        this(FabricCluster.of(managers, 0).withRoutedNetwork().start(), headings);
    }

    LabTest(FabricCluster fabric, String... headings) {
        this.fabric = fabric;
        network = fabric.network();
        table = new Table(headings);
    }

    @AfterAll
    final void end() {
        System.out.println(table + "logs: " + fabric.logDirectory());
        fabric.close();
    }

    /** Adds a machine in 198.51.100.0/24, where no manager is. */
    final NamespaceHost host(String name) {
        return network.add(name, "198.51.100." + ++hosts);
    }

    final FabricNode peer(String name) {
        return fabric.addPeer(host(name));
    }

    /** Adds a machine without an agent behind a node; it answers that node alone. */
    final Address behind(FabricNode router, String address) {
        NamespaceHost host = network.addBehind(router.host(), "behind" + ++hosts, address);
        network.restrictToRouter(host);
        return host.address();
    }

    /** Lets a node offer networks, and an operator approve them. */
    final void route(FabricNode router, Object networks) {
        router.runCli("peer", "offer", networks);
        approve(router, networks);
    }

    final void approve(FabricNode router, Object networks) {
        fabric.runCliJson("node", "routes", router.name(), "--approve", networks.toString());
    }

    /** Changes the fabric by a new name, and returns whether the agents of these nodes hear of it. */
    final boolean hearManagers(List<FabricNode> nodes) {
        String name = "news" + System.nanoTime();
        fabric.runCliJson("dns", "add", name, "CNAME", "m1");
        return Await.poll(
                LIMIT,
                () -> nodes.stream()
                        .allMatch(node ->
                                TestFiles.read(node.host().dataDirectory().resolve("netmap.jws"), 0)
                                                .contains(name)
                                        || node.host().readFile("/etc/hosts").contains(name)));
    }

    /** Counts the packets of a node's pools that arrive at the wire, or leave a host, outside the fabric's tunnels. */
    final void countInClear(NamespaceHost host, FabricNode node) {
        String hook = host == network.backbone() ? "prerouting priority -400" : "postrouting priority 400";
        host.nft("""
        table inet lab-clear {
          chain seen {
            type filter hook %3$s; oifname { "lo", "wgf0", "wgf1" } accept
            ip saddr %1$s counter; ip daddr %1$s counter; ip6 saddr %2$s counter; ip6 daddr %2$s counter
          }
        }
        """.formatted(Prefix.of(node.v4(), 16), Prefix.of(node.v6(), 48), hook));
    }

    static Duration await(String what, BooleanSupplier condition) {
        return Await.until(what, LIMIT, condition);
    }

    /** Adds a device named like a host, and returns its file there. */
    final Path deviceFile(NamespaceHost host, String file, String... options) {
        Path path = host.disk().resolve(file);
        fabric.manager().runCli("device", "add", host.name(), "--out", path, List.of(options));
        return path;
    }

    /**
     * Brings a file up with wg-quick. Where the host has no resolvconf, a script takes the name server. The older
     * wireguard-go is taken if it is there, since it answers from the address that was asked, as the kernel does.
     */
    static void wgQuick(NamespaceHost host, Path file) {
        host.sh("""
                mkdir -p /run/bin; echo '#!/bin/sh
                [ $1 != -a ] || cat >/run/resolv.conf' >/run/bin/resolvconf; chmod +x /run/bin/resolvconf
                ! command -v wireguard-go-2022 >/dev/null || export WG_QUICK_USERSPACE_IMPLEMENTATION=wireguard-go-2022
                PATH=$PATH:/run/bin wg-quick up $1 >/run/up.log 2>&1 || { cat /run/up.log >&2; exit 1; }
                """, file);
    }

    final Address addressOf(NamespaceHost device) {
        return Address.parse(fabric.runCliJson("node", "show", device.name())
                .at("/addresses/0")
                .asString());
    }

    static void latencyTarget(String name, int seconds, Duration measured) {
        LatencyTarget.check(name, Duration.ofSeconds(seconds), measured);
    }
}
