package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;
import static io.wgfabric.cli.migration.MigrationPlan.join;
import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.agent.internal.settings.HostSettingsStore;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.FabricException;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceApi.DeviceImportPreview;
import io.wgfabric.api.devices.DeviceApi.GatewayList;
import io.wgfabric.api.devices.DeviceTunnelOptions;
import io.wgfabric.api.devices.GatewayChange;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.devices.ServerImport;
import io.wgfabric.api.devices.ServerImport.ImportedPeer;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.net.AddressRanges;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.output.CliRemedyWording;
import io.wgfabric.cli.support.CliFabric;
import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.protocol.internal.codec.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Adds a server to the cluster, or removes it again. A request is atomic, and holds about 300 clients. */
final class ServerImporter {
    /** Leaves room in a request for the server's own settings. */
    private static final int MAX_BATCH_BYTES = RequestHandler.MAX_BODY_BYTES - 4096;

    private final Fabric api;
    private final ServerConfig server;
    private final GatewayChange gateways;
    private final Map<Prefix, Boolean> routes;
    private final @Nullable LocalGateway local;

    /**
     * @param routes the routes of the gateways, and whether each uses source NAT
     * @param local the node on this host, which is configured as needed if it is one of the gateways
     */
    ServerImporter(
            Fabric api,
            ServerConfig server,
            GatewayChange gateways,
            Map<Prefix, Boolean> routes,
            @Nullable LocalGateway local) {
        this.api = api;
        this.server = server;
        this.gateways = gateways;
        this.routes = new TreeMap<>(routes);
        this.local = local;
    }

    /** Validates the whole import and adds its effects and conflicts to the plan. Changes nothing. */
    GatewayList preview(MigrationPlan plan) throws IOException {
        List<DeviceImportPreview> previews;
        try {
            previews = requests().stream()
                    .map(request -> api.devices().previewImport(request))
                    .toList();
        } catch (FabricException e) {
            if (!CliFabric.hasStatus(e, 400) && !CliFabric.hasStatus(e, 409)) {
                throw e;
            }
            server.clients()
                    .forEach(client -> describeClient(client, client.peer().name(), plan));
            plan.error(NO_LINE, String.valueOf(e.getMessage()));
            return new GatewayList(List.of(), null);
        }
        Iterator<NodeName> names =
                previews.stream().flatMap(preview -> preview.names().stream()).iterator();
        server.clients().forEach(client -> describeClient(client, names.next(), plan));
        GatewayList result = previews.get(0).gateways();
        List<NodeInfo> nodes = nodesOf(result);
        plan.change(
                NO_LINE,
                "gateways: " + join(result.nodes()) + "; new devices will connect to "
                        + Objects.requireNonNull(result.settings()).endpoint());
        if (gateways.host() == null
                && isPrivate(Objects.requireNonNull(result.settings()).host())) {
            plan.change(
                    NO_LINE,
                    "that address is private; if devices connect from outside, set the public one with --host");
        }
        for (NodeInfo node : nodes) {
            checkGateway(node, nodes.stream().anyMatch(this::isLocal), plan);
        }
        checkOtherDevices(plan);
        if (api.policy().get().policy() != null) {
            plan.warn(
                    NO_LINE,
                    "the access policy will apply to the clients, also when they connect to the gateway;"
                            + " check it with 'fabric policy explain' before the cutover");
        } else {
            plan.change(NO_LINE, "no access policy is set, so nodes and clients can reach each other and all routes");
        }
        return result;
    }

