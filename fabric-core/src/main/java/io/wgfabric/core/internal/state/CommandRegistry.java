package io.wgfabric.core.internal.state;

import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.anyRole;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.operators;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.operatorsOrSelf;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.self;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.system;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.security.Actor;
import io.wgfabric.api.security.Authorizer;
import io.wgfabric.api.security.OperatorRole;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.Command.AddPool;
import io.wgfabric.core.internal.command.Command.ApproveNode;
import io.wgfabric.core.internal.command.Command.ApproveRoutes;
import io.wgfabric.core.internal.command.Command.ChangeDns;
import io.wgfabric.core.internal.command.Command.CreateOperator;
import io.wgfabric.core.internal.command.Command.QuarantineNode;
import io.wgfabric.core.internal.command.Command.ReleaseAddress;
import io.wgfabric.core.internal.command.Command.ReleaseNode;
import io.wgfabric.core.internal.command.Command.RemoveNode;
import io.wgfabric.core.internal.command.Command.RemovePool;
import io.wgfabric.core.internal.command.Command.RenameNode;
import io.wgfabric.core.internal.command.Command.RenewDevice;
import io.wgfabric.core.internal.command.Command.RenewNode;
import io.wgfabric.core.internal.command.Command.ReserveAddress;
import io.wgfabric.core.internal.command.Command.RetireSigningKey;
import io.wgfabric.core.internal.command.Command.RevokeOperator;
import io.wgfabric.core.internal.command.Command.RevokeToken;
import io.wgfabric.core.internal.command.Command.RotateNodeKey;
import io.wgfabric.core.internal.command.Command.SetDnsUpstream;
import io.wgfabric.core.internal.command.Command.SetHub;
import io.wgfabric.core.internal.command.Command.SetIdentityProvider;
import io.wgfabric.core.internal.command.Command.SetMeshSettings;
import io.wgfabric.core.internal.command.Command.SetPolicy;
import io.wgfabric.core.internal.command.Command.SetTime;
import io.wgfabric.core.internal.command.Command.TagNode;
import io.wgfabric.core.internal.command.InternalCommand;
import io.wgfabric.core.internal.command.InternalCommand.ActivateRouter;
import io.wgfabric.core.internal.command.InternalCommand.ActivateSigningKey;
import io.wgfabric.core.internal.command.InternalCommand.AddDevice;
import io.wgfabric.core.internal.command.InternalCommand.AddTenant;
import io.wgfabric.core.internal.command.InternalCommand.AdvanceRotation;
import io.wgfabric.core.internal.command.InternalCommand.AdvertiseRoutes;
import io.wgfabric.core.internal.command.InternalCommand.BootstrapCluster;
import io.wgfabric.core.internal.command.InternalCommand.BypassHub;
import io.wgfabric.core.internal.command.InternalCommand.CreateToken;
import io.wgfabric.core.internal.command.InternalCommand.EndQuarantine;
import io.wgfabric.core.internal.command.InternalCommand.JoinNode;
import io.wgfabric.core.internal.command.InternalCommand.MoveDevices;
import io.wgfabric.core.internal.command.InternalCommand.PublishKey;
import io.wgfabric.core.internal.command.InternalCommand.RaiseFeatureLevel;
import io.wgfabric.core.internal.command.InternalCommand.RecordRejection;
import io.wgfabric.core.internal.command.InternalCommand.RecoverCluster;
import io.wgfabric.core.internal.command.InternalCommand.RotateSealingKey;
import io.wgfabric.core.internal.command.InternalCommand.RotateSigningKey;
import io.wgfabric.core.internal.command.InternalCommand.SetGateways;
import io.wgfabric.core.internal.command.InternalCommand.SetIdentityProviderWithSecret;
import io.wgfabric.core.internal.command.InternalCommand.SetPresharedKeys;
import io.wgfabric.core.internal.command.InternalCommand.UpdateNode;
import io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement;
import io.wgfabric.core.internal.state.model.CommandEnvelope;
import io.wgfabric.protocol.internal.SigningKeyNames;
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
 * Maps each command type to its log tag, required permission and handler. The tag without its
 * version is the command's name in the audit log.
 *
 * <p>A released tag never changes its meaning. A changed command gets a new tag, and the old one must remain readable.
 */
