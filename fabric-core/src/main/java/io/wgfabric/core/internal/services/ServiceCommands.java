package io.wgfabric.core.internal.services;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.operators;
import static io.wgfabric.core.internal.state.PermissionRequirement.system;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.internal.ClusterLimits;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import java.util.List;
import java.util.Objects;

/** The commands for services. */
public final class ServiceCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("set-service/1", SetService.class)
                    .permission(c -> operators(c.name()))
                    .assignsTags(c -> List.of(c.tag()))
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(ServiceHandler::setService),
            define("remove-service/1", RemoveService.class)
                    .permission(c -> operators(c.name()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(ServiceHandler::removeService),
            define("set-node-services/1", SetNodeServices.class)
                    .permission(c -> system(c.node()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.ROUTINE)
                    .handler(ServiceHandler::setNodeServices));

    private ServiceCommands() {}

    /** Creates a service, or changes its tag. */
    public record SetService(NodeName name, String tag) implements Command {
        public SetService {
            Objects.requireNonNull(name);
            Objects.requireNonNull(tag);
        }
    }

    /** Removes a service. No node can choose its name afterwards. */
    public record RemoveService(NodeName name) implements Command {
        public RemoveService {
            Objects.requireNonNull(name);
        }
    }

    /** Lists a node as a replica of exactly these services, as far as it is eligible. */
    public record SetNodeServices(NodeId node, List<NodeName> services) implements Command {
        public SetNodeServices {
            Objects.requireNonNull(node);
            services = List.copyOf(services);
            if (services.size() > ClusterLimits.MAX_SERVICES_PER_NODE) {
                throw new IllegalArgumentException(
                        "a node can have at most " + ClusterLimits.MAX_SERVICES_PER_NODE + " services");
            }
        }
    }
}
