package io.wgfabric.cli.nodes;

import io.wgfabric.api.Fabric;
import io.wgfabric.api.nodes.NodeInfo;
import io.wgfabric.api.nodes.NodeOwner;
import io.wgfabric.cli.output.TimeFormat;
import io.wgfabric.cli.support.AbstractApiCommand;
import io.wgfabric.cli.support.RolloutOption;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code fabric node} for the nodes of users. */
final class NodeOwnerCommands {
    private NodeOwnerCommands() {}

    @Command(
            name = "set-owner",
            description = "Give a peer or device another owner. It gets that user's access and a new sign-in period.",
            footer = {"  fabric node set-owner laptop-7 bob", "  fabric node set-owner kiosk-1 --none"})
    static final class SetOwnerCommand extends AbstractApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name or ID.")
        private String node = "";

        @Parameters(
                index = "1",
                arity = "0..1",
                paramLabel = "USER",
                description = "ID or approved name of the new owner.")
        private @Nullable String owner;

        @Option(names = "--none", description = "Leave the node without an owner, so that it no longer expires.")
        private boolean none;

        @Mixin
        private RolloutOption rollout = new RolloutOption();

        @Override
        protected void run() throws IOException {
            if (none == (owner != null)) {
                throw new IllegalArgumentException("specify either a user or --none");
            }
            Fabric api = client.api();
            printer.print(
                    owner == null ? api.nodes().removeOwner(node) : api.nodes().setOwner(node, owner),
                    NodeOwnerCommands::format);
            rollout.report(api, printer);
        }
    }

    @Command(
            name = "set-expiry",
            description = "Extend or end the sign-in of a user's node. The owner can still renew the node.",
            footer = {"  fabric node set-expiry alice-phone 14d", "  fabric node set-expiry alice-phone now"})
    static final class SetExpiryCommand extends AbstractApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name or ID.")
        private String node = "";

        @Parameters(
                index = "1",
                paramLabel = "DURATION",
                description = "Time from now until the node expires, at most signIn.nodes.expiry, or 'now'.")
        private String duration = "";

        @Mixin
        private RolloutOption rollout = new RolloutOption();

        @Override
        protected void run() throws IOException {
            Duration ttl = duration.equals("now") ? Duration.ZERO : TimeFormat.parseDuration(duration);
            Fabric api = client.api();
            printer.print(api.nodes().setExpiry(node, ttl), NodeOwnerCommands::format);
            if (ttl.isZero()) {
                warnAboutIsolation(api, "expiry", List.of(node));
            }
            rollout.report(api, printer);
        }
    }

    private static String format(NodeInfo node) {
        NodeOwner owner = node.enrollment().owner();
        if (owner == null) {
            return "Node " + node.name() + " has no owner.\n";
        }
        String expiry = owner.expires() == null
                ? "does not expire"
                : node.lifecycle().status().equals(NodeInfo.Status.EXPIRED.text())
                        ? "has expired"
                        : "expires at " + owner.expires().truncatedTo(ChronoUnit.SECONDS);
        return "Node " + node.name() + " belongs to " + owner.name() + ", and " + expiry + ".\n";
    }
}
