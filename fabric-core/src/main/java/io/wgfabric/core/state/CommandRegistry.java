package io.wgfabric.core.state;

import static io.wgfabric.core.state.Permissions.Need.admins;
import static io.wgfabric.core.state.Permissions.Need.operators;
import static io.wgfabric.core.state.Permissions.Need.operatorsOrSelf;
import static io.wgfabric.core.state.Permissions.Need.self;
import static io.wgfabric.core.state.Permissions.Need.system;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.state.Permissions.Need;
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
 * Every command has one line here: its tag in the log, the cluster level that it came with, who may ask for it, and the
 * rule that decides it. The tag without its version is the command's name in the audit chain. A released tag never
 * changes its meaning; a command that changes gets a new tag, and its old one is read for ever.
 */
public final class CommandRegistry {
    private static final List<Kind<?>> KINDS = List.of(
            kind(
                    "bootstrap-cluster/1",
                    1,
                    InternalCommand.BootstrapCluster.class,
                    c -> system(c.cluster()),
                    ClusterRules::bootstrap),
            kind("create-token/1", 1, InternalCommand.CreateToken.class, c -> operators(c.token()), TokenRules::create),
            kind("revoke-token/1", 1, Command.RevokeToken.class, c -> operators(c.token()), TokenRules::revoke),
            kind(
                    "join-node/1",
                    1,
                    InternalCommand.JoinNode.class,
                    c -> new Need(c.node(), null, false, true),
                    (draft, envelope, c) -> JoinRules.join(draft, envelope.actor(), c)),
            kind("update-node/1", 1, InternalCommand.UpdateNode.class, c -> self(c.node()), NodeRules::update),
            kind("remove-node/1", 1, Command.RemoveNode.class, c -> operatorsOrSelf(c.node()), NodeRules::remove),
            kind(
                    "quarantine-node/1",
                    1,
                    Command.QuarantineNode.class,
                    c -> operators(c.node()),
                    QuarantineRules::quarantine),
            kind("release-node/1", 1, Command.ReleaseNode.class, c -> operators(c.node()), QuarantineRules::release),
            kind(
                    "rotate-node-key/1",
                    1,
                    Command.RotateNodeKey.class,
                    c -> operatorsOrSelf(c.node()),
                    RotationRules::rotate),
            kind("publish-key/1", 1, InternalCommand.PublishKey.class, c -> self(c.node()), RotationRules::publish),
            kind(
                    "advance-rotation/1",
                    1,
                    InternalCommand.AdvanceRotation.class,
                    c -> system(c.node()),
                    RotationRules::advance),
            kind(
                    "record-refusal/1",
                    1,
                    InternalCommand.RecordRefusal.class,
                    c -> system(c.subject()),
                    Permissions::recordRefusal),
            kind(
                    "raise-level/1",
                    1,
                    InternalCommand.RaiseLevel.class,
                    c -> system("level " + c.level()),
                    LevelRules::raise),
            kind(
                    "recover-cluster/1",
                    1,
                    InternalCommand.RecoverCluster.class,
                    c -> new Need(c.survivor(), null, false, false, Operator.AccessLevel.OPERATOR, false, true),
                    ClusterRules::recover),
            kind(
                    "rotate-sealing-key/1",
                    2,
                    InternalCommand.RotateSealingKey.class,
                    c -> admins("generation " + c.generation()),
                    SealingRules::rotate),
            kind("add-pool/1", 2, Command.AddPool.class, c -> admins(c.pool()), AddressRules::addPool),
            kind(
                    "reserve-address/1",
                    2,
                    Command.ReserveAddress.class,
                    c -> operators(c.address()),
                    AddressRules::reserve),
            kind(
                    "release-address/1",
                    2,
                    Command.ReleaseAddress.class,
                    c -> operators(c.address()),
                    AddressRules::release),
            kind(
                    "create-operator/1",
                    2,
                    Command.CreateOperator.class,
                    c -> admins(c.operator().id()),
                    OperatorRules::create),
            kind(
                    "revoke-operator/1",
                    2,
                    Command.RevokeOperator.class,
                    c -> admins(c.operator()),
                    OperatorRules::revoke),
            kind("approve-node/1", 2, Command.ApproveNode.class, c -> operators(c.node()), ApprovalRules::approve),
            kind(
                    "end-quarantine/1",
                    2,
                    InternalCommand.EndQuarantine.class,
                    c -> system(c.node()),
                    QuarantineRules::end),
            kind(
                    "rotate-signing-key/1",
                    2,
                    InternalCommand.RotateSigningKey.class,
                    c -> admins(SigningRules.subject(c.key(), c.generation())),
                    SigningRules::rotate),
            kind(
                    "use-signing-key/1",
                    2,
                    InternalCommand.UseSigningKey.class,
                    c -> system(SigningRules.subject(c.key(), c.generation())),
                    SigningRules::use),
            kind(
                    "retire-signing-key/1",
                    2,
                    Command.RetireSigningKey.class,
                    c -> admins(SigningRules.subject(c.key(), c.generation())),
                    SigningRules::retire),
            kind("set-mesh-policy/1", 2, Command.SetMeshPolicy.class, c -> admins("mesh"), MeshRules::setPolicy),
            kind(
                    "set-preshared-keys/1",
                    2,
                    InternalCommand.SetPresharedKeys.class,
                    c -> admins("pre-shared keys"),
                    PresharedKeyRules::set),
            kind("set-hub/1", 2, Command.SetHub.class, c -> operators(c.node()), MeshRules::setHub),
            kind("offer-routes/1", 2, InternalCommand.OfferRoutes.class, c -> self(c.node()), MeshRules::offer),
            kind("approve-routes/1", 2, Command.ApproveRoutes.class, c -> operators(c.node()), MeshRules::approve),
            kind(
                    "set-time/1",
                    3,
                    Command.SetTime.class,
                    c -> admins("time"),
                    (draft, envelope, c) -> TimeRules.set(draft, envelope)),
            kind("renew-node/1", 5, Command.RenewNode.class, c -> operators(c.node()), NodeRules::renew),
            kind("rename-node/1", 5, Command.RenameNode.class, c -> operators(c.node()), NodeRules::rename),
            kind("tag-node/1", 5, Command.TagNode.class, c -> operators(c.node()), NodeRules::tag),
            kind("set-policy/1", 5, Command.SetPolicy.class, c -> admins("policy"), PolicyRules::set),
            kind(
                    "change-dns/1",
                    5,
                    Command.ChangeDns.class,
                    c -> c.domain() == null ? operators("dns") : admins("dns"),
                    DnsRules::change),
            kind("set-upstream/1", 6, Command.SetUpstream.class, c -> admins("dns"), DnsRules::setUpstream),
            kind("use-router/1", 7, InternalCommand.UseRouter.class, c -> system(c.node()), MeshRules::use),
            kind(
                    "set-gateways/1",
                    7,
                    InternalCommand.SetGateways.class,
                    c -> admins("gateways").orOfManagers(),
                    DeviceRules::setGateways),
            kind(
                    "add-device/1",
                    7,
                    InternalCommand.AddDevice.class,
                    c -> new Need(c.device().id(), null, true, true),
                    DeviceRules::add),
            kind("move-devices/1", 7, InternalCommand.MoveDevices.class, c -> system(c.gateway()), DeviceRules::move),
            kind("add-tenant/1", 8, InternalCommand.AddTenant.class, c -> admins(c.tag()), TenantRules::add),
            kind("bypass-hub/1", 8, InternalCommand.BypassHub.class, c -> system(c.node()), MeshRules::bypass),
            kind(
                    "set-identity-provider/1",
                    9,
                    Command.SetIdentityProvider.class,
                    c -> admins("sign-in"),
                    OperatorRules::setProvider));

