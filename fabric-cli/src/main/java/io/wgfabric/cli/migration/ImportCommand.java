package io.wgfabric.cli.migration;

import static io.wgfabric.cli.migration.MigrationPlan.NO_LINE;
import static io.wgfabric.cli.migration.MigrationPlan.join;
import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.devices.DeviceApi.GatewayList;
import io.wgfabric.api.devices.GatewayChange;
import io.wgfabric.api.devices.GatewaySettings;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.cli.output.ConfirmationPrompt;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.InputFileOption;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code fabric device import}. */
@Command(
        name = "import",
        description = {
            "Replace an existing WireGuard server. Its clients become devices and keep their configuration files.",
            "Run it as root on that server, with its wg-quick file. The server keeps working until the cutover."
        },
        footer = {
            "  fabric device import /etc/wireguard/wg0.conf --dry-run",
            "  fabric device import /etc/wireguard/wg0.conf --cutover",
            "  fabric device import wg0.conf --gateway gw-1 --use-exit-node"
        })
public final class ImportCommand extends AbstractApiCommand {
    private static final int MAX_BYTES = 4 << 20;
    private static final String EXIT_QUESTION = "Do the clients reach the internet through this server?";

    /** The peer markers of PiVPN and Nyr's installer, which keep their NAT rule outside the file. */
    private static final Pattern EXTERNAL_NAT_MARKER = Pattern.compile("### begin .*|# BEGIN_PEER .*");

    @Mixin
    private InputFileOption input = new InputFileOption();

    @Mixin
    private ConfirmationPrompt confirmation = new ConfirmationPrompt();

    @Option(
            names = "--dry-run",
            description = "Show what would be imported, changed and skipped. Fails if the import would.")
    private boolean dryRun;

    @Option(
            names = "--cutover",
            description = "After the import, stop the server on this host."
                    + " It is started again if the gateway fails to take over.")
    private boolean cutover;

    @Option(names = "--rollback", description = "Start the server again after a cutover. The devices stay imported.")
    private boolean rollback;

    @Option(names = "--undo", description = "Remove the file's devices and pools from the cluster.")
    private boolean undo;

    @Option(names = "--force", description = "Proceed even if clients may lose access.")
    private boolean force;

    @Option(
            names = "--gateway",
            paramLabel = "NODE",
            description = "Node that replaces the server. Repeatable. Default: this host if the server"
                    + " runs here, otherwise the nodes shown by 'fabric device gateways'.")
    private @Nullable List<String> nodes;

    @Option(
            names = "--host",
            paramLabel = "HOST",
            description = "Hostname or IP address to use as the Endpoint in new WireGuard client configurations.")
    private @Nullable String endpointHost;

    @Option(
            names = "--address",
            paramLabel = "CIDR",
            split = ",",
            description =
                    "Tunnel address of the server, e.g. 10.8.0.1/24." + " Default: that of its interface or file.")
    private List<String> addresses = List.of();

    @Option(
            names = "--route",
            paramLabel = "CIDR",
            split = ",",
            description = "Additional subnet that clients reach through the server, e.g. 192.168.7.0/24. Repeatable.")
    private List<String> extraRoutes = List.of();

    @Option(
            names = "--use-exit-node",
            description = "Give the clients internet access through the gateways. Default: detect it, or ask.")
    private boolean exit;

    @Option(names = "--allow-no-exit-node", description = "Do not make the gateways exit nodes.")
    private boolean noExit;

    @Option(
            names = "--stop-command",
            paramLabel = "COMMAND",
            description = "Shell command that stops the server, e.g. 'docker stop wg-easy'."
                    + " Default: use systemd or wg-quick.")
    private @Nullable String stopCommand;

    @Option(
            names = "--start-command",
            paramLabel = "COMMAND",
            description = "Shell command that reverses --stop-command, e.g. 'docker start wg-easy'.")
    private @Nullable String startCommand;

    private final MigrationPlan plan = new MigrationPlan();

    /** The machine-readable output. */
    record Result(List<NodeName> nodes, @Nullable GatewaySettings settings, List<MigrationPlan.Item> plan) {}

