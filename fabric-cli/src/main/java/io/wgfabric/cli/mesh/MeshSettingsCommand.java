package io.wgfabric.cli.mesh;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.internal.state.Topology;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import io.wgfabric.manager.client.ManagerResponse;
import io.wgfabric.manager.internal.client.RestFabricClient;
import io.wgfabric.manager.internal.rest.messages.ApiRequests;
import io.wgfabric.manager.internal.rest.messages.ApiResponses.MeshResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Implements {@code fabric mesh}, which manages cluster-wide mesh settings. */
@Command(
        name = "mesh",
        description = "Manage mesh settings: topology, key rotation, relay rate, MTU, flow logs and pre-shared keys.",
        footer = {"  fabric mesh show", "  fabric mesh set --rotate-every 30d"})
@LazySubcommands({MeshSettingsCommand.ShowCommand.class, MeshSettingsCommand.SetCommand.class})
public final class MeshSettingsCommand {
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

    @Command(name = "show", description = "Show the mesh settings and the hubs.", footer = "  fabric mesh show -o json")
    static final class ShowCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().getMesh(), MeshSettingsCommand::format);
        }
    }

    @Command(
            name = "set",
            description = "Change mesh settings. Omitted settings keep their current values."
                    + " Tunnels that are still needed stay up.",
            footer = {
                "  fabric mesh set --topology hub         route peer traffic through the hubs",
                "  fabric mesh set --rotate-every 30d     rotate node keys monthly",
                "  fabric mesh set --rotate-every never",
                "  fabric mesh set --pre-shared-keys on   takes effect as node keys rotate",
            })
    static final class SetCommand extends AbstractApiCommand {
        @Option(
                names = "--topology",
                paramLabel = "mesh|hub",
                converter = TopologyConverter.class,
                description = "Topology: mesh (any two nodes connect on demand) or hub (hub-and-spoke).")
        private @Nullable Topology topology;

        @Option(
                names = "--rotate-every",
                paramLabel = "DURATION",
                converter = RotationIntervalConverter.class,
                description = "Interval for automatic WireGuard key rotation, e.g. 12h or 30d, or 'never'.")
        private @Nullable Duration rotateEvery;

        @Option(
                names = "--relay-rate",
                paramLabel = "RATE",
                converter = RelayRateFormat.class,
                description = "Bandwidth that each manager's relay divides among the nodes, e.g. 50mbit or 2gbit."
                        + " With 'off', nodes without a direct path cannot connect. Initially 1gbit.")
        private @Nullable Integer relayMbps;

        @Option(
                names = "--mtu",
                paramLabel = "BYTES",
                description = "Upper bound of the overlay MTU, from 1280 to 8920 (for jumbo frames)."
                        + " Nodes use less on narrower paths. Initially 1420.")
        private @Nullable Integer mtu;

        @Option(
                names = "--pre-shared-keys",
                paramLabel = "on|off",
                converter = ToggleConverter.class,
                description = "Add a pre-shared key (PSK) to every tunnel. This rotates the keys of all nodes.")
        private @Nullable Toggle presharedKeys;

        @Option(
                names = "--flow-logs",
                paramLabel = "on|off",
                converter = ToggleConverter.class,
                description = "Record the connections of all nodes, for 'fabric flows'. Initially off.")
        private @Nullable Toggle flowLogs;

        @Override
        protected void run() throws IOException {
            RestFabricClient api = client.api();
            if (presharedKeys != null
                    && Stream.of(topology, rotateEvery, relayMbps, mtu, flowLogs)
                            .anyMatch(Objects::nonNull)) {
                updateSettings(api);
            }
            printer.print(
                    presharedKeys == null ? updateSettings(api) : api.setPresharedKeys(presharedKeys == Toggle.ON),
                    MeshSettingsCommand::format);
        }

        private ManagerResponse<MeshResponse> updateSettings(RestFabricClient api) {
            MeshResponse current = api.getMesh().value();
            String newTopology = topology == null ? current.topology() : topology.text();
            long seconds = rotateEvery == null
                    ? Objects.requireNonNullElse(current.rotateEverySeconds(), 0L)
                    : rotateEvery.toSeconds();
            return api.setMesh(
                    new ApiRequests.MeshSettingsRequest(
                            newTopology,
                            seconds > 0 ? seconds : null,
                            Objects.requireNonNullElse(relayMbps, current.relayMbps()),
                            Objects.requireNonNullElse(mtu, current.mtu()),
                            flowLogs == null ? current.flowLogs() : flowLogs == Toggle.ON),
                    current.etag());
        }
    }

    private static String format(MeshResponse mesh) {
        Long seconds = mesh.rotateEverySeconds();
        long pendingNodes = mesh.pendingRotations();
        return "Topology      " + mesh.topology() + "\nHubs          " + TableCellFormatter.join(mesh.hubs())
                + "\nKey rotation  "
                + (seconds == null ? "on demand" : "every " + TimeFormat.formatDuration(Duration.ofSeconds(seconds)))
                + "\nRelay rate    " + RelayRateFormat.format(mesh.relayMbps()) + "\nMTU           " + mesh.mtu()
                + "\nFlow logs     " + (mesh.flowLogs() ? "on" : "off")
                + "\nPSKs          "
                + (mesh.presharedKeys() ? "on" : "off")
                + (pendingNodes == 0 ? "" : ", " + pluralize(pendingNodes, "node") + " pending key rotation") + '\n';
    }
}
