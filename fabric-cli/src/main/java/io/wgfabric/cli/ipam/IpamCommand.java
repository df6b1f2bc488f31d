package io.wgfabric.cli.ipam;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.ipam.AddressAllocationInfo;
import io.wgfabric.api.ipam.PoolUsage;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.output.ResponseJson;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.AddressPoolOptions;
import io.wgfabric.cli.support.LazySubcommands;
import io.wgfabric.cli.tokens.TokenCommand;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code fabric ipam}, which manages address pools and reservations. */
@Command(
        name = "ipam",
        description = "Manage IP address pools and reservations.",
        footer = {"  fabric ipam list", "  fabric ipam reserve 10.120.0.9 --for db-1"})
@LazySubcommands({
    IpamCommand.ListCommand.class,
    IpamCommand.ReserveCommand.class,
    IpamCommand.ReleaseCommand.class,
    IpamCommand.AddPoolCommand.class,
    IpamCommand.RemovePoolCommand.class
})
public final class IpamCommand {

    @Command(
            name = "list",
            aliases = "ls",
            description = "List address pools, and the addresses that are in use, reserved or recently freed.",
            footer = "  fabric ipam list -o json")
    static final class ListCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            Fabric api = client.api();
            List<PoolUsage> pools = api.ipam().pools();
            List<AddressAllocationInfo> addresses = api.ipam().addresses();
            ObjectNode ipam = JsonNodeFactory.instance.objectNode();
            ipam.set("pools", ResponseJson.of(pools));
            ipam.set("addresses", ResponseJson.of(addresses));
            printer.print(ipam, () -> table(pools, addresses));
        }

        private static String table(List<PoolUsage> poolRows, List<AddressAllocationInfo> addressRows) {
            TextTable pools = new TextTable("POOL", "SIZE", "LEASED", "RESERVED", "COOLDOWN");
            for (PoolUsage pool : poolRows) {
                pools.row(pool.pool(), pool.size(), pool.leased(), pool.reserved(), pool.cooldown());
            }
            Instant now = Instant.now();
            TextTable addresses = new TextTable("ADDRESS", "STATE", "NODE", "RESERVED FOR", "AVAILABLE");
            for (AddressAllocationInfo row : addressRows) {
                addresses.row(
                        row.address(),
                        row.state().text(),
                        TableCellFormatter.text(row.name()),
                        TableCellFormatter.text(row.reservedFor() == null ? row.token() : row.reservedFor()),
                        TimeFormat.formatRelative(row.usableFrom(), now));
            }
            return pools + "\n" + addresses;
        }
    }

    @Command(
            name = "reserve",
            description = "Reserve an IP address for the node with a given name, even before that node joins.",
            footer = "  fabric ipam reserve 10.120.0.9 --for db-1")
    static final class ReserveCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "IP",
                converter = TokenCommand.AddressConverter.class,
                description = "IP address to reserve. Must be in one of the cluster's pools.")
        private Address address = Address.parse("0.0.0.0");

        @Option(
                names = "--for",
                required = true,
                paramLabel = "NAME",
                description = "Name of the node to reserve the address for.")
        private String name = "";

        @Override
        protected void run() throws IOException {
            NodeName node = NodeName.parse(name);
            printer.print(
                    client.api().ipam().reserve(node.text(), address.toString()),
                    row -> "Reserved address " + address + " for node " + node + ".\n");
        }
    }

    @Command(
            name = "release",
            description = "Remove an address reservation, or make a recently freed address reusable immediately.",
            footer = "  fabric ipam release 10.120.0.9")
    static final class ReleaseCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "IP",
                converter = TokenCommand.AddressConverter.class,
                description = "Reserved or recently freed IP address.")
        private Address address = Address.parse("0.0.0.0");

        @Override
        protected void run() throws IOException {
            printer.print(
                    client.api().ipam().release(address.toString()),
                    row -> "Released address " + address + "; it is now "
                            + row.state().text() + ".\n");
        }
    }

    @Command(
            name = "add-pool",
            description = "Add an address pool. It is used once the earlier pools are exhausted.",
            footer = "  fabric ipam add-pool 100.65.0.0/16")
    static final class AddPoolCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "CIDR",
                converter = AddressPoolOptions.PrefixConverter.class,
                description = "CIDR of the new address pool, within 10/8, 172.16/12, 192.168/16, 100.64/10"
                        + " or fd00::/8. Must not overlap another pool.")
        private @Nullable Prefix pool;

        @Override
        protected void run() throws IOException {
            printer.print(
                    client.api().ipam().addPool(Objects.requireNonNull(pool).toString()),
                    added -> "Added pool " + pool + " with " + added.size() + " addresses.\n");
        }
    }

    @Command(
            name = "remove-pool",
            description = "Remove an address pool in which no address is leased or reserved.",
            footer = "  fabric ipam remove-pool 100.65.0.0/16")
    static final class RemovePoolCommand extends AbstractApiCommand {
        @Parameters(
                paramLabel = "CIDR",
                converter = AddressPoolOptions.PrefixConverter.class,
                description = "CIDR of the pool, as shown by 'fabric ipam list'.")
        private @Nullable Prefix pool;

        @Override
        protected void run() throws IOException {
            client.api().ipam().removePool(Objects.requireNonNull(pool).toString());
            printer.printValue(Map.of(), () -> "Removed pool " + pool + ".\n");
        }
    }
}
