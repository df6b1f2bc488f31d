package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;

import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.migration.HostInspector.Route;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Derives from a host's routes and firewall what its gateway needs in order to replace the server. Has no side effects.
 */
final class HostAnalyzer {
    private static final int DNS_PORT = 53;

    private final ServerConfig server;
    private final HostInspector.Snapshot host;
    private final MigrationPlan plan;

    HostAnalyzer(ServerConfig server, HostInspector.Snapshot host, MigrationPlan plan) {
        this.server = server;
        this.host = host;
        this.plan = plan;
    }

    /** Returns the destinations to which the host forwards the clients' traffic, and whether each uses source NAT. */
    Map<Prefix, Boolean> routes(String serverInterface) {
        Map<Prefix, Boolean> routes = new TreeMap<>();
        for (Prefix pool : server.pools()) {
            if (server.clients().size() > 1 && !forwards(serverInterface, pool, new Route(pool, serverInterface))) {
                plan.change(
                        NO_LINE,
                        "clients in " + pool
                                + " cannot reach each other now, but will unless an access policy prevents it");
            }
            for (Route route : candidateRoutes()) {
                if (!route.interfaceName().equals(serverInterface)
                        && forwards(serverInterface, pool, route)
                        && isImportable(route)) {
                    routes.merge(route.destination(), masquerades(serverInterface, pool, route), Boolean::logicalOr);
                }
            }
        }
        // DHCP clients add host routes to servers in the subnet.
        Map<Prefix, Boolean> all = Map.copyOf(routes);
        all.forEach((outer, nat) -> routes.keySet()
                .removeIf(inner -> outer.length() > 0
                        && !inner.equals(outer)
                        && outer.contains(inner)
                        && nat.equals(all.get(inner))));
        return routes;
    }

    /** Returns the host's routes, and the parts of them that a firewall rule accepts. */
    private List<Route> candidateRoutes() {
        List<Prefix> accepted = host.firewall().stream()
                .filter(rule -> rule.accepts() && rule.chain().contains("forward"))
                .flatMap(rule -> rule.destination().stream())
                .toList();
        Stream<Route> parts = host.routes().stream()
                .filter(route -> route.destination().length() > 0)
                .flatMap(route -> accepted.stream()
                        .filter(route.destination()::contains)
                        .map(part -> new Route(part, route.interfaceName())));
        return Stream.concat(host.routes().stream(), parts).toList();
    }

    /** Returns the destinations of a server that masquerades its clients inside a container on this host. */
    List<Prefix> routesOfContainer() {
        return host.routes().stream()
                .filter(route -> server.pools().stream()
                        .anyMatch(pool -> pool.isV4() == route.destination().isV4()))
                .filter(this::isImportable)
                .map(Route::destination)
                .toList();
    }

    private boolean isImportable(Route route) {
        Prefix subnet = route.destination();
        if (subnet.length() == 0) {
            return true;
        }
        if (Stream.concat(AddressRanges.NON_ROUTABLE.stream(), AddressRanges.METADATA.stream())
                .anyMatch(range -> range.contains(subnet))) {
            return false;
        }
        String name = subnet + " on " + route.interfaceName();
        if (server.pools().stream().anyMatch(subnet::overlaps)) {
            plan.warn(NO_LINE, name + " overlaps the clients' subnet, so they will lose access to it");
            return false;
        }
        if (!AddressRanges.isPrivate(subnet) || host.containerSubnets().contains(subnet)) {
            plan.skip(NO_LINE, name + " is not a private LAN; to reach other hosts in it, add --route");
            return false;
        }
        return true;
    }

    private boolean forwards(String serverInterface, Prefix pool, Route route) {
        boolean v4 = pool.isV4();
        return route.destination().isV4() == v4
                && (v4 ? host.forwardsV4() : host.forwardsV6())
                && (!dropsByDefault("forward", v4) || acceptsForwarding(serverInterface, pool, route));
    }

    private boolean acceptsForwarding(String input, Prefix pool, Route route) {
        return matching(input, pool, route)
                .anyMatch(rule -> rule.accepts()
                        && !rule.chain().matches(".*(input|output|routing|limit|policy).*")
                        && !rule.text().contains("icmp"));
    }

    private boolean masquerades(String serverInterface, Prefix pool, Route route) {
        // Kubernetes and Tailscale masquerade only the packets that they have marked.
        boolean marked =
                host.firewall().stream().anyMatch(rule -> rule.hasWord("mark") && rule.hasWord(serverInterface));
        return matching(serverInterface, pool, route)
                .anyMatch(rule -> rule.isSourceNat()
                        && (marked || !(rule.hasWord("mark") || rule.chain().startsWith("kube"))));
    }

    private Stream<FirewallRule> matching(String input, Prefix pool, Route route) {
        return host.firewall().stream()
                .filter(rule -> rule.matches(input, pool, route.interfaceName(), route.destination()));
    }

    private boolean dropsByDefault(String hook, boolean v4) {
        return host.firewall().stream().anyMatch(rule -> rule.appliesTo(v4) && rule.dropsByDefault(hook));
    }