    @Override
    protected void run() throws IOException {
        validateOptions();
        WgQuickFile file = WgQuickFile.parse(new String(input.file().read(MAX_BYTES), StandardCharsets.UTF_8));
        LocalGateway local = LocalGateway.find(client.dataDir()).orElse(null);
        HostInspector host = new HostInspector(local == null ? "wgf0" : local.overlayInterface());
        RunningServer running = host.findServer(file, defaultInterfaceName()).orElse(null);
        if (local != null
                && (rollback || undo)
                && file.server().all("PrivateKey").isEmpty()) {
            // A hook has set the key, which only the gateway has now.
            file.server()
                    .settings()
                    .addAll(host.readInterface(local.deviceInterface())
                            .config()
                            .server()
                            .all("PrivateKey"));
        }
        ServerConfig server = ServerConfig.read(
                file, running, addresses.stream().map(AddressWithPrefix::parse).toList(), plan);
        MigrationSource source = new MigrationSource(file, server, host, running, local);
        if (rollback) {
            int stranded = source.countOtherDevices();
            if (stranded > 0 && !force) {
                throw new IOException("the old server does not know " + pluralize(stranded, "device")
                        + " of the gateway; add --force to disconnect them");
            }
            newCutover(source).rollBack();
            printer.note("The old server is running again. Until --undo, the gateway takes over whenever it stops.");
        } else if (undo) {
            if (source.isReplaced() && !force) {
                throw new IOException("the clients would have no server; use --rollback first, or add --force");
            }
            confirmation.require("Remove the imported devices? They lose access unless the old server is running.");
            printer.note(ServerImporter.undo(client.api(), server, printer::note));
        } else if (cutover && source.isReplaced()) {
            printer.note("The gateway has already replaced the old server.");
        } else {
            migrate(source);
        }
    }

    private void validateOptions() {
        if (Collections.frequency(List.of(dryRun || cutover, rollback, undo), true) > 1) {
            throw new IllegalArgumentException("specify only one of --dry-run, --cutover, --rollback and --undo");
        }
        if (exit && noExit) {
            throw new IllegalArgumentException("specify either --use-exit-node or --allow-no-exit-node");
        }
        if (!rollback && (stopCommand == null) != (startCommand == null)) {
            throw new IllegalArgumentException("specify both --stop-command and --start-command");
        }
    }

    private void migrate(MigrationSource source) throws IOException {
        Fabric api = client.api();
        ServerConfig server = source.server();
        List<NodeInfo> members = api.nodes().list();
        NodeInfo inPlace = inPlaceGateway(source, members);
        if (cutover && inPlace == null) {
            throw new IOException(
                    source.local() == null
                            ? "--cutover needs a node on this host; join the cluster, and run the command as root"
                            : "the server does not run on a gateway on this host; omit --cutover");
        }
        HookCommand.report(source.file(), source.running() != null, plan);
        source.checkImmediateEffects(api.ipam().pools(), members, inPlace != null, plan);
        var gateways = new GatewayChange(
                gatewayNames(inPlace, source),
                endpointHost == null ? server.host() : endpointHost,
                server.port(),
                null,
                null);
        ServerImporter importer =
                new ServerImporter(api, server, gateways, routes(source, inPlace != null), source.local());
        GatewayList preview = importer.preview(plan);
        Cutover takeover = cutover ? newCutover(source) : null;
        printer.printValue(new Result(preview.nodes(), preview.settings(), plan.items()), plan::toString);
        plan.requireNoErrors();
        if (dryRun) {
            printer.note("Dry run: nothing was changed.");
            return;
        }
        if (cutover && plan.hasWarnings() && !force) {
            throw new IOException("nothing was changed, because the plan has warnings; resolve them, or add --force");
        }
        confirmation.require(cutover ? "Import the clients and stop the old server?" : "Import the clients?");
        importer.apply(preview, printer::note);
        printer.note("Imported " + pluralize(server.clients().size(), "client") + ".");
        if (takeover != null) {
            Set<PublicKey> devices = new HashSet<>(server.clientKeys());
            members.stream()
                    .filter(node -> node.lifecycle().status().equals("quarantined"))
                    .forEach(node -> devices.remove(node.keys().main()));
            takeover.run(devices);
            printer.note("The gateway has replaced the old server. To go back, use --rollback.");
        } else if (inPlace == null) {
            printer.note("Stop the old server, and forward its UDP port " + server.port() + " to "
                    + join(preview.nodes()) + ".");
        } else if (!source.isReplaced()) {
            printer.note("The old server still serves them. To replace it, repeat the command with --cutover.");
        }
    }

