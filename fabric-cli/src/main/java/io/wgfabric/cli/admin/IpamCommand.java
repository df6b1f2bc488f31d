package io.wgfabric.cli.admin;

import static io.wgfabric.cli.support.ClientOptions.encode;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.cli.output.TableCells;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.ApiCommand;
import io.wgfabric.cli.support.PoolOptions;
import io.wgfabric.cli.support.Subcommands;
import io.wgfabric.core.wire.ApiRequests;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** Implements {@code fabric ipam}, which manages address pools and reservations. */
@Command(
        name = "ipam",
        description = "Manage IP address pools and reservations.",
        footerHeading = "%nExamples:%n",
        footer = {"  fabric ipam list", "  fabric ipam reserve 10.120.0.9 --for db-1"})
@Subcommands({
    IpamCommand.ListCommand.class,
    IpamCommand.ReserveCommand.class,
    IpamCommand.ReleaseCommand.class,
    IpamCommand.AddPoolCommand.class
})
public final class IpamCommand {

    /** Base class of the subcommands that call the IPAM API. */
    abstract static class IpamSubcommand extends ApiCommand {
        JsonNode list(String resource) throws IOException {
            return client.list("/v1/ipam/" + resource);
        }

        JsonNode call(String method, String resource, @Nullable Object body) throws IOException {
            return client.call(method, "/v1/ipam/" + resource, body);
        }
    }

    @Command(
            name = "list",
            aliases = "ls",
            description = "List address pools, and the addresses that are leased, reserved or in cool-down.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric ipam list -o json")
    static final class ListCommand extends IpamSubcommand {
        @Override
        public Integer call() throws IOException {
            ObjectNode ipam = JsonNodeFactory.instance.objectNode();
            ipam.set("pools", list("pools"));
            ipam.set("addresses", list("addresses"));
            printer.print(ipam, () -> table(ipam));
            return 0;
        }

        private static String table(JsonNode ipam) {
            TextTable pools = new TextTable("POOL", "SIZE", "LEASED", "RESERVED", "COOLDOWN");
            for (JsonNode pool : ipam.path("pools")) {
                pools.row(
                        pool.path("pool").asString(),
                        pool.path("size").asString(),
                        pool.path("leased").asString(),
                        pool.path("reserved").asString(),
                        pool.path("resting").asString());
            }
            Instant now = Instant.now();
            TextTable addresses = new TextTable("ADDRESS", "STATE", "NODE", "RESERVED FOR", "AVAILABLE");
            for (JsonNode row : ipam.path("addresses")) {
                addresses.row(
                        row.path("address").asString(),
                        TableCells.label(row.path("state").asString()),
                        TableCells.text(row, "name"),
                        row.path("reservedFor").isString()
                                ? TableCells.text(row, "reservedFor")
                                : TableCells.text(row, "token"),
                        TimeFormat.formatRelative(row.path("usableFrom").asString(""), now));
            }
            return pools + "\n" + addresses;
        }
    }

    @Command(
            name = "reserve",
            description = "Reserve an address for a node: its current holder, or the next node to join with that name.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric ipam reserve 10.120.0.9 --for db-1")
    static final class ReserveCommand extends IpamSubcommand {
        @Parameters(
                paramLabel = "IP",
                converter = TokenCommand.AddressConverter.class,
                description = "IP address in one of the pools.")
        private Address address = Address.parse("0.0.0.0");

        @Option(
                names = "--for",
                required = true,
                paramLabel = "NAME",
                description = "Name of the node to reserve the address for.")
        private String name = "";

        @Override
        public Integer call() throws IOException {
            NodeName node = new NodeName(name);
            JsonNode row = call("POST", "reservations", new ApiRequests.ReserveAddressRequest(address, node));
            printer.print(row, () -> "Reserved address " + address + " for node " + node + ".\n");
            return 0;
        }
    }

    @Command(
            name = "release",
            description = "Remove an address reservation, or end the cool-down of an unreserved address early.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric ipam release 10.120.0.9")
    static final class ReleaseCommand extends IpamSubcommand {
        @Parameters(
                paramLabel = "IP",
                converter = TokenCommand.AddressConverter.class,
                description = "IP address in one of the pools.")
        private Address address = Address.parse("0.0.0.0");

        @Override
        public Integer call() throws IOException {
            JsonNode row = call("DELETE", "addresses/" + encode(address.toString()), null);
            printer.print(
                    row,
                    () -> "Released address " + address + "; it is now "
                            + TableCells.label(TableCells.text(row, "state")) + ".\n");
            return 0;
        }
    }

    @Command(
            name = "add-pool",
            description = "Add an address pool. It is used once the earlier pools are exhausted.",
            footerHeading = "%nExamples:%n",
            footer = "  fabric ipam add-pool 100.65.0.0/16")
    static final class AddPoolCommand extends IpamSubcommand {
        @Parameters(
                paramLabel = "CIDR",
                converter = PoolOptions.PrefixConverter.class,
                description = "Prefix within 10/8, 172.16/12, 192.168/16, 100.64/10"
                        + " or fd00::/8. Must not overlap another pool.")
        private @Nullable Prefix pool;

        @Override
        public Integer call() throws IOException {
            JsonNode response = call("POST", "pools", new ApiRequests.AddPoolRequest(pool));
            printer.print(
                    response,
                    () -> "Added pool " + pool + " with "
                            + response.path("size").asString() + " addresses.\n");
            return 0;
        }
    }
}
