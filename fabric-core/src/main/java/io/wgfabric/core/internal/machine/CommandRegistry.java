package io.wgfabric.core.internal.machine;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.Node;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.core.internal.audit.AuditCommands;
import io.wgfabric.core.internal.cluster.ClusterCommands;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.devices.DeviceCommands;
import io.wgfabric.core.internal.devices.DeviceCommands.AddDevice;
import io.wgfabric.core.internal.dns.DnsCommands;
import io.wgfabric.core.internal.identity.IdentityCommands;
import io.wgfabric.core.internal.ipam.IpamCommands;
import io.wgfabric.core.internal.keys.KeyCommands;
import io.wgfabric.core.internal.managers.ManagerCommands;
import io.wgfabric.core.internal.mesh.MeshCommands;
import io.wgfabric.core.internal.nodes.NodeCommands;
import io.wgfabric.core.internal.nodes.NodeCommands.GrantTag;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.TagNode;
import io.wgfabric.core.internal.policy.PolicyCommands;
import io.wgfabric.core.internal.routes.RouteCommands;
import io.wgfabric.core.internal.routes.RouteCommands.SetTagRoutes;
import io.wgfabric.core.internal.services.ServiceCommands;
import io.wgfabric.core.internal.services.ServiceCommands.SetService;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.CommandEnvelope;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.EntityTags;
import io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement;
import io.wgfabric.core.internal.state.StateTransaction;
import io.wgfabric.core.internal.tenants.TenantCommands;
import io.wgfabric.core.internal.tenants.TenantCommands.TenantCommand;
import io.wgfabric.core.internal.tokens.TokenCommands;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the {@link CommandDefinition} of a command. Each feature defines its commands in its own package. */
public final class CommandRegistry {
    private static final List<CommandDefinition<?>> DEFINITIONS = Stream.of(
                    TokenCommands.DEFINITIONS,
                    IpamCommands.DEFINITIONS,
                    NodeCommands.DEFINITIONS,
                    ManagerCommands.DEFINITIONS,
                    ClusterCommands.DEFINITIONS,
                    PolicyCommands.DEFINITIONS,
                    TenantCommands.DEFINITIONS,
                    DnsCommands.DEFINITIONS,
                    ServiceCommands.DEFINITIONS,
                    RouteCommands.DEFINITIONS,
                    MeshCommands.DEFINITIONS,
                    DeviceCommands.DEFINITIONS,
                    KeyCommands.DEFINITIONS,
                    AuditCommands.DEFINITIONS,
                    IdentityCommands.DEFINITIONS)
            .flatMap(List::stream)
            .toList();

    private static final Map<Class<?>, CommandDefinition<?>> BY_TYPE =
            DEFINITIONS.stream().collect(Collectors.toMap(CommandDefinition::type, definition -> definition));
    private static final Map<String, CommandDefinition<?>> BY_TAG =
            DEFINITIONS.stream().collect(Collectors.toMap(CommandDefinition::tag, definition -> definition));

    private CommandRegistry() {}

    private static CommandDefinition<?> definitionOf(Command command) {
        return Objects.requireNonNull(BY_TYPE.get(command.getClass()), "the command has no CommandDefinition");
    }

    static PermissionRequirement requirement(Command command) {
        return definitionOf(command).requirementFor(command);
    }

    static CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope) {
        CommandHandlerResult conflict = EntityTags.validate(tx, envelope.command());
        return conflict == null ? definitionOf(envelope.command()).handle(tx, envelope) : conflict;
    }

    /** Builds the request for the application's {@link Authorizer}. Null if the command is exempt from that check. */
    public static Authorizer.@Nullable AuthorizationRequest authorizationRequest(
            FabricStateView view, Actor actor, Command command) {
        Object subject = requirement(command).subject();
        boolean byNode = actor.kind() == Actor.Kind.PEER || actor.kind() == Actor.Kind.MANAGER;
        if (actor.kind() == Actor.Kind.SYSTEM
                || (byNode && subject.toString().equals(actor.id()))
                || (command instanceof JoinNode join && join.role() == NodeRole.MGMT)) {
            return null;
        }
        Set<String> tags = new TreeSet<>();
        String tenant = command instanceof TenantCommand change ? change.tenant() : null;
        Node node = subject instanceof NodeId id ? view.node(id).orElse(null) : null;
        if (node != null) {
            tags.addAll(node.tags());
            tenant = node.tenant();
        }
        String tokenId = actor.kind() == Actor.Kind.TOKEN ? actor.id() : subject.toString();
        Token token =
                TokenId.isValid(tokenId) ? view.token(new TokenId(tokenId)).orElse(null) : null;
        if (token != null) {
            tags.addAll(token.tags());
            tenant = token.tenant();
        }
        if (command instanceof CreateToken create) {
            tags.addAll(create.tags());
            tenant = create.tenant();
        } else if (command instanceof TagNode tag) {
            tags.addAll(tag.tags());
        } else if (command instanceof GrantTag grant) {
            tags.add(grant.tag());
        } else if (command instanceof AddDevice add) {
            tags.addAll(add.device().tags());
        } else if (command instanceof SetService service) {
            tags.add(service.tag());
        } else if (command instanceof SetTagRoutes routes) {
            tags.add(routes.tag());
        }
        if (subject instanceof NodeName service) {
            view.cluster().map(cluster -> cluster.dns().services().get(service)).ifPresent(tags::add);
        }
        return new Authorizer.AuthorizationRequest(actor, name(command), subject.toString(), tags, tenant);
    }

    /** Returns the command's stable name in the audit log, such as {@code create-token}. */
    static String name(Command command) {
        String tag = definitionOf(command).tag();
        return tag.substring(0, tag.indexOf('/'));
    }

    /** Returns the command's stable, versioned tag in the Raft log, such as {@code create-token/1}. */
    public static String tag(Command command) {
        return definitionOf(command).tag();
    }

    public static Set<Class<?>> types() {
        return Collections.unmodifiableSet(BY_TYPE.keySet());
    }

    /** Returns the command type for a tag, or null if this version does not know the tag. */
    public static @Nullable Class<? extends Command> type(String tag) {
        CommandDefinition<?> definition = BY_TAG.get(tag);
        return definition == null ? null : definition.type();
    }
}
