package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.HostResources;
import io.wgfabric.agent.internal.system.HostResources.Table;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.system.SystemEventMonitor;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes the kernel hold the packets for which WireGuard has no peer yet, until the agent has added one. The agent never
 * sees a packet. Not thread-safe, except {@link #onQueued}.
 *
 * <p>The queue is the one in which packets wait for ARP. After all filters, a rule on the WireGuard interface diverts
 * such a packet to a veth pair, on which the kernel asks the agent to resolve its destination ({@code app_solicit} in
 * arp(7)). Adding a neighbor entry releases the packet, and the pair's other end returns it to the WireGuard interface.
 * This requires the egress hook of Linux 5.16.
 *
 * <p>A packet first crosses the pair in the opposite direction, which detaches it from its route. Linux 6.1 would
 * otherwise release it through that route's neighbor, without an Ethernet header, and the pair would drop it.
 */
public final class FirstPacketQueue {

    /** The mark of a packet that has left the queue. WireGuard clears it. */
    private static final String RELEASED = "0x77676671";

    /** The kernel asks once a second. After this many requests, it reports the destination as unreachable. */
    private static final int MAX_REQUESTS = 10;

    /** Each of the three diversions decrements the hop limit, and would drop a packet that arrives with less. */
    private static final int MIN_HOP_LIMIT = 4;

    private static final Pattern RESOLUTION_REQUEST = Pattern.compile("miss ([0-9a-f.:]+) .*");

    private final ProcessRunner runner = new ProcessRunner(List.of());
    private final NftablesFirewall firewall;
    private final SystemEventMonitor monitor;
    private final String table;
    private final String wireGuard;
    private final String entrance;
    private final String exit;
    private volatile Consumer<Address> listener = address -> {};

    /** The indexes of the three interfaces to which the rules are bound. Empty if the queue must be created. */
    private List<String> indexes = List.of();

    private Set<Address> resolved = Set.of();

    public FirstPacketQueue(NftablesFirewall firewall, String interfaceName) {
        this.firewall = firewall;
        var resources = new HostResources(interfaceName);
        table = resources.table(Table.FIRST_PACKET_QUEUE);
        wireGuard = interfaceName;
        entrance = resources.queueEntrance();
        exit = resources.queueExit();
        monitor = new SystemEventMonitor(runner, "ip monitor neigh dev " + entrance, this::onEvent);
    }

    /** Sets the listener that receives the destination of waiting packets once a second, on the monitor's thread. */
    public void onQueued(Consumer<Address> newListener) {
        listener = newListener;
    }

    private void onEvent(String line) {
        Matcher request = RESOLUTION_REQUEST.matcher(line);
        if (request.matches()) {
            listener.accept(Address.parse(request.group(1)));
        }
    }

    /** Makes the next {@link #apply} create the queue again if one of its interfaces has been deleted or replaced. */
    public void observe() {
        if (!indexes.isEmpty() && !indexes.equals(readIndexes())) {
            indexes = List.of();
        }
    }

    /**
     * Holds the packets to the nodes, except those to the configured addresses, which it releases. Packets to unassigned
     * addresses pass, or a scan would fill the host's neighbor table.
     *
     * @return the reason why the queue is not active; empty if it is
     */
    public String apply(List<Prefix> nodes, Set<Address> configured) {
        String error = indexes.isEmpty() ? create() : "";
        if (!error.isEmpty()) {
            return error;
        }
        ensureMonitored();
        // Packets are waiting for the neighbor entries. The rules only spare later ones the detour.
        resolve(configured);
        return firewall.applyUnguarded(table, render(nodes, configured));
    }

    /** Starts the monitor of an active queue unless it is running. */
    public void ensureMonitored() {
        if (!indexes.isEmpty() && monitor.running() == null) {
            monitor.start();
        }
    }

    private String create() {
        remove();
        ProcessRunner.Result result = ip(List.of(
                "link add " + entrance + " mtu 65535 type veth peer name " + exit + " mtu 65535",
                resolveThroughAgent("arp_cache")));
        if (!result.isSuccess()) {
            return "cannot create the veth interface " + entrance + ": " + result.errorMessage();
        }
        // The commands for IPv6 fail in a kernel without it.
        var unused = ip(List.of(
                resolveThroughAgent("ndisc_cache"),
                "link set dev " + entrance + " addrgenmode none",
                "link set dev " + exit + " addrgenmode none",
                "link set dev " + entrance + " up",
                "link set dev " + exit + " arp off up"));
        indexes = readIndexes();
        return indexes.size() == 3 ? "" : "cannot bring up the interfaces " + entrance + " and " + exit;
    }

    private String resolveThroughAgent(String neighborTable) {
        return "ntable change name " + neighborTable + " dev " + entrance + " ucast_probes 0 mcast_probes 0 app_probes "
                + MAX_REQUESTS;
    }

    private List<String> readIndexes() {
        List<String> queries = Stream.of(wireGuard, entrance, exit)
                .map(name -> "link show up dev " + name)
                .toList();
        return JsonOutput.entries(ip(queries).text())
                .filter(link -> link.has("ifname"))
                .map(link -> JsonOutput.text(link, "ifindex"))
                .toList();
    }

    private void resolve(Set<Address> configured) {
        Stream<String> added = configured.stream()
                .filter(address -> !resolved.contains(address))
                .map(address -> "neigh replace " + address + " dev " + entrance + " lladdr 02:00:00:00:00:01");
        Stream<String> removed = resolved.stream()
                .filter(address -> !configured.contains(address))
                .map(address -> "neigh del " + address + " dev " + entrance);
        List<String> commands = Stream.concat(added, removed).toList();
        if (!commands.isEmpty()) {
            // A missing entry loses only the packets that are waiting, and there is none for IPv6 in a kernel without
            // it.
            var unused = ip(commands);
        }
        resolved = configured;
    }

    private NftablesRuleset render(List<Prefix> nodes, Set<Address> configured) {
        NftablesTable rules = new NftablesTable();
        List<Prefix> exempt =
                configured.stream().sorted().map(Address::toPrefix).toList();
        rules.hook("intercept", "egress", wireGuard).add("meta mark != " + RELEASED + " jump classify");
        rules.chain("classify").add(rules.in("daddr", exempt), "accept").add(rules.in("daddr", nodes), "goto divert");
        NftablesTable.Chain divert = rules.chain("divert")
                .add("ip ttl < " + MIN_HOP_LIMIT + " ip ttl set " + MIN_HOP_LIMIT)
                .add("ip6 hoplimit < " + MIN_HOP_LIMIT + " ip6 hoplimit set " + MIN_HOP_LIMIT);
        forward(divert, exit);
        forward(rules.hook("enqueue", "ingress", entrance), entrance);
        forward(rules.hook("dequeue", "ingress", exit).add("meta mark set " + RELEASED), wireGuard);
        return rules.build(NftablesRuleset.NETDEV);
    }

    private static void forward(NftablesTable.Chain chain, String device) {
        for (String header : List.of("ip", "ip6")) {
            chain.add("fwd " + header + " to " + header + " daddr device \"" + device + "\"");
        }
    }

    /** Runs all commands, even if one fails. */
    private ProcessRunner.Result ip(List<String> commands) {
        return Iproute2Client.runJsonBatch(runner, List.of(), commands);
    }

    /** Removes the queue, also one that a previous process has left. Starts no process if there is none. */
    public void remove() {
        release();
        if (firewall.isManaged(table) || Files.exists(Path.of("/proc/sys/net/ipv4/neigh", entrance))) {
            firewall.delete(NftablesRuleset.NETDEV, table);
            var unused = ip(List.of("link del dev " + entrance));
        }
        indexes = List.of();
        resolved = Set.of();
    }

    /** Stops the monitor. The rules remain, and keep passing the packets to configured addresses. */
    public void release() {
        monitor.stop();
    }
}