    private static final Map<Class<?>, Kind<?>> BY_TYPE =
            KINDS.stream().collect(Collectors.toMap(Kind::type, kind -> kind));
    private static final Map<String, Kind<?>> BY_TAG =
            KINDS.stream().collect(Collectors.toMap(Kind::tag, kind -> kind));

    static {
        Stream.of(Command.class, InternalCommand.class)
                .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
                .filter(Class::isRecord)
                .filter(type -> !BY_TYPE.containsKey(type))
                .findFirst()
                .ifPresent(type -> {
                    throw new IllegalStateException(type.getSimpleName() + " is not in the registry of commands");
                });
    }

    /** Decides a command that its actor may ask for. Whatever it has changed in the draft is dropped if it refuses. */
    private interface Rule<C> {
        Verdict decide(Draft draft, Envelope envelope, C command);
    }

    /** Decides a command for which neither the time nor the actor matters. */
    private interface PlainRule<C> {
        Verdict decide(Draft draft, C command);
    }

    private record Kind<C extends Command>(String tag, int level, Class<C> type, Function<C, Need> need, Rule<C> rule) {
        Need needOf(Command command) {
            return need.apply(type.cast(command));
        }

        Verdict decide(Draft draft, Envelope envelope) {
            return rule.decide(draft, envelope, type.cast(envelope.command()));
        }
    }

