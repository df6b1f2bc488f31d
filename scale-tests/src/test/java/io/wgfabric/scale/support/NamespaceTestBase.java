package io.wgfabric.scale.support;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.scale.report.MarkdownTable;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import io.wgfabric.simulation.internal.netns.NatRouter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * Base class for end-to-end tests in network namespaces. The tests run in order on one cluster and print a results
 * table. Requires root and nft.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
public abstract class NamespaceTestBase {
    protected static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The name of the nftables table that {@link #installCleartextCounter} creates. */
    protected static final String CLEARTEXT_TABLE = "lab-clear";

    /** The nftables ruleset that drops UDP packets between peers, but not those to or from managers. */
    protected static final String BLOCK_DIRECT_PATHS = """
            table inet lab-apart {
              chain between {
                type filter hook forward priority 0;
                ip saddr 198.51.100.0/24 ip daddr 198.51.100.0/24 meta l4proto udp drop
              }
            }
            """;

    private static final String BLOCK_UDP = """
            table inet lab-no-udp {
                chain out { type filter hook postrouting priority filter; oifname "eth0" meta l4proto udp drop; }
                chain in { type filter hook prerouting priority filter; iifname "eth0" meta l4proto udp drop; }
            }
            """;

    protected final ClusterDriver cluster;
    protected final NamespaceNetwork network;
    protected final MarkdownTable table;
    private final boolean hasTable;
    private final List<NatRouter> nats = new ArrayList<>();
    private int hostCount;

    protected NamespaceTestBase(int managers, String... headings) {
        this(ClusterDriver.of(managers, 0).withRoutedNetwork().start(), headings);
    }

    protected NamespaceTestBase(ClusterDriver cluster, String... headings) {
        this.cluster = cluster;
        network = cluster.network();
        table = new MarkdownTable(headings);
        hasTable = headings.length > 0;
    }

    @AfterAll
    final void tearDown() {
        System.out.println((hasTable ? table : "") + "Logs: " + cluster.logDirectory());
        cluster.close();
    }

    /** Adds a host in 198.51.100.0/24, a subnet without managers. */
    protected final NamespaceTestHost addHost(String name) {
        return network.add(name, "198.51.100." + ++hostCount);
    }

    /** Adds a host behind a NAT router of its own. */
    protected final NamespaceTestHost addHostBehindNat(String name, NatRouter.Mapping mapping) {
        NamespaceTestHost router = addHost("r" + name);
        nats.add(NatRouter.enable(router, mapping, 51_820));
        return network.addBehind(router, name, "10.1." + hostCount + ".2");
    }

    protected static NamespaceTestHost withoutUdp(NamespaceTestHost host) {
        host.nft(BLOCK_UDP);
        return host;
    }

    /** Hides the nft program from the host's agent. */
    protected static NamespaceTestHost withoutNft(NamespaceTestHost host) {
        host.setWrapper(List.of("sh", "-c", "mount --bind /dev/null $(command -v nft) && exec \"$@\"", "-"));
        return host;
    }

    /** Restarts an agent so that its packet filter accepts whatever the access policy says, as on a compromised node. */
    protected static void ignorePolicy(NodeDriver node) {
        Path directory = node.host().disk().resolve("compromised");
        node.host().sh("""
    mkdir $1
    echo "#!/bin/bash
    exec $(command -v nft) \\"\\$@\\" < <(perl -pe 'BEGIN { \\$| = 1 } s/jump policy_[a-z]+/accept/g')" >$1/nft
    chmod +x $1/nft
    """, directory);
        node.kill();
        node.host().setWrapper(List.of("sh", "-c", "PATH=$0:$PATH exec \"$@\"", directory.toString()));
        node.restart();
        await(
                node + " to ignore the policy",
                () -> !node.host().sh("nft list ruleset").contains("jump policy_"));
    }

    /** Allows TCP only to an HTTP proxy of the host's own. Requires tinyproxy. */
    protected final NamespaceTestHost behindProxy(NamespaceTestHost host) {
        NamespaceTestHost proxy = addHost("proxy-" + host);
        proxy.sh(
                "printf 'Port 3128\\nConnectPort 7443\\n' >/run/proxy.conf; tinyproxy -c /run/proxy.conf >/dev/null 2>&1");
        host.nft("""
                table inet lab-proxy-only {
                    chain out { type filter hook postrouting priority filter; oifname "eth0" meta l4proto tcp ip daddr != %s drop; }
                }
                """.formatted(proxy.address()));
        host.setWrapper(List.of("env", "HTTPS_PROXY=" + proxy.address() + ":3128"));
        return host;
    }

    /** Returns the routers that {@link #addHostBehindNat} has added. */
    protected final List<NatRouter> nats() {
        return nats;
    }

    protected final void awaitNatDetected(NodeDriver node) {
        await(
                node + " to publish its public endpoint",
                () -> cluster.runCliJson("node", "show", node.name()).toString().contains("198.51.100."));
    }

    protected final NodeDriver addPeer(String name) {
        return cluster.addPeer(addHost(name));
    }

    /**
     * Adds an agentless host to the subnet behind a router node. The host has no default route, so it can reply only to
     * that node.
     */
    protected final Address addHostBehind(NodeDriver router, String address) {
        NamespaceTestHost host = network.addBehind(router.host(), "behind" + ++hostCount, address);
        network.restrictToRouter(host);
        return host.address();
    }

    protected final void advertiseAndApprove(NodeDriver router, Object subnets) {
        router.runCli("peer", "advertise-routes", subnets);
        approveRoutes(router, subnets);
    }

    protected final void approveRoutes(NodeDriver router, Object subnets) {
        cluster.runCliJson("node", "routes", router.name(), "--approve", subnets.toString());
    }

    /** Returns whether a netmap update reaches all the given nodes in time. Adds a DNS record to cause the update. */
    protected final boolean receivesNetmapUpdate(List<NodeDriver> nodes) {
        String name = "news" + System.nanoTime();
        cluster.runCliJson("dns", "add", name, "CNAME", "m1");
        return Await.poll(TIMEOUT, () -> nodes.stream().allMatch(node -> knowsName(node, name)));
    }

    private static boolean knowsName(NodeDriver node, String name) {
        String netmap = TestFileUtils.read(node.host().dataDirectory().resolve("netmap.jws"), 0);
        return netmap.contains(name) || node.host().readFile("/etc/hosts").contains(name);
    }

    /** Applies a policy with these YAML rules and waits until all agents enforce it. */
    protected final void setPolicy(String... rules) {
        Path file = TestFileUtils.write(network.directory().resolve("policy.yaml"), "rules: " + List.of(rules));
        change("policy", "set", "--no-wait", file.toString());
    }

    protected final void removePolicy() {
        if (cluster.restClient().get("/v1/policy").hasNonNull("policy")) {
            change("policy", "revert", "--no-wait", "0");
        }
    }

    /** Runs a CLI command, and waits until all running agents whose netmap it changes have applied it. */
    protected final void change(String... command) {
        long before = cluster.restClient().get("/v1/status").path("revision").asLong();
        cluster.runCliJson(command);
        for (NodeDriver node : cluster.runningNodes()) {
            await(node + " to apply the change", () -> {
                long applied = cluster.restClient()
                        .get("/v1/nodes/" + node)
                        .path("applied")
                        .asLong();
                return applied > before || (applied > 0 && isRolloutComplete());
            });
        }
    }

    protected final boolean isRolloutComplete() {
        return cluster.restClient().get("/v1/rollout").path("pendingCount").asInt(-1) == 0;
    }

    /** Returns whether a request to the policy explain API says that the connection is allowed. */
    protected final boolean policyAllows(String explainPath) {
        var explanation = cluster.restClient().sendWithRetry("GET", explainPath, null);
        return explanation.path("allowed").asBoolean();
    }

    /** Starts counting packets with overlay addresses that travel outside the WireGuard tunnels. */
    protected final void installCleartextCounter(NamespaceTestHost host, NodeDriver node) {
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

    protected static Duration await(String description, BooleanSupplier condition) {
        return Await.until(description, TIMEOUT, condition);
    }

    /** Registers the host as an agentless WireGuard client and returns the path of its configuration file. */
    protected final Path addDevice(NamespaceTestHost host, String file, String... options) {
        Path path = host.disk().resolve(file);
        cluster.manager().runCli("device", "add", host.name(), "--out", path, List.of(options));
        return path;
    }

    /**
     * Runs {@code wg-quick up} with a configuration file. If the host has no resolvconf, a stub script records the name
     * server. The older wireguard-go is preferred if installed because, like the kernel, it replies from the address
     * that a packet was sent to.
     */
    protected static void wgQuickUp(NamespaceTestHost host, Path file) {
        host.sh("""
                mkdir -p /run/bin; echo '#!/bin/sh
                [ $1 != -a ] || cat >/run/resolv.conf' >/run/bin/resolvconf; chmod +x /run/bin/resolvconf
                ! command -v wireguard-go-2022 >/dev/null || export WG_QUICK_USERSPACE_IMPLEMENTATION=wireguard-go-2022
                PATH=$PATH:/run/bin wg-quick up $1 >/run/up.log 2>&1 || { cat /run/up.log >&2; exit 1; }
                """, file);
    }

    protected final Address addressOf(NamespaceTestHost device) {
        return Address.parse(cluster.runCliJson("node", "show", device.name())
                .at("/addresses/0")
                .asString());
    }

    protected static void checkLatency(String name, int targetSeconds, Duration measured) {
        LatencyTarget.check(name, Duration.ofSeconds(targetSeconds), measured);
    }
}
