package io.wgfabric.javalin.cli;

import io.wgfabric.api.Topology;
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
        description = "Show and change the topology, how often keys are rotated unasked, and pre-shared keys.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric mesh show", "  fabric mesh set --rotate-every 30d"})
@Subcommands({MeshCommand.ShowCommand.class, MeshCommand.SetCommand.class})
final class MeshCommand {
    private static final String PATH = "/v1/mesh";

    static final class TopologyConverter implements ITypeConverter<Topology> {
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
                default -> throw new TypeConversionException("it is on or off");
            };
        }
    }

    @Command(
            name = "show",
            description = "Show the topology, its hubs, how often keys are rotated unasked, and pre-shared keys.",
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
            description = "Change it; what is left out stays as it is. Tunnels that both sides keep are not touched.",
            footerHeading = "%nExamples:%n",
            footer = {
                "  fabric mesh set --topology hub         peers talk through the hubs",
                "  fabric mesh set --rotate-every 30d     each node gets new keys once a month",
                "  fabric mesh set --rotate-every never",
                "  fabric mesh set --pre-shared-keys on   as nodes get new keys",
            })
    static final class SetCommand extends ApiCommand {
        @Option(
                names = "--topology",
                paramLabel = "mesh|hub",
                converter = TopologyConverter.class,
                description = "Who has a tunnel with whom: each with each, or all with the hubs.")
        private @Nullable Topology topology;

        @Option(
                names = "--rotate-every",
                paramLabel = "TIME",
                converter = RotationIntervalConverter.class,
                description = "Rotate the keys of a node once they are so old, such as 12h or 30d; or never.")
        private @Nullable Duration rotateEvery;

        @Option(
                names = "--pre-shared-keys",
                paramLabel = "on|off",
                converter = ToggleConverter.class,
                description = "Give each pair a pre-shared key, too. Every agent has to be of this version or newer.")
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
        return "Topology      " + mesh.path("topology").asString() + '\n'
                + "Hubs          " + TableCells.join(mesh.path("hubs")) + '\n'
                + "Keys rotated  "
                + (seconds.isMissingNode()
                        ? "when asked for"
                        : "after " + TimeFormat.formatDuration(Duration.ofSeconds(seconds.asLong())))
                + '\n'
                + "Pre-shared    " + (mesh.path("presharedKeys").asBoolean() ? "on" : "off")
                + (pendingNodes == 0 ? "" : ", " + pendingNodes + " nodes have yet to get keys for it")
                + '\n';
    }
}
