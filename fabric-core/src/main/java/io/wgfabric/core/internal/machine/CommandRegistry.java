package io.wgfabric.core.internal.machine;

import io.wgfabric.core.internal.audit.AuditCommands;
import io.wgfabric.core.internal.cluster.ClusterCommands;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.devices.DeviceCommands;
import io.wgfabric.core.internal.dns.DnsCommands;
import io.wgfabric.core.internal.identity.IdentityCommands;
import io.wgfabric.core.internal.ipam.IpamCommands;
import io.wgfabric.core.internal.keys.KeyCommands;
import io.wgfabric.core.internal.managers.ManagerCommands;
import io.wgfabric.core.internal.mesh.MeshCommands;
import io.wgfabric.core.internal.nodes.NodeCommands;
import io.wgfabric.core.internal.policy.PolicyCommands;
import io.wgfabric.core.internal.routes.RouteCommands;
import io.wgfabric.core.internal.services.ServiceCommands;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.tenants.TenantCommands;
import io.wgfabric.core.internal.tokens.TokenCommands;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
    private static final Map<String, AuditClass.Effect> EFFECTS = DEFINITIONS.stream()
            .collect(Collectors.toMap(
                    CommandDefinition::name, definition -> definition.audit().effect(), (first, _) -> first));

    private CommandRegistry() {}

    static CommandDefinition<?> definitionOf(Command command) {
        return Objects.requireNonNull(BY_TYPE.get(command.getClass()), "the command has no CommandDefinition");
    }

    /** Returns the effect of the command with a name in the audit log. A converted backup can hold unknown names. */
    static AuditClass.Effect effectOf(String name) {
        return EFFECTS.getOrDefault(name, AuditClass.Effect.CHANGES_SUBJECT);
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
