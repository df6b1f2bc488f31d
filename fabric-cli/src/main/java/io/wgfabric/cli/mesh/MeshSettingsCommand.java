package io.wgfabric.cli.mesh;

import static io.wgfabric.cli.output.CountFormat.pluralize;

import io.wgfabric.api.FabricException;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.mesh.MeshApi;
import io.wgfabric.api.mesh.MeshApi.MeshStatus;
import io.wgfabric.api.mesh.MeshSettings;
import io.wgfabric.api.mesh.MeshSettings.Topology;
import io.wgfabric.api.mesh.MeshSettingsBuilder;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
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
    enum Toggle {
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
            printer.print(client.api().mesh().get(), MeshSettingsCommand::format);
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
            MeshApi mesh = client.api().mesh();
            MeshStatus status = mesh.get();
            MeshSettings desired = applyOptions(status.settings());
            if (presharedKeys == null || !desired.equals(status.settings())) {
                status = mesh.set(desired, status.etag());
            }
            if (presharedKeys != null) {
                status = mesh.setPresharedKeys(presharedKeys == Toggle.ON);
            }
            printer.print(status, MeshSettingsCommand::format);
        }

        private MeshSettings applyOptions(MeshSettings current) {
            MeshSettingsBuilder changed = current.with();
            Optional.ofNullable(topology).ifPresent(changed::topology);
            Optional.ofNullable(rotateEvery)
                    .ifPresent(age -> changed.rotateEverySeconds(age.toSeconds() > 0 ? age.toSeconds() : null));
            Optional.ofNullable(relayMbps).ifPresent(changed::relayMbps);
            Optional.ofNullable(mtu).ifPresent(changed::mtu);
            Optional.ofNullable(flowLogs).ifPresent(toggle -> changed.flowLogs(toggle == Toggle.ON));
            try {
                return changed.build();
            } catch (IllegalArgumentException e) {
                // A value beyond the cluster's limits is a rejection, not a usage error.
                throw new FabricException(ProblemType.INVALID, String.valueOf(e.getMessage()), e);
            }
        }
    }

    private static String format(MeshStatus mesh) {
        MeshSettings settings = mesh.settings();
        Duration rotateEvery = settings.rotateEvery();
        long pendingNodes = mesh.pendingRotations();
        return "Topology      " + settings.topology().text() + "\nHubs          " + TableCellFormatter.join(mesh.hubs())
                + "\nKey rotation  "
                + (rotateEvery == null ? "on demand" : "every " + TimeFormat.formatDuration(rotateEvery))
                + "\nRelay rate    " + RelayRateFormat.format(settings.relayMbps()) + "\nMTU           "
                + settings.mtu()
                + "\nFlow logs     " + (settings.flowLogs() ? "on" : "off")
                + "\nPSKs          "
                + (mesh.presharedKeys() ? "on" : "off")
                + (pendingNodes == 0 ? "" : ", " + pluralize(pendingNodes, "node") + " pending key rotation") + '\n';
    }
}