    private static boolean isPrivate(String host) {
        try {
            return AddressRanges.isPrivate(Address.parse(host).toPrefix());
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private static void describeClient(ServerConfig.Client client, NodeName name, MigrationPlan plan) {
        ImportedPeer peer = client.peer();
        DeviceTunnelOptions tunnel = Objects.requireNonNullElse(peer.tunnel(), DeviceTunnelOptions.DEFAULT);
        List<Object> details = new ArrayList<>(peer.addresses());
        peer.routes().forEach(route -> details.add("route " + route));
        if (peer.presharedKey() != null) {
            details.add("pre-shared key");
        }
        if (tunnel.endpoint() != null) {
            details.add("endpoint " + tunnel.endpoint());
        }
        if (tunnel.keepaliveSeconds() > 0) {
            details.add("keepalive " + tunnel.keepaliveSeconds() + "s");
        }
        plan.imports(client.line(), "device " + name + ": " + join(details));
        if (!name.equals(peer.name())) {
            plan.change(client.line(), peer.name() + " is named " + name + " in the cluster");
        }
    }

    private void checkGateway(NodeInfo node, boolean hasLocalGateway, MigrationPlan plan) throws IOException {
        if (node.endpoints().usesPort(server.port())) {
            Message conflict = MessageCode.GATEWAY_PORT_CONFLICT.with(server.port(), node.name());
            plan.error(NO_LINE, CliRemedyWording.INSTANCE.word(conflict));
        }
        // A subnet needs only one router, but a device reaches the internet through its own gateway.
        List<Prefix> needed = routes.keySet().stream()
                .filter(route -> route.length() == 0 || isLocal(node) || !hasLocalGateway)
                .toList();
        List<Prefix> advertisement = advertisement(node, needed);
        if (!isLocal(node) && !advertisedRoutes(node).containsAll(advertisement)) {
            plan.error(
                    NO_LINE,
                    "gateway " + node.name()
                            + " cannot forward the clients' traffic yet; run 'fabric peer advertise-routes "
                            + join(advertisement)
                                    .replace(" ", "")
                                    .replace(pools(api).get(0).toString(), "hub") + "' on it"
                            + (needed.stream().anyMatch(route -> route.length() == 0)
                                    ? ", or add --allow-no-exit-node if they need no internet access"
                                    : ""));
        }
        approved(node).stream()
                .filter(route -> !needed.contains(route))
                .forEach(route -> plan.change(
                        NO_LINE, "clients can also use the existing route " + route + " of " + node.name()));
        if (!node.routing().hub()) {
            plan.change(NO_LINE, node.name() + " becomes a hub");
        }
        List<Prefix> withoutSnat = withoutSnat(node);
        for (Prefix route : needed) {
            boolean nat = !withoutSnat.contains(route);
            if (isLocal(node) && nat != routes.getOrDefault(route, true)) {
                plan.warn(
                        NO_LINE,
                        "the existing route " + route + " differs from the server in source NAT;"
                                + " see 'fabric peer advertise-routes --no-snat'");
            }
            String role = route.length() == 0 ? " is the exit node for " : " is the subnet router for ";
            plan.change(
                    NO_LINE,
                    node.name()
                            + role
                            + route
                            + (!isLocal(node) ? "" : nat ? ", with source NAT" : ", without source NAT"));
        }
        for (Prefix pool : server.pools()) {
            if (node.addresses().stream().noneMatch(address -> address.isV4() == pool.isV4())) {
                plan.warn(
                        NO_LINE,
                        node.name() + " has no overlay address of the family of " + pool
                                + ", so it cannot serve that pool");
            }
        }
    }

    private void checkOtherDevices(MigrationPlan plan) {
        Set<PublicKey> keys = server.clientKeys();
        List<NodeInfo> others = api.devices().list().stream()
                .filter(device -> !keys.contains(device.keys().main()))
                .toList();
        if (others.size() + keys.size() > ClusterLimits.MAX_DEVICES) {
            plan.error(
                    NO_LINE,
                    "the import would exceed the limit of " + ClusterLimits.MAX_DEVICES
                            + " devices; remove some first");
        }
        others.stream()
                .filter(device -> server.containsAny(device.addresses()))
                .forEach(device -> plan.warn(
                        NO_LINE,
                        "device " + device.name()
                                + " is no longer on the server; revoke it with 'fabric device remove'"));
    }

    /** Imports the server. Repeating an interrupted import completes it. */
    void apply(GatewayList previewed, Consumer<String> progress) throws IOException {
        for (NodeInfo node : nodesOf(previewed)) {
            if (local != null && isLocal(node)) {
                local.advertise(advertisement(node, routes.keySet()), withoutSnat(node));
            }
        }
        List<ServerImport> requests = requests();
        for (int i = 0; i < requests.size(); i++) {
            if (requests.size() > 1) {
                progress.accept("Importing part " + (i + 1) + " of " + requests.size()
                        + ". If interrupted, repeat the command.");
            }
            api.devices().importServer(requests.get(i));
        }
    }

    /** Removes a server's devices, and those of its pools that no node uses. Returns a summary. */
    static String undo(Fabric api, ServerConfig server, Consumer<String> progress) throws IOException {
        GatewaySettings shared = api.devices().gateways().settings();
        if (shared == null || !shared.key().equals(server.publicKey())) {
            throw new IOException("this server is not imported; see 'fabric device gateways'");
        }
        Set<PublicKey> keys = server.clientKeys();
        List<NodeInfo> devices = api.devices().list();
        List<NodeName> others = devices.stream()
                .filter(device -> !keys.contains(device.keys().main()))
                .map(NodeInfo::name)
                .toList();
        if (!others.isEmpty()) {
            throw new IOException(
                    "devices that are not in the file use the server's key; remove them first: " + join(others));
        }
        for (NodeInfo device : devices) {
            progress.accept("Removing device " + device.name());
            api.nodes().remove(device.id().text(), "import undone", true);
        }
        List<Address> used = api.nodes().list().stream()
                .flatMap(node -> node.addresses().stream())
                .toList();
        List<Prefix> pools = pools(api).stream()
                .filter(pool -> server.pools().contains(pool) && used.stream().noneMatch(pool::contains))
                .toList();
        pools.forEach(pool -> api.ipam().removePool(pool.toString()));
        return "Removed " + pluralize(devices.size(), "device") + " and " + pluralize(pools.size(), "pool")
                + ". Approved routes remain; see 'fabric node routes NODE'.";
    }

    /**
     * Returns the local gateway's routes without source NAT. Approved routes keep their setting, which nodes rely on.
     */
    private List<Prefix> withoutSnat(NodeInfo node) throws IOException {
        Set<Prefix> result =
                new TreeSet<>(local == null ? List.of() : new HostSettingsStore(local.store()).routesWithoutSnat());
        Map<Prefix, Boolean> added = new TreeMap<>(routes);
        approved(node).forEach(added::remove);
        result.addAll(added.keySet());
        result.removeIf(route -> added.getOrDefault(route, false));
        return List.copyOf(result);
    }

    private static List<Prefix> approved(NodeInfo node) {
        return node.routing().routes();
    }

    /** Returns what a gateway must advertise. A peer offers to be a hub by advertising a pool. */
    private List<Prefix> advertisement(NodeInfo node, Collection<Prefix> needed) {
        Set<Prefix> advertised = new LinkedHashSet<>(advertisedRoutes(node));
        advertised.addAll(needed);
        List<Prefix> pools = pools(api);
        if (node.services() == null && Collections.disjoint(advertised, pools)) {
            advertised.add(pools.get(0));
        }
        return List.copyOf(advertised);
    }

    private List<ServerImport> requests() {
        List<List<ImportedPeer>> batches = new ArrayList<>();
        int bytes = MAX_BATCH_BYTES;
        for (ImportedPeer peer : server.peers()) {
            int size = Json.write(peer).length + 1;
            if (bytes + size > MAX_BATCH_BYTES) {
                batches.add(new ArrayList<>());
                bytes = 0;
            }
            batches.get(batches.size() - 1).add(peer);
            bytes += size;
        }
        return batches.stream()
                .map(peers -> new ServerImport(
                        gateways,
                        server.privateKey(),
                        server.pools(),
                        server.addresses(),
                        false,
                        peers,
                        List.copyOf(routes.keySet())))
                .toList();
    }

    private boolean isLocal(NodeInfo node) {
        return local != null && local.id().equals(node.id());
    }

    private List<NodeInfo> nodesOf(GatewayList list) {
        return list.nodes().stream().map(name -> api.nodes().get(name.text())).toList();
    }

    private static List<Prefix> advertisedRoutes(NodeInfo node) {
        return node.routing().advertisedRoutes();
    }

    private static List<Prefix> pools(Fabric api) {
        return api.ipam().pools().stream().map(PoolUsage::pool).toList();
    }
}
