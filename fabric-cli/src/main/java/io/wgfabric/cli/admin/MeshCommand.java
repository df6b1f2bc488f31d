package io.wgfabric.cli.admin;

import io.wgfabric.api.node.Topology;
import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.Subcommands;
import io.wgfabric.core.wire.ApiRequests;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;
import tools.jackson.databind.JsonNode;

/** Implements {@code fabric mesh}, which manages cluster-wide mesh settings. */
@Command(
        name = "mesh",
        description = "Manage mesh settings: topology, automatic key rotation and pre-shared keys.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric mesh show", "  fabric mesh set --rotate-every 30d"})
@Subcommands({MeshCommand.ShowCommand.class, MeshCommand.SetCommand.class})
public final class MeshCommand {
    private static final String PATH = "/v1/mesh";

    public static final class TopologyConverter implements ITypeConverter<Topology> {
        @Override
        public Topology convert(String text) {
            try {
                return Topology.parse(text);
            } catch (IllegalArgumentException e) {
                throw new TypeConversionException(String.valueOf(e.getMessage()));
            }
        }
    }

    /** Converts a duration, or {@code never} to zero. */
    static final class RotationIntervalConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) throws Exception {
            return text.equals("never") ? Duration.ZERO : new TimeFormat.DurationConverter().convert(text);
        }
    }

    /** An on/off option value. Picocli would treat a boolean as a flag without a value. */
    private enum Toggle {
        ON,
        OFF
    }

    static final class ToggleConverter implements ITypeConverter<Toggle> {
        @Override
        public Toggle convert(String text) {
            return switch (text) {
                case "on" -> Toggle.ON;
                case "off" -> Toggle.OFF;
                default -> throw new TypeConversionException("must be 'on' or 'off'");
            };
        }
    }

    @Command(
            name = "show",
            description = "Show the topology, hubs, key rotation interval and pre-shared key setting.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric mesh show -o json")
    static final class ShowCommand extends ApiCommand {
        @Override
        public Integer call() throws IOException {
            JsonNode mesh = client.call("GET", PATH, null);
            printer.print(mesh, () -> format(mesh));
            return 0;
        }
    }

    @Command(
            name = "set",
            description = "Change mesh settings. Omitted settings are unchanged, and tunnels"
                    + " that remain in the topology are not interrupted.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric mesh set --topology hub         route peer traffic through the hubs",
                "  fabric mesh set --rotate-every 30d     rotate node keys monthly",
                "  fabric mesh set --rotate-every never",
                "  fabric mesh set --pre-shared-keys on   takes effect as node keys rotate",
            })
    static final class SetCommand extends ApiCommand {
        @Option(
                names = "--topology",
                paramLabel = "mesh|hub",
                converter = TopologyConverter.class,
                description = "Topology: mesh (a tunnel between every pair of nodes) or hub (hub-and-spoke).")
        private @Nullable Topology topology;

        @Option(
                names = "--rotate-every",
                paramLabel = "DURATION",
                converter = RotationIntervalConverter.class,
                description = "Interval for automatic WireGuard key rotation, e.g. 12h or 30d, or 'never'.")
        private @Nullable Duration rotateEvery;

        @Option(
                names = "--pre-shared-keys",
                paramLabel = "on|off",
                converter = ToggleConverter.class,
                description =
                        "Add a pre-shared key (PSK) to every tunnel. Requires all agents to run this version or newer.")
        private @Nullable Toggle presharedKeys;

        @Override
        public Integer call() throws IOException {
            boolean settingsChanged = topology != null || rotateEvery != null;
            ApiRequests.SetPresharedKeysRequest pskRequest =
                    presharedKeys == null ? null : new ApiRequests.SetPresharedKeysRequest(presharedKeys == Toggle.ON);
            if (settingsChanged && pskRequest != null) {
                var unused = updateSettings();
            }
            JsonNode mesh =
                    pskRequest == null ? updateSettings() : client.call("PUT", PATH + "/preshared-keys", pskRequest);
            printer.print(mesh, () -> format(mesh));
            return 0;
        }

        private JsonNode updateSettings() throws IOException {
            JsonNode current = client.call("GET", PATH, null);
            String newTopology = topology == null ? current.path("topology").asString() : topology.text();
            JsonNode currentInterval = current.path("rotateEverySeconds");
            long seconds = rotateEvery == null ? currentInterval.asLong(0) : rotateEvery.toSeconds();
            return client.call(
                    "PUT", PATH, new ApiRequests.MeshSettingsRequest(newTopology, seconds > 0 ? seconds : null));
        }
    }

    private static String format(JsonNode mesh) {
        JsonNode seconds = mesh.path("rotateEverySeconds");
        long pendingNodes = mesh.path("toBeRotated").asLong();
        return "Topology      " + mesh.path("topology").asString() + '\n' + "Hubs          "
                + TableCells.join(mesh.path("hubs")) + '\n' + "Key rotation  "
                + (seconds.isMissingNode()
                        ? "on demand"
                        : "every " + TimeFormat.formatDuration(Duration.ofSeconds(seconds.asLong())))
                + '\n' + "PSKs          " + (mesh.path("presharedKeys").asBoolean() ? "on" : "off")
                + (pendingNodes == 0 ? "" : ", " + pendingNodes + " nodes pending key rotation") + '\n';
    }
}
