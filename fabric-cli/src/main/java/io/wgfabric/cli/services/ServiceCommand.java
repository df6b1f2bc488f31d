package io.wgfabric.cli.services;

import io.wgfabric.agent.internal.local.AgentApiClient;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.cli.output.TableCellFormatter;
import io.wgfabric.cli.output.TextTable;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.LazySubcommands;
import io.wgfabric.cli.support.LocalNodeOptions;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code fabric service}. Operators define services through a manager, and nodes announce them locally. */
public @Command(
        name = "service",
        description = "Manage services: one DNS name for the healthy nodes of a tag.",
        footer = {"  fabric service set orders --tag orders", "  fabric service announce orders"}) @LazySubcommands({
    ServiceCommand.ListCommand.class,
    ServiceCommand.SetCommand.class,
    ServiceCommand.RemoveCommand.class,
    ServiceCommand.AnnounceCommand.class,
    ServiceCommand.WithdrawCommand.class
}) final class ServiceCommand {
    private static final String NAME_DESCRIPTION = "Service name without the domain, e.g. orders.";

    @Command(
            name = "list",
            aliases = "ls",
            description = "List services and their healthy replicas.",
            footer = "  fabric service list -o json")
    static final class ListCommand extends AbstractApiCommand {
        @Override
        protected void run() throws IOException {
            printer.print(client.api().services().list(), services -> {
                TextTable table = new TextTable("NAME", "TAG", "REPLICAS");
                services.forEach(service ->
                        table.row(service.name(), service.tag(), TableCellFormatter.join(service.replicas())));
                return table.toString();
            });
        }
    }

    @Command(
            name = "set",
            description = "Create a service, or change its tag.",
            footer = "  fabric service set orders --tag orders")
    static final class SetCommand extends AbstractApiCommand {
        @Parameters(paramLabel = "NAME", description = NAME_DESCRIPTION)
        private String name = "";

        @Option(
                names = "--tag",
                required = true,
                paramLabel = "TAG",
                description = "Tag that a node needs to be a replica, e.g. orders.")
        private String tag = "";

        @Override
        protected void run() throws IOException {
            printer.print(
                    client.api().services().set(name, tag),
                    service -> "Nodes with the tag " + tag + " can now announce " + name + ".\n");
        }
    }

    @Command(
            name = "remove",
            aliases = "rm",
            description = "Remove a service.",
            footer = "  fabric service remove orders")
    static final class RemoveCommand extends AbstractApiCommand {
        @Parameters(paramLabel = "NAME", description = NAME_DESCRIPTION)
        private String name = "";

        @Override
        protected void run() throws IOException {
            client.api().services().remove(name);
            printer.printValue(Map.of("removed", name), () -> "Removed service " + name + ".\n");
        }
    }

    @Command(
            name = "announce",
            description = "Make this node a replica of a service, once its application is ready. This lasts until"
                    + " the host reboots or, on a userspace peer, until the peer stops.",
            footer = "  fabric service announce orders")
    static final class AnnounceCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Parameters(paramLabel = "NAME", description = NAME_DESCRIPTION)
        private String name = "";

        @Override
        public Integer call() throws IOException {
            new AgentApiClient(nodeOptions.agentStore()).announce(new NodeName(name));
            nodeOptions.println("This node is now a replica of " + name + ".");
            return 0;
        }
    }

    @Command(
            name = "withdraw",
            description = "Take this node out of a service, and wait until clients no longer resolve it.",
            footer = "  fabric service withdraw orders")
    static final class WithdrawCommand implements Callable<Integer> {
        @Mixin
        private LocalNodeOptions nodeOptions = new LocalNodeOptions();

        @Parameters(paramLabel = "NAME", description = NAME_DESCRIPTION)
        private String name = "";

        @Override
        public Integer call() throws IOException {
            new AgentApiClient(nodeOptions.agentStore()).withdraw(new NodeName(name));
            nodeOptions.println("This node is no longer a replica of " + name + ".");
            return 0;
        }
    }
}