    /** Warns about sites that a hook masquerades into a LAN. The agent keeps the addresses between two subnets. */
    void checkSiteNat(String serverInterface, Set<Prefix> imported) {
        List<Route> lans = host.routes().stream()
                .filter(route -> route.destination().length() > 0 && imported.contains(route.destination()))
                .toList();
        for (ServerConfig.Client client : server.clients()) {
            for (Prefix site : client.peer().routes()) {
                lans.stream()
                        .filter(lan ->
                                lan.destination().isV4() == site.isV4() && masquerades(serverInterface, site, lan))
                        .forEach(lan -> plan.warn(
                                client.line(),
                                site + " will no longer be masqueraded into " + lan.destination()
                                        + "; give that LAN a route to it through this host"));
            }
        }
    }

    /** Warns about the firewall rules that will not apply to the gateway's interface. */
    void checkInterfaceRules(String serverInterface, String gatewayInterface) {
        // The agent exempts its interfaces from firewalld, and from the forwarding rules of a host with Docker.
        if (host.firewall().stream().anyMatch(rule -> rule.chain().equals("filter_in_public"))) {
            plan.warn(
                    NO_LINE,
                    "the agent adds " + gatewayInterface
                            + " to firewalld's trusted zone unless you assign another zone");
        }
        boolean docker = host.firewall().stream().anyMatch(rule -> rule.hasWord("DOCKER-USER"));
        for (FirewallRule rule : host.firewall()) {
            String hook = rule.hook();
            boolean needed = !rule.hasWord("accept")
                    || (dropsByDefault(hook, !rule.family().equals("ip6")) && !(docker && hook.equals("forward")));

            boolean forwardsClients = (hook.equals("forward") || rule.chain().equals("docker-user"))
                    && (rule.hasWord(serverInterface) || namesClients(rule));
            if (docker
                    && forwardsClients
                    && (rule.drops() || rule.hasWord("dport") || rule.text().contains("/32 "))) {
                plan.warn(
                        NO_LINE,
                        "firewall rule '" + rule.text() + "' will be bypassed; replace it with an access policy");
            } else if (rule.hasWord(serverInterface)
                    && needed
                    && !rule.isSourceNat()
                    && host.firewall().stream().noneMatch(rule.rename(serverInterface, gatewayInterface)::isCoveredBy)
                    && !rule.hasWord(gatewayInterface)) {
                plan.warn(
                        NO_LINE,
                        "firewall rule '" + rule.text() + "' names " + serverInterface + "; add the same rule for "
                                + gatewayInterface + " permanently");
            }
        }
    }

    /**
     * Warns about the services that depend on the server's interface, and the connections that the cutover would end.
     */
    void checkSockets(String serverInterface, List<HostInspector.HostSocket> sockets, List<Prefix> routes) {
        for (HostInspector.HostSocket socket : sockets) {
            Address local = socket.local();
            Address remote = socket.remote();
            String service = "the service on port " + socket.port();
            if (remote != null) {
                if (local != null && server.containsAny(List.of(remote)) && !staysReachable(local, routes)) {
                    plan.warn(
                            NO_LINE,
                            "client " + remote + " will lose its connection to " + local + "; add --route "
                                    + local.toPrefix());
                }
            } else if (socket.interfaceName().equals(serverInterface)) {
                plan.warn(NO_LINE, service + " is bound to " + serverInterface + "; bind it to the address instead");
            } else if (local == null
                    ? socket.port() == DNS_PORT
                    : server.addresses().contains(local)) {
                plan.change(NO_LINE, service + " stays reachable unless its settings or unit name " + serverInterface);
            }
        }
    }

    private boolean staysReachable(Address local, List<Prefix> routes) {
        return server.addresses().contains(local)
                || !AddressRanges.isPrivate(local.toPrefix())
                || routes.stream().anyMatch(route -> route.length() > 0 && route.contains(local));
    }

    private boolean namesClients(FirewallRule rule) {
        return Stream.concat(
                        server.pools().stream().map(Prefix::address),
                        server.peers().stream().flatMap(peer -> peer.addresses().stream()))
                .map(Address::toString)
                .anyMatch(rule::hasWord);
    }

    /** Warns if the host's firewall, which did not apply inside a container, will block the clients' DNS queries. */
    void checkInput(String gatewayInterface) {
        if (dropsByDefault("input", true)
                && host.firewall().stream()
                        .noneMatch(rule -> rule.chain().contains("input") && rule.hasWord(gatewayInterface))) {
            plan.warn(
                    NO_LINE, "the firewall would block DNS queries to the gateway; allow input on " + gatewayInterface);
        }
    }

    /** Warns if only a hook or a container engine opens the server's port, because it closes when the server stops. */
    void checkPort(List<HookCommand> hooks) {
        String port = String.valueOf(server.port());
        long temporary = hooks.stream()
                .filter(hook -> hook.text().contains(port) && !hook.text().startsWith("ip6"))
                .count();
        long open = host.firewall().stream()
                .filter(rule -> rule.appliesTo(true)
                        && rule.accepts()
                        && rule.hasWord(port)
                        && !rule.chain().startsWith("docker"))
                .count();
        if (dropsByDefault("input", true) && open <= temporary) {
            plan.warn(
                    NO_LINE,
                    "the firewall drops by default, and no permanent rule opens UDP port " + port + "; add one");
        }
    }
}
