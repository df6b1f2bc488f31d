package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.operators;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.self;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.system;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.CommandDefinition;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands for subnet routes and hubs. */
public final class RouteCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("set-hub/1", SetHub.class, c -> operators(c.node()), SubnetRoutingHandler::setHub),
            define("bypass-hub/1", BypassHub.class, c -> system(c.node()), SubnetRoutingHandler::bypass),
            define("advertise-routes/1", AdvertiseRoutes.class, c -> self(c.node()), SubnetRoutingHandler::advertise),
            define("approve-routes/1", ApproveRoutes.class, c -> operators(c.node()), SubnetRoutingHandler::approve),
            define("set-tag-routes/1", SetTagRoutes.class, c -> admins(TagRouteHandler.SUBJECT), TagRouteHandler::set),
            define(
                    "activate-router/1",
                    ActivateRouter.class,
                    c -> system(c.node()),
                    SubnetRoutingHandler::activateRouter));

    private RouteCommands() {}

    /**
     * Sets whether a node is a hub, which forwards traffic between other nodes. A node without a reachable endpoint
     * cannot become a hub.
     */
    public record SetHub(NodeId node, boolean hub) implements Command {
        public SetHub {
            Objects.requireNonNull(node);
        }
    }

    /** A command that takes a hub node out of service or puts it back. Other hubs carry the traffic meanwhile. */
    public record BypassHub(NodeId node, boolean bypassed) implements Command {
        public BypassHub {
            Objects.requireNonNull(node);
        }
    }

    /** Sets the subnet routes that a node advertises. A route carries no traffic until it is approved. */
    public record AdvertiseRoutes(NodeId node, List<Prefix> routes) implements Command {
        public AdvertiseRoutes {
            Objects.requireNonNull(node);
            routes = List.copyOf(routes);
        }
    }

    /**
     * Sets which of a node's advertised subnet routes are approved. Other nodes send traffic for those subnets through
     * it. Routes that are not listed lose their approval.
     *
     * @param sameSite whether routes that overlap those of other nodes lead to the same site. This node
     *     then becomes a standby for any route that another node actively serves
     */
    public record ApproveRoutes(
            NodeId node,
            List<Prefix> routes,
            boolean sameSite,
            @Nullable String ifMatch) implements Command {
        public ApproveRoutes(NodeId node, List<Prefix> routes, boolean sameSite) {
            this(node, routes, sameSite, null);
        }

        public ApproveRoutes {
            Objects.requireNonNull(node);
            routes = List.copyOf(routes);
        }

        /** Creates a command that approves a node's subnet routes. They must not overlap another node's routes. */
        public ApproveRoutes(NodeId node, List<Prefix> routes) {
            this(node, routes, false);
        }
    }

    /** Sets the routes that are approved for the nodes with a tag. An empty list removes the tag's entry. */
    public record SetTagRoutes(String tag, List<Prefix> routes) implements Command {
        public SetTagRoutes {
            Objects.requireNonNull(tag);
            routes = List.copyOf(routes);
        }
    }

    /** Makes a standby router the active router for a subnet. Only the system actor submits this command. */
    public record ActivateRouter(NodeId node, Prefix route) implements Command {
        public ActivateRouter {
            Objects.requireNonNull(node);
            Objects.requireNonNull(route);
        }
    }
}