public final class CommandRegistry {
    private static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define(
                    "bootstrap-cluster/1",
                    BootstrapCluster.class,
                    c -> system(c.cluster()),
                    ClusterLifecycleHandler::bootstrap),
            define("create-token/1", CreateToken.class, c -> operators(c.token()), TokenHandler::create),
            define("revoke-token/1", RevokeToken.class, c -> operators(c.token()), TokenHandler::revoke),
            define(
                    "join-node/1",
                    JoinNode.class,
                    c -> new PermissionRequirement(c.node(), null, false, true),
                    (tx, envelope, c) -> JoinHandler.join(tx, envelope.actor(), c)),
            define("update-node/1", UpdateNode.class, c -> self(c.node()), NodeCommandHandler::update),
            define("remove-node/1", RemoveNode.class, c -> operatorsOrSelf(c.node()), NodeCommandHandler::remove),
            define(
                    "quarantine-node/1",
                    QuarantineNode.class,
                    c -> operators(c.node()),
                    NodeQuarantineHandler::quarantine),
            define("release-node/1", ReleaseNode.class, c -> operators(c.node()), NodeQuarantineHandler::release),
            define(
                    "rotate-node-key/1",
                    RotateNodeKey.class,
                    c -> operatorsOrSelf(c.node()),
                    KeyRotationHandler::rotate),
            define("publish-key/1", PublishKey.class, c -> self(c.node()), KeyRotationHandler::publish),
            define("advance-rotation/1", AdvanceRotation.class, c -> system(c.node()), KeyRotationHandler::advance),
            define(
                    "record-rejection/1",
                    RecordRejection.class,
                    c -> system(c.subject()),
                    PermissionChecker::recordRejection),
            define(
                    "raise-feature-level/1",
                    RaiseFeatureLevel.class,
                    c -> system("feature-level-" + c.featureLevel()),
                    FeatureLevelUpgradeHandler::raise),
            define(
                    "recover-cluster/1",
                    RecoverCluster.class,
                    c -> new PermissionRequirement(
                            c.survivor(), null, false, false, OperatorRole.OPERATOR, false, true),
                    ClusterLifecycleHandler::recover),
            define(
                    "rotate-sealing-key/1",
                    RotateSealingKey.class,
                    c -> admins("sealing-key-" + c.generation()),
                    SealingKeyHandler::rotate),
            define("add-pool/1", AddPool.class, c -> admins(c.pool()), AddressAllocationHandler::addPool),
            // A manager can add a pool by importing a server, so it can also undo that.
            define(
                    "remove-pool/1",
                    RemovePool.class,
                    c -> admins(c.pool()).allowingManagers(),
                    AddressAllocationHandler::removePool),
            define(
                    "reserve-address/1",
                    ReserveAddress.class,
                    c -> operators(c.address()),
                    AddressAllocationHandler::reserve),
            define(
                    "release-address/1",
                    ReleaseAddress.class,
                    c -> operators(c.address()),
                    AddressAllocationHandler::release),
            define(
                    "create-operator/1",
                    CreateOperator.class,
                    c -> admins(c.operator().id()).allowingManagers(),
                    OperatorCredentialHandler::create),
            define(
                    "revoke-operator/1",
                    RevokeOperator.class,
                    c -> admins(c.operator()),
                    OperatorCredentialHandler::revoke),
            define("approve-node/1", ApproveNode.class, c -> operators(c.node()), NodeCommandHandler::approve),
            define("end-quarantine/1", EndQuarantine.class, c -> system(c.node()), NodeQuarantineHandler::expire),
            define(
                    "rotate-signing-key/1",
                    RotateSigningKey.class,
                    c -> admins(SigningKeyNames.keyName(c.key(), c.generation())),
                    SigningKeyHandler::rotate),
            define(
                    "activate-signing-key/1",
                    ActivateSigningKey.class,
                    c -> system(SigningKeyNames.keyName(c.key(), c.generation())),
                    SigningKeyHandler::activate),
            define(
                    "retire-signing-key/1",
                    RetireSigningKey.class,
                    c -> admins(SigningKeyNames.keyName(c.key(), c.generation())),
                    SigningKeyHandler::retire),
            define(
                    "set-mesh-settings/1",
                    SetMeshSettings.class,
                    c -> admins("mesh"),
                    SubnetRoutingHandler::setMeshSettings),
            define(
                    "set-preshared-keys/1",
                    SetPresharedKeys.class,
                    c -> admins("preshared-keys"),
                    PresharedKeyHandler::set),
            define("set-hub/1", SetHub.class, c -> operators(c.node()), SubnetRoutingHandler::setHub),
            define("set-ipv6/1", InternalCommand.SetIpv6.class, c -> self(c.node()), NodeCommandHandler::setIpv6),
            define("advertise-routes/1", AdvertiseRoutes.class, c -> self(c.node()), SubnetRoutingHandler::advertise),
            define("approve-routes/1", ApproveRoutes.class, c -> operators(c.node()), SubnetRoutingHandler::approve),
            define(
                    "set-time/1",
                    SetTime.class,
                    c -> admins("time"),
                    (tx, envelope, c) -> ClusterLifecycleHandler.setTime(tx, envelope)),
            define("renew-node/1", RenewNode.class, c -> operators(c.node()), NodeCommandHandler::renew),
            define("renew-device/1", RenewDevice.class, c -> operators(c.device()), NodeCommandHandler::renewDevice),
            define("rename-node/1", RenameNode.class, c -> operators(c.node()), NodeCommandHandler::rename),
            define("tag-node/1", TagNode.class, c -> operators(c.node()), NodeCommandHandler::tag),
            define("set-policy/1", SetPolicy.class, c -> admins("policy"), AccessPolicyHandler::set),
            define(
                    "change-dns/1",
                    ChangeDns.class,
                    c -> c.domain() == null ? operators("dns") : admins("dns"),
                    DnsHandler::change),
            define("set-dns-upstream/1", SetDnsUpstream.class, c -> admins("dns"), DnsHandler::setUpstream),
            define("set-service/1", Command.SetService.class, c -> operators(c.name()), DnsHandler::setService),
            define(
                    "remove-service/1",
                    Command.RemoveService.class,
                    c -> operators(c.name()),
                    DnsHandler::removeService),
            define(
                    "set-node-services/1",
                    InternalCommand.SetNodeServices.class,
                    c -> system(c.node()),
                    DnsHandler::setNodeServices),
            define(
                    "activate-router/1",
                    ActivateRouter.class,
                    c -> system(c.node()),
                    SubnetRoutingHandler::activateRouter),
            define(
                    "set-gateways/1",
                    SetGateways.class,
                    c -> admins("gateways").allowingManagers(),
                    AgentlessDeviceHandler::setGateways),
            define(
                    "add-device/1",
                    AddDevice.class,
                    c -> new PermissionRequirement(c.device().id(), null, true, true),
                    AgentlessDeviceHandler::add),
            define(
                    "import-server/1",
                    InternalCommand.ImportServer.class,
                    c -> admins("gateways").allowingManagers(),
                    ServerImportHandler::importServer),
            define("move-devices/1", MoveDevices.class, c -> system(c.gateway()), AgentlessDeviceHandler::move),
            define("add-tenant/1", AddTenant.class, c -> admins(c.tag()), TenantIsolationHandler::add),
            define("bypass-hub/1", BypassHub.class, c -> system(c.node()), SubnetRoutingHandler::bypass),
            define(
                    "set-identity-provider/1",
                    SetIdentityProvider.class,
                    c -> admins("identity-provider"),
                    OperatorCredentialHandler::setProvider),
            define(
                    "set-identity-provider-with-secret/1",
                    SetIdentityProviderWithSecret.class,
                    c -> admins("identity-provider"),
                    OperatorCredentialHandler::setProviderWithSecret),
            define(
                    "record-credential-use/1",
                    InternalCommand.RecordCredentialUse.class,
                    c -> system(c.operator()),
                    OperatorCredentialHandler::recordUse),
            define("grant-tag/1", Command.GrantTag.class, c -> operators(c.node()), NodeCommandHandler::grantTag),
            define(
                    "expire-tag/1",
                    InternalCommand.ExpireTag.class,
                    c -> system(c.node()),
                    NodeCommandHandler::expireTag),
            define(
                    "set-join-rules/1",
                    Command.SetJoinRules.class,
                    c -> admins("join-rules"),
                    EnrollmentHandler::setJoinRules),
            define(
                    "admit-workload/1",
                    InternalCommand.AdmitWorkload.class,
                    c -> system(c.token()),
                    EnrollmentHandler::admitWorkload),
            define(
                    "enroll-node/1",
                    InternalCommand.EnrollNode.class,
                    c -> system(c.token()),
                    EnrollmentHandler::enrollNode),
            define("sign-in-user/1", InternalCommand.SignInUser.class, c -> system(c.user()), UserHandler::signIn),
            define(
                    "renew-sign-in/1",
                    InternalCommand.RenewSignIn.class,
                    c -> system(c.node()),
                    NodeOwnerHandler::renewSignIn),
            define(
                    "expire-sign-in/1",
                    InternalCommand.ExpireSignIn.class,
                    c -> system(c.node()),
                    NodeOwnerHandler::expireSignIn),
            define("recheck-users/1", InternalCommand.RecheckUsers.class, c -> system("users"), UserHandler::recheck),
            define("suspend-user/1", Command.SuspendUser.class, c -> admins(c.user()), UserHandler::suspend),
            define("resume-user/1", Command.ResumeUser.class, c -> admins(c.user()), UserHandler::resume),
            define("link-user/1", Command.LinkUser.class, c -> admins(c.user()), UserHandler::link),
            // An operator could otherwise give a node of their own the access of any user.
            define("set-node-owner/1", Command.SetNodeOwner.class, c -> admins(c.node()), NodeOwnerHandler::setOwner),
            define(
                    "set-node-expiry/1",
                    Command.SetNodeExpiry.class,
                    c -> operators(c.node()),
                    NodeOwnerHandler::setExpiry),
            define(
                    "open-session/1",
                    InternalCommand.OpenSession.class,
                    c -> anyRole("web-ui"),
                    (tx, c) -> CommandHandlerResult.accepted("web-ui")),
            define(
                    "download-backup/1",
                    InternalCommand.DownloadBackup.class,
                    c -> anyRole("backup"),
                    (tx, c) -> CommandHandlerResult.accepted("backup")),
            define("remove-user/1", Command.RemoveUser.class, c -> admins(c.user()), UserHandler::remove),
            define("restore-user/1", Command.RestoreUser.class, c -> admins(c.user()), UserHandler::restore),
            define("rename-user/1", Command.RenameUser.class, c -> admins(c.user()), UserHandler::rename),
            define("set-user-groups/1", Command.SetUserGroups.class, c -> operators(c.user()), UserHandler::setGroups));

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

    /** Applies a command that passed the permission check. The changes of a rejected command are discarded. */
    private interface CommandHandler<C> {
        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope, C command);
    }

    private interface SimpleCommandHandler<C> {
        CommandHandlerResult handle(StateTransaction tx, C command);
    }

    private record CommandDefinition<C extends Command>(
            String tag, Class<C> type, Function<C, PermissionRequirement> requirement, CommandHandler<C> handler) {
        PermissionRequirement requirementFor(Command command) {
            return requirement.apply(type.cast(command));
        }

        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope) {
            return handler.handle(tx, envelope, type.cast(envelope.command()));
        }
    }

    private CommandRegistry() {}

    private static <C extends Command> CommandDefinition<C> define(
            String tag, Class<C> type, Function<C, PermissionRequirement> requirement, CommandHandler<C> handler) {
        return new CommandDefinition<>(tag, type, requirement, handler);
    }

    private static <C extends Command> CommandDefinition<C> define(
            String tag,
            Class<C> type,
            Function<C, PermissionRequirement> requirement,
            SimpleCommandHandler<C> handler) {
        return define(tag, type, requirement, (tx, envelope, command) -> handler.handle(tx, command));
    }

    private static CommandDefinition<?> definitionOf(Command command) {
        return Objects.requireNonNull(BY_TYPE.get(command.getClass()));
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
        if (subject instanceof NodeId node) {
            view.node(node).ifPresent(existing -> tags.addAll(existing.tags()));
        }
        String token = actor.kind() == Actor.Kind.TOKEN ? actor.id() : subject.toString();
        if (TokenId.isValid(token)) {
            view.token(new TokenId(token)).ifPresent(existing -> tags.addAll(existing.tags()));
        }
        if (command instanceof CreateToken create) {
            tags.addAll(create.tags());
        } else if (command instanceof TagNode tag) {
            tags.addAll(tag.tags());
        } else if (command instanceof Command.GrantTag grant) {
            tags.add(grant.tag());
        } else if (command instanceof AddDevice add) {
            tags.addAll(add.device().tags());
        } else if (command instanceof AddTenant tenant) {
            tags.add(tenant.tag());
        } else if (command instanceof Command.SetService service) {
            tags.add(service.tag());
        }
        if (subject instanceof NodeName service) {
            view.cluster().map(cluster -> cluster.dns().services().get(service)).ifPresent(tags::add);
        }
        return new Authorizer.AuthorizationRequest(actor, name(command), subject.toString(), tags);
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

    /** Returns the command type for a tag, or null if this version does not know the tag. */
    public static @Nullable Class<? extends Command> type(String tag) {
        CommandDefinition<?> definition = BY_TAG.get(tag);
        return definition == null ? null : definition.type();
    }
}
