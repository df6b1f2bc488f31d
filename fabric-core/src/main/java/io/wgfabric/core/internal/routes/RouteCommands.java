package io.wgfabric.core.internal.routes;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionRequirement.operators;
import static io.wgfabric.core.internal.state.PermissionRequirement.self;
import static io.wgfabric.core.internal.state.PermissionRequirement.system;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.gateways.GatewayGuard;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.EntityTags;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The commands for subnet routes and hubs. */
public final class RouteCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("set-hub/1", SetHub.class)
                    .permission(c -> operators(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(GatewayGuard.keepingDevices(SubnetRoutingHandler::setHub)),
            define("bypass-hub/1", BypassHub.class)
                    .permission(c -> system(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.ROUTINE)
                    .handler(SubnetRoutingHandler::bypass),
            define("advertise-routes/1", AdvertiseRoutes.class)
                    .permission(c -> self(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.ROUTINE)
                    .handler(GatewayGuard.keepingDevices(SubnetRoutingHandler::advertise)),
            define("approve-routes/1", ApproveRoutes.class)
                    .permission(c -> operators(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .precondition((tx, c) -> EntityTags.checkNode(tx, c.node(), c.ifMatch()))
                    .audit(AuditClass.MAIN)
                    .handler(SubnetRoutingHandler::approve),
            define("set-tag-routes/1", SetTagRoutes.class)
                    .permission(_ -> admins(TagRouteHandler.SUBJECT))
                    .assignsTags(c -> List.of(c.tag()))
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(TagRouteHandler::set),
            define("activate-router/1", ActivateRouter.class)
                    .permission(c -> system(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.ROUTINE)
                    .handler(SubnetRoutingHandler::activateRouter));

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
