package io.wgfabric.javalin.cli;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Address;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceRequest;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceResponse;
import io.wgfabric.core.wire.DeviceMessages.DeviceConfig;
import io.wgfabric.core.wire.DeviceMessages.DeviceImportRequest;
import io.wgfabric.core.wire.DeviceMessages.GatewayList;
import io.wgfabric.core.wire.DeviceMessages.SetGatewaysRequest;
import io.wgfabric.manager.devices.DeviceConfigWriter;
import io.wgfabric.manager.devices.DeviceConfigWriter.Platform;
import io.wgfabric.manager.devices.QrImage;
import io.wgfabric.manager.devices.WgQuickServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric device}, which manages WireGuard clients that run no agent. */
@Command(
        name = "device",
        description = "Add phones, laptops and routers, which have WireGuard and no agent.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric device add phone-1", "  fabric device list"})
@Subcommands({
    DeviceCommand.AddCommand.class,
    DeviceCommand.ListCommand.class,
    DeviceCommand.RemoveCommand.class,
    DeviceCommand.GatewaysCommand.class,
    DeviceCommand.ImportCommand.class
})
final class DeviceCommand {
    @Command(
            name = "add",
            description = "Add a device, and give out its file. The private key is in that file and nowhere else.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric device add phone-1 --qr",
                "  fabric device add laptop-1 --out office.conf --tag staff --ttl 90d",
                "  fabric device add shop-7 --platform openwrt --route 192.168.7.0/24"
            })
    static final class AddCommand extends ApiCommand {
        @Parameters(paramLabel = "NAME", description = "Its name in the fabric.")
        private String name = "";

        @Option(names = "--out", paramLabel = "FILE", description = "Write this new file, and do not print it.")
        private @Nullable Path outputFile;

        @Option(names = "--qr", description = "Print a QR code; on a terminal that is done unless --out is given.")
        private boolean qr;

        @Option(
                names = "--public-key",
                paramLabel = "KEY",
                description = "The device has made its own key; the file has none.")
        private @Nullable String publicKey;

        @Option(
                names = "--exit",
                description = "All its traffic goes through the gateways, which have to be exit nodes.")
        private boolean useExitNode;

        @Option(
                names = "--platform",
                paramLabel = "NAME",
                description =
                        "networkd or openwrt; any, if left out, is for the official apps, wg-quick and NetworkManager.")
        private Platform platform = Platform.ANY;

        @Option(names = "--tag", paramLabel = "TAG", description = "A tag for access policies; repeatable.")
        private List<String> tags = List.of();

        @Option(names = "--route", paramLabel = "NETWORK", split = ",", description = "A network behind it.")
        private List<String> routes = List.of();

        @Option(names = "--same-site", description = "Another node leads to the same networks; this one stands by.")
        private boolean sameSite;

        @Option(
                names = "--ttl",
                paramLabel = "TIME",
                converter = TimeFormat.DurationConverter.class,
                description = "It is removed after 12h, 90d; never if left out.")
        private @Nullable Duration ttl;

        @Override
        public Integer call() throws IOException {
            boolean scannable = publicKey == null && platform == Platform.ANY;
            if (qr && !scannable) {
                throw new IllegalArgumentException(
                        "a QR code is a whole file for the official apps; leave out --public-key and --platform");
            }
            List<Path> paths = outputPaths();
            PrivateKey privateKey = PrivateKey.generate(new SecureRandom());
            AddDeviceRequest request = new AddDeviceRequest(
                    new NodeName(name),
                    publicKey == null ? privateKey.publicKey() : PublicKey.parse(publicKey),
                    tags,
                    routes.stream().map(Prefix::parse).toList(),
                    sameSite,
                    ttl == null ? null : ttl.toSeconds(),
                    useExitNode);
            DeviceConfig config = decode(client.call("POST", "/v1/devices", request), AddDeviceResponse.class)
                    .config();
            List<String> contents =
                    new DeviceConfigWriter(config, publicKey == null ? privateKey : null).render(platform);
            for (int i = 0; i < paths.size(); i++) {
                AtomicFiles.write(paths.get(i), contents.get(i).getBytes(StandardCharsets.UTF_8));
            }
            String file = outputFile == null ? contents.get(0) : null;
            boolean showQrCode = qr || (scannable && outputFile == null && Terminal.isStdoutTty());
            printer.printValue(
                    new AddResult(config.id(), config.name(), config.addresses(), file),
                    () -> Objects.toString(file, "")
                            + (showQrCode
                                    ? QrImage.of(contents.get(0))
                                            .map(QrImage::text)
                                            .orElse("# This file is too long for a QR code.\n")
                                    : ""));
            printer.note("Device " + name + " has " + config.addresses().get(0) + " and connects to "
                    + config.gateways().endpoint() + " by UDP. "
                    + (outputFile == null
                            ? "This is the only copy of its file."
                            : "It needs " + paths.stream().map(Path::toString).collect(Collectors.joining(" and "))
                                    + "."));
            if (outputFile != null
                    && platform == Platform.ANY
                    && !DeviceConfigWriter.isValidFileName(String.valueOf(outputFile.getFileName()))) {
                printer.note("Some WireGuard programs refuse a file of that name; call it "
                        + DeviceConfigWriter.tunnelName(config.name()) + ".conf.");
            }
            return 0;
        }

        /** @param file the configuration text; null if it was written to disk */
        record AddResult(
                NodeId id,
                NodeName name,
                List<Address> addresses,
                @Nullable String file) {}

        /**
         * Returns the output files. They are validated up front, because a private key that cannot be written is lost.
         */
        private List<Path> outputPaths() throws IOException {
            List<String> extensions = DeviceConfigWriter.extensions(platform);
            if (outputFile == null) {
                if (extensions.size() > 1) {
                    throw new IllegalArgumentException(
                            "this platform needs two files; name the first one: --out fabric" + extensions.get(0));
                }
                return List.of();
            }
            String stem = outputFile.toString().replaceFirst("\\.[a-z]+$", "");
            List<Path> paths = extensions.size() == 1
                    ? List.of(outputFile)
                    : extensions.stream()
                            .map(extension -> Path.of(stem + extension))
                            .toList();
            for (Path path : paths) {
                if (Files.exists(path)
                        || !Files.isWritable(path.toAbsolutePath().resolveSibling("."))) {
                    throw new IOException(path + " exists or cannot be written; choose another --out");
                }
            }
            return paths;
        }
    }

    private static <T> T decode(JsonNode response, Class<T> type) {
        return RecordCodec.readResponse(response.toString().getBytes(StandardCharsets.UTF_8), type);
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List the devices. 'fabric node' tags, renames and quarantines them.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric device list")
    static final class ListCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode devices = client.list("/v1/nodes").removeIf(node -> !node.has("device"));
            Instant now = Instant.now();
            TextTable table = new TextTable(
                    "NAME", "STATUS", "ADDRESS", "GATEWAY", "HANDSHAKE", "RECEIVED/SENT", "FROM", "EXPIRES");
            for (JsonNode node : TableCells.sortedByName(devices)) {
                JsonNode state = node.path("device");
                table.row(
                        TableCells.text(node, "name"),
                        NodeCommand.colorStatus(TableCells.text(node, "status")),
                        node.at("/addresses/0").asString(),
                        TableCells.text(state, "gateway"),
                        TimeFormat.formatRelative(node.path("lastSeen").asString(""), now),
                        NodeCommand.formatTraffic(node),
                        TableCells.text(state, "endpoint"),
                        TimeFormat.formatRelative(state.path("expires").asString(""), now));
            }
            printer.print(devices, table::toString);
            return 0;
        }
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Remove a device for good, and revoke the join token that it came with.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric device remove phone-1")
    static final class RemoveCommand extends NodeCommand.NodeSubcommand {
        @Parameters(paramLabel = "DEVICE", description = "Its id or name.")
        private String device = "";

        @Option(names = "--keep-token", description = "Let its join token go on admitting others.")
        private boolean keepToken;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            if (!call("GET", device, "", null).has("device")) {
                throw new IllegalArgumentException(device + " is no device; use 'fabric node remove'");
            }
            confirmation.require("Remove device " + device + " for good?");
            printer.print(
                    call("DELETE", device, "?keep-token=" + keepToken, null),
                    () -> "Device " + device + " is removed; its file admits nobody any more.\n");
            return 0;
        }
    }

    @Command(
            name = "gateways",
            description = "Show the hubs that devices connect to, or name them. At first they are the managers.",
            footerHeading = "%nExamples:%n",
            footer = {"  fabric device gateways", "  fabric device gateways gw-1 gw-2 --host vpn.example.org"})
    static final class GatewaysCommand extends ApiCommand {
        @Parameters(
                paramLabel = "NODE",
                completionCandidates = NodeNameCompleter.class,
                arity = "0..*",
                description = "These, and no others, from now on; 'none' for none.")
        private @Nullable List<String> nodes;

        @Option(names = "--host", paramLabel = "HOST", description = "The name or address in new files.")
        private @Nullable String host;

        @Option(
                names = "--port",
                paramLabel = "PORT",
                description = "Their UDP port, 51822 at first. Files with another one work no more.")
        private @Nullable Integer port;

        @Option(
                names = "--new-key",
                description = "Replace a key that was stolen. Every device needs the new public key.")
        private boolean newKey;

        @Mixin
        private ConfirmationPrompt confirmation = new ConfirmationPrompt();

        @Override
        public Integer call() throws IOException {
            if (newKey) {
                confirmation.require("Cut off every device until its file has the new key?");
            }
            JsonNode gateways = nodes == null && host == null && port == null && !newKey
                    ? client.call("GET", "/v1/gateways", null)
                    : client.call(
                            "PUT",
                            "/v1/gateways",
                            new SetGatewaysRequest(
                                    nodes == null ? null : NodeCommand.noneToEmpty(nodes), host, port, newKey));
            printer.print(gateways, () -> formatGateways(gateways));
            return 0;
        }
    }

    private static String formatGateways(JsonNode gateways) {
        GatewaySettings shared = decode(gateways, GatewayList.class).shared();
        return shared == null
                ? "There is no gateway yet; the first device makes the managers gateways.\n"
                : "Gateways     " + TableCells.join(gateways.path("nodes")) + "\nEndpoint     " + shared.endpoint()
                        + "\nPublic key   " + shared.key() + "\nName server  "
                        + shared.addresses().get(0) + "\n";
    }

    @Command(
            name = "import",
            description = "Let the gateways take the place of a WireGuard server. Its peers keep their files.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric device import /etc/wireguard/wg0.conf --gateway gw-1")
    static final class ImportCommand extends ApiCommand {
        private static final int MAX_BYTES = 4 << 20;

        /** The number of peers that fit in one request. */
        private static final int BATCH_SIZE = 150;

        @Parameters(paramLabel = "FILE", description = "The server's file, of wg-quick or wg-easy.")
        private Path file = Path.of("");

        @Option(
                names = "--gateway",
                paramLabel = "NODE",
                description = "A hub that gets the server's traffic; repeatable. The present gateways if left out.")
        private @Nullable List<String> nodes;

        @Option(
                names = "--host",
                paramLabel = "HOST",
                description = "The name or address in the files of later devices.")
        private @Nullable String host;

        @Option(
                names = "--no-exit",
                description = "Go on though the server led to the internet and the gateways do not.")
        private boolean noExit;

        @Override
        public Integer call() throws IOException {
            if (!Files.isRegularFile(file) || Files.size(file) > MAX_BYTES) {
                throw new IOException(file + " is no file of at most 4 MiB");
            }
            WgQuickServerConfig server =
                    WgQuickServerConfig.parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            int count = server.peers().size();
            JsonNode gateways = importBatch(server, 0);
            for (int imported = BATCH_SIZE; imported < count; imported += BATCH_SIZE) {
                printer.note(imported + " of " + count
                        + " peers are imported; if the rest fails, the same command goes on from here.");
                importBatch(server, imported);
            }
            printer.print(
                    gateways,
                    () -> formatGateways(gateways) + count
                            + " peers are devices now. Stop the old server, and let its UDP port " + server.port()
                            + " reach a gateway.\n");
            return 0;
        }

        private JsonNode importBatch(WgQuickServerConfig server, int offset) throws IOException {
            return client.call(
                    "POST",
                    "/v1/devices/import",
                    new DeviceImportRequest(
                            new SetGatewaysRequest(nodes, host, server.port(), null),
                            server.privateKey(),
                            server.pools(),
                            server.addresses(),
                            server.masquerades() && !noExit,
                            server.peers()
                                    .subList(
                                            offset,
                                            Math.min(
                                                    offset + BATCH_SIZE,
                                                    server.peers().size()))));
        }
    }
}