    private CommandRegistry() {}

    private static <C extends Command> Kind<C> kind(
            String tag, int level, Class<C> type, Function<C, Need> need, Rule<C> rule) {
        return new Kind<>(tag, level, type, need, rule);
    }

    private static <C extends Command> Kind<C> kind(
            String tag, int level, Class<C> type, Function<C, Need> need, PlainRule<C> rule) {
        return kind(tag, level, type, need, (draft, envelope, command) -> rule.decide(draft, command));
    }

    private static Kind<?> of(Command command) {
        return Objects.requireNonNull(BY_TYPE.get(command.getClass()));
    }

    static Need need(Command command) {
        return of(command).needOf(command);
    }

    static Verdict decide(Draft draft, Envelope envelope) {
        return of(envelope.command()).decide(draft, envelope);
    }

    /** Returns what an application's rights are asked about a command; null if they are not asked. */
    public static Authorizer.@Nullable AuthorizationRequest attempt(FabricView view, Actor actor, Command command) {
        Object subject = need(command).subject();
        boolean byNode = actor.kind() == Actor.Kind.PEER || actor.kind() == Actor.Kind.MANAGER;
        if (actor.kind() == Actor.Kind.SYSTEM
                || (byNode && subject.toString().equals(actor.id()))
                || (command instanceof InternalCommand.JoinNode join && join.role() == Role.MGMT)) {
            return null;
        }
        Set<String> tags = new TreeSet<>();
        if (subject instanceof NodeId node) {
            view.node(node).ifPresent(known -> tags.addAll(known.tags()));
        }
        String token = actor.kind() == Actor.Kind.TOKEN ? actor.id() : subject.toString();
        if (TokenId.isValid(token)) {
            view.token(new TokenId(token)).ifPresent(known -> tags.addAll(known.tags()));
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

    /** Returns the stable name for the audit chain, such as {@code create-token}. */
    static String name(Command command) {
        String tag = of(command).tag();
        return tag.substring(0, tag.indexOf('/'));
    }

    /**
     * Returns the cluster level from which a command may be used: below it, a manager may be one that cannot read it.
     */
    public static int requiredLevel(Command command) {
        return Math.max(of(command).level(), command.contentFeatureLevel());
    }

    /** Returns the stable name and version in the log, such as {@code create-token/1}. */
    public static String tag(Command command) {
        return of(command).tag();
    }

    /** Returns the type of command that a tag stands for; null if this version does not know it. */
    public static @Nullable Class<? extends Command> type(String tag) {
        Kind<?> kind = BY_TAG.get(tag);
        return kind == null ? null : kind.type();
    }
}