    /** Returns the node on this host if it is to replace a server on this host. */
    private @Nullable NodeInfo inPlaceGateway(MigrationSource source, List<NodeInfo> members) {
        LocalGateway local = source.local();
        int port = source.server().port();
        return members.stream()
                .filter(node -> local != null && node.id().equals(local.id()))
                .filter(node -> nodes == null
                        || nodes.contains(node.name().text())
                        || nodes.contains(node.id().text()))
                .filter(node -> !node.endpoints().usesPort(port) && (source.isHere() || stopCommand != null))
                .findFirst()
                .orElse(null);
    }

    /** Lists the local gateway first, so that the devices are assigned to it. Null keeps the current gateways. */
    private @Nullable List<String> gatewayNames(@Nullable NodeInfo inPlace, MigrationSource source) throws IOException {
        if (inPlace == null) {
            return nodes;
        }
        GatewayList current = client.api().devices().gateways();
        boolean imported = current.settings() != null
                && current.settings().key().equals(source.server().publicKey());
        Stream<String> others = nodes != null
                ? nodes.stream()
                : imported ? current.nodes().stream().map(NodeName::text) : Stream.empty();
        return Stream.concat(Stream.of(inPlace.name().text()), others)
                .distinct()
                .toList();
    }

    /** Returns the routes that the gateways need, and whether each uses source NAT. */
    private Map<Prefix, Boolean> routes(MigrationSource source, boolean inPlace) throws IOException {
        Map<Prefix, Boolean> routes = new TreeMap<>();
        List<Prefix> extra = extraRoutes.stream().map(Prefix::parse).toList();
        boolean replaced = source.isReplaced();
        if (source.running() != null || (inPlace && !replaced)) {
            routes.putAll(source.inspectHost(inPlace, extra, plan));
        } else if (!replaced) {
            plan.skip(
                    NO_LINE,
                    "the server's LANs and firewall, because it is not visible on this host; add LANs with --route");
        }
        if (noExit) {
            routes.keySet().removeIf(route -> route.length() == 0);
        } else if (exit || (source.running() == null && !replaced && usesExit(source))) {
            source.server().pools().forEach(pool -> routes.put(HostInspector.defaultRoute(pool.isV4()), true));
        }
        if (routes.keySet().stream().anyMatch(route -> route.length() == 0)) {
            plan.skip(NO_LINE, "private subnets beyond the default router; clients keep access only with --route");
        }
        extra.forEach(route -> routes.putIfAbsent(route, true));
        return routes;
    }

    /** Decides from the file, or by asking, whether a server that cannot be inspected is an exit node. */
    private boolean usesExit(MigrationSource source) throws IOException {
        Optional<Boolean> answer = source.masquerades() ? Optional.of(true) : confirmation.ask(EXIT_QUESTION);
        boolean likely = source.file().peers().stream()
                .flatMap(peer -> peer.commentsAbove().stream())
                .anyMatch(EXTERNAL_NAT_MARKER.asMatchPredicate());
        if (answer.isEmpty()) {
            plan.warn(
                    NO_LINE,
                    EXIT_QUESTION + " Assuming " + (likely ? "yes" : "no")
                            + "; answer with --use-exit-node or --allow-no-exit-node");
        }
        return answer.orElse(likely);
    }

    private Cutover newCutover(MigrationSource source) throws IOException {
        LocalGateway local = source.local();
        RunningServer running = source.running();
        if (local == null || ProcessRunner.locate("wg") == null) {
            throw new IOException(
                    "run this command as root on the gateway, with the package wireguard-tools installed");
        }
        if (cutover && running == null && stopCommand == null) {
            throw new IOException(
                    "the server has no interface on this host; specify --stop-command and --start-command");
        }
        String name = running == null ? defaultInterfaceName() : running.name();
        ServerControl control = startCommand == null
                ? ServerControl.forWgQuick(
                        source.host(),
                        name,
                        source.server().publicKey(),
                        input.file().path())
                : new ServerControl(name, Objects.toString(stopCommand, ""), startCommand);
        return new Cutover(source.server(), local, source.host(), control, printer::progress);
    }

    private String defaultInterfaceName() {
        return String.valueOf(input.file().path().getFileName()).replaceFirst("\\.conf$", "");
    }
}
