package io.wgfabric.core.state;

import static io.wgfabric.core.state.PermissionChecker.PermissionRequirement.admins;
import static io.wgfabric.core.state.PermissionChecker.PermissionRequirement.operators;
import static io.wgfabric.core.state.PermissionChecker.PermissionRequirement.operatorsOrSelf;
import static io.wgfabric.core.state.PermissionChecker.PermissionRequirement.self;
import static io.wgfabric.core.state.PermissionChecker.PermissionRequirement.system;

import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.Role;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Authorizer;
import io.wgfabric.api.security.Operator;
import io.wgfabric.core.state.PermissionChecker.PermissionRequirement;
import io.wgfabric.core.state.model.CommandEnvelope;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maps each command type to its log tag, minimum feature level, required permission and handler. The tag without its
 * version is the command's name in the audit log.
 *
 * <p>A released tag never changes its meaning. A changed command gets a new tag, and the old one must remain readable.
 */
public final class CommandRegistry {
    private static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define(
                    "bootstrap-cluster/1",
                    1,
                    InternalCommand.BootstrapCluster.class,
                    c -> system(c.cluster()),
                    ClusterLifecycleHandler::bootstrap),
            define(
                    "create-token/1",
                    1,
                    InternalCommand.CreateToken.class,
                    c -> operators(c.token()),
                    TokenHandler::create),
            define("revoke-token/1", 1, Command.RevokeToken.class, c -> operators(c.token()), TokenHandler::revoke),
            define(
                    "join-node/1",
                    1,
                    InternalCommand.JoinNode.class,
                    c -> new PermissionRequirement(c.node(), null, false, true),
                    (tx, envelope, c) -> JoinHandler.join(tx, envelope.actor(), c)),
            define("update-node/1", 1, InternalCommand.UpdateNode.class, c -> self(c.node()), NodeHandler::update),
            define("remove-node/1", 1, Command.RemoveNode.class, c -> operatorsOrSelf(c.node()), NodeHandler::remove),
            define(
                    "quarantine-node/1",
                    1,
                    Command.QuarantineNode.class,
                    c -> operators(c.node()),
                    QuarantineHandler::quarantine),
            define(
                    "release-node/1",
                    1,
                    Command.ReleaseNode.class,
                    c -> operators(c.node()),
                    QuarantineHandler::release),
            define(
                    "rotate-node-key/1",
                    1,
                    Command.RotateNodeKey.class,
                    c -> operatorsOrSelf(c.node()),
                    KeyRotationHandler::rotate),
            define(
                    "publish-key/1",
                    1,
                    InternalCommand.PublishKey.class,
                    c -> self(c.node()),
                    KeyRotationHandler::publish),
            define(
                    "advance-rotation/1",
                    1,
                    InternalCommand.AdvanceRotation.class,
                    c -> system(c.node()),
                    KeyRotationHandler::advance),
            define(
                    "record-refusal/1",
                    1,
                    InternalCommand.RecordRefusal.class,
                    c -> system(c.subject()),
                    PermissionChecker::recordRejection),
            define(
                    "raise-level/1",
                    1,
                    InternalCommand.RaiseLevel.class,
                    c -> system("level " + c.level()),
                    FeatureLevelHandler::raise),
            define(
                    "recover-cluster/1",
                    1,
                    InternalCommand.RecoverCluster.class,
                    c -> new PermissionRequirement(
                            c.survivor(), null, false, false, Operator.AccessLevel.OPERATOR, false, true),
                    ClusterLifecycleHandler::recover),
            define(
                    "rotate-sealing-key/1",
                    2,
                    InternalCommand.RotateSealingKey.class,
                    c -> admins("generation " + c.generation()),
                    SealingKeyHandler::rotate),
            define("add-pool/1", 2, Command.AddPool.class, c -> admins(c.pool()), AddressHandler::addPool),
            define(
                    "reserve-address/1",
                    2,
                    Command.ReserveAddress.class,
                    c -> operators(c.address()),
                    AddressHandler::reserve),
            define(
                    "release-address/1",
                    2,
                    Command.ReleaseAddress.class,
                    c -> operators(c.address()),
                    AddressHandler::release),
            define(
                    "create-operator/1",
                    2,
                    Command.CreateOperator.class,
                    c -> admins(c.operator().id()),
                    OperatorHandler::create),
            define(
                    "revoke-operator/1",
                    2,
                    Command.RevokeOperator.class,
                    c -> admins(c.operator()),
                    OperatorHandler::revoke),
            define(
                    "approve-node/1",
                    2,
                    Command.ApproveNode.class,
                    c -> operators(c.node()),
                    NodeApprovalHandler::approve),
            define(
                    "end-quarantine/1",
                    2,
                    InternalCommand.EndQuarantine.class,
                    c -> system(c.node()),
                    QuarantineHandler::expire),
            define(
                    "rotate-signing-key/1",
                    2,
                    InternalCommand.RotateSigningKey.class,
                    c -> admins(SigningKeyHandler.subject(c.key(), c.generation())),
                    SigningKeyHandler::rotate),
            define(
                    "use-signing-key/1",
                    2,
                    InternalCommand.UseSigningKey.class,
                    c -> system(SigningKeyHandler.subject(c.key(), c.generation())),
                    SigningKeyHandler::activate),
            define(
                    "retire-signing-key/1",
                    2,
                    Command.RetireSigningKey.class,
                    c -> admins(SigningKeyHandler.subject(c.key(), c.generation())),
                    SigningKeyHandler::retire),
            define(
                    "set-mesh-policy/1",
                    2,
                    Command.SetMeshPolicy.class,
                    c -> admins("mesh"),
                    RoutingHandler::setMeshSettings),
            define(
                    "set-preshared-keys/1",
                    2,
                    InternalCommand.SetPresharedKeys.class,
                    c -> admins("pre-shared keys"),
                    PresharedKeyHandler::set),
            define("set-hub/1", 2, Command.SetHub.class, c -> operators(c.node()), RoutingHandler::setHub),
            define(
                    "offer-routes/1",
                    2,
                    InternalCommand.OfferRoutes.class,
                    c -> self(c.node()),
                    RoutingHandler::advertise),
            define(
                    "approve-routes/1",
                    2,
                    Command.ApproveRoutes.class,
                    c -> operators(c.node()),
                    RoutingHandler::approve),
            define(
                    "set-time/1",
                    3,
                    Command.SetTime.class,
                    c -> admins("time"),
                    (tx, envelope, c) -> ClusterTimeHandler.set(tx, envelope)),
            define("renew-node/1", 5, Command.RenewNode.class, c -> operators(c.node()), NodeHandler::renew),
            define("rename-node/1", 5, Command.RenameNode.class, c -> operators(c.node()), NodeHandler::rename),
            define("tag-node/1", 5, Command.TagNode.class, c -> operators(c.node()), NodeHandler::tag),
            define("set-policy/1", 5, Command.SetPolicy.class, c -> admins("policy"), AccessPolicyHandler::set),
            define(
                    "change-dns/1",
                    5,
                    Command.ChangeDns.class,
                    c -> c.domain() == null ? operators("dns") : admins("dns"),
                    DnsHandler::change),
            define("set-upstream/1", 6, Command.SetUpstream.class, c -> admins("dns"), DnsHandler::setUpstream),
            define(
                    "use-router/1",
                    7,
                    InternalCommand.UseRouter.class,
                    c -> system(c.node()),
                    RoutingHandler::activateRouter),
            define(
                    "set-gateways/1",
                    7,
                    InternalCommand.SetGateways.class,
                    c -> admins("gateways").allowingManagers(),
                    DeviceHandler::setGateways),
            define(
                    "add-device/1",
                    7,
                    InternalCommand.AddDevice.class,
                    c -> new PermissionRequirement(c.device().id(), null, true, true),
                    DeviceHandler::add),
            define(
                    "move-devices/1",
                    7,
                    InternalCommand.MoveDevices.class,
                    c -> system(c.gateway()),
                    DeviceHandler::move),
            define("add-tenant/1", 8, InternalCommand.AddTenant.class, c -> admins(c.tag()), TenantHandler::add),
            define("bypass-hub/1", 8, InternalCommand.BypassHub.class, c -> system(c.node()), RoutingHandler::bypass),
            define(
                    "set-identity-provider/1",
                    9,
                    Command.SetIdentityProvider.class,
                    c -> admins("sign-in"),
                    OperatorHandler::setProvider));

    private static final Map<Class<?>, CommandDefinition<?>> BY_TYPE =
            DEFINITIONS.stream().collect(Collectors.toMap(CommandDefinition::type, definition -> definition));
    private static final Map<String, CommandDefinition<?>> BY_TAG =
            DEFINITIONS.stream().collect(Collectors.toMap(CommandDefinition::tag, definition -> definition));

    static {
        Stream.of(Command.class, InternalCommand.class)
                .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                .filter(Class::isRecord)
                .filter(type -> !BY_TYPE.containsKey(type))
                .findFirst()
                .ifPresent(type -> {
                    throw new IllegalStateException(
                            "command " + type.getSimpleName() + " is not registered in CommandRegistry");
                });
    }

    /**
     * Applies a command that has passed the permission check. If it rejects the command, its changes to the transaction
     * are discarded.
     */
    private interface CommandHandler<C> {
        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope, C command);
    }

    /** A command handler that needs only the command, not its metadata such as submitter and request ID. */
    private interface SimpleCommandHandler<C> {
        CommandHandlerResult handle(StateTransaction tx, C command);
    }

    private record CommandDefinition<C extends Command>(
            String tag,
            int level,
            Class<C> type,
            Function<C, PermissionRequirement> requirement,
            CommandHandler<C> handler) {
        PermissionRequirement requirementFor(Command command) {
            return requirement.apply(type.cast(command));
        }

        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope) {
            return handler.handle(tx, envelope, type.cast(envelope.command()));
        }
    }

    private CommandRegistry() {}

    private static <C extends Command> CommandDefinition<C> define(
            String tag,
            int level,
            Class<C> type,
            Function<C, PermissionRequirement> requirement,
            CommandHandler<C> handler) {
        return new CommandDefinition<>(tag, level, type, requirement, handler);
    }

    private static <C extends Command> CommandDefinition<C> define(
            String tag,
            int level,
            Class<C> type,
            Function<C, PermissionRequirement> requirement,
            SimpleCommandHandler<C> handler) {
        return define(tag, level, type, requirement, (tx, envelope, command) -> handler.handle(tx, command));
    }

    private static CommandDefinition<?> definitionOf(Command command) {
        return Objects.requireNonNull(BY_TYPE.get(command.getClass()));
    }

    static PermissionRequirement requirement(Command command) {
        return definitionOf(command).requirementFor(command);
    }

    static CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope) {
        return definitionOf(envelope.command()).handle(tx, envelope);
    }

    /** Returns the request to pass to the application's {@link Authorizer}, or null if the command is exempt. */
    public static Authorizer.@Nullable AuthorizationRequest authorizationRequest(
            FabricView view, Actor actor, Command command) {
        Object subject = requirement(command).subject();
        boolean byNode = actor.kind() == Actor.Kind.PEER || actor.kind() == Actor.Kind.MANAGER;
        if (actor.kind() == Actor.Kind.SYSTEM
                || (byNode && subject.toString().equals(actor.id()))
                || (command instanceof InternalCommand.JoinNode join && join.role() == Role.MGMT)) {
            return null;
        }
        Set<String> tags = new TreeSet<>();
        if (subject instanceof NodeId node) {
            view.node(node).ifPresent(existing -> tags.addAll(existing.tags()));
        }
        String token = actor.kind() == Actor.Kind.TOKEN ? actor.id() : subject.toString();
        if (TokenId.isValid(token)) {
            view.token(new TokenId(token)).ifPresent(existing -> tags.addAll(existing.tags()));
        }
        if (command instanceof InternalCommand.CreateToken create) {
            tags.addAll(create.tags());
        } else if (command instanceof Command.TagNode tag) {
            tags.addAll(tag.tags());
        } else if (command instanceof InternalCommand.AddDevice add) {
            tags.addAll(add.device().tags());
        } else if (command instanceof InternalCommand.AddTenant tenant) {
            tags.add(tenant.tag());
        }
        return new Authorizer.AuthorizationRequest(actor, name(command), subject.toString(), tags);
    }

    /** Returns the command's stable name in the audit log, such as {@code create-token}. */
    static String name(Command command) {
        String tag = definitionOf(command).tag();
        return tag.substring(0, tag.indexOf('/'));
    }

    /** Returns the minimum cluster feature level (compatibility version) that the command requires. */
    public static int requiredFeatureLevel(Command command) {
        return Math.max(definitionOf(command).level(), command.contentFeatureLevel());
    }

    /** Returns the command's stable, versioned tag in the Raft log, such as {@code create-token/1}. */
    public static String tag(Command command) {
        return definitionOf(command).tag();
    }

    /** Returns the command type for a tag, or null if this version does not know the tag. */
    public static @Nullable Class<? extends Command> type(String tag) {
        CommandDefinition<?> definition = BY_TAG.get(tag);
        return definition == null ? null : definition.type();
    }
}
