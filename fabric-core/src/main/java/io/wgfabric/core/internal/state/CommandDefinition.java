package io.wgfabric.core.internal.state;

import io.wgfabric.api.Authorizer;
import io.wgfabric.core.internal.command.Command;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The log tag, the rules and the handler of a command type. {@link #define} asks for each rule in turn and has no
 * defaults, so a definition that omits one does not compile. Immutable.
 *
 * @param tag the name in the audit log and a version, such as {@code create-token/1}. A released tag never changes its
 *     meaning: a changed command gets a new tag, and the old one must remain readable
 */
public record CommandDefinition<C extends Command>(
        String tag,
        Class<C> type,
        Function<C, PermissionRequirement> permission,
        Function<C, Collection<String>> assignedTags,
        TagLimit<C> tagLimit,
        TenantRule<C> tenant,
        Precondition<C> precondition,
        AuditClass<? super C> audit,
        EnvelopeHandler<C> handler) {

    /** Applies a command that passed all checks. The changes of a rejected command are discarded. */
    public interface Handler<C> {
        CommandHandlerResult handle(StateTransaction tx, C command);
    }

    /** A {@link Handler} that also reads the metadata of the log entry. */
    public interface EnvelopeHandler<C> {
        CommandHandlerResult handle(StateTransaction tx, CommandEnvelope envelope, C command);
    }

    /** Returns the tenant that a command affects, given that of its node or token. Null stands for no tenant. */
    public interface TenantRule<C> {
        @Nullable String resolve(C command, @Nullable String tenantOfSubject);
    }

    /** Returns a rejection if the command was made for another version of its target, and otherwise null. */
    public interface Precondition<C> {
        @Nullable CommandHandlerResult check(StateTransaction tx, C command);
    }

    /** Starts a definition. Each step returns the next one, and the last returns the definition. */
    public static <C extends Command> PermissionStep<C> define(String tag, Class<C> type) {
        return permission ->
                (assignedTags, tagLimit) -> tenant -> precondition -> audit -> handler -> new CommandDefinition<>(
                        tag, type, permission, assignedTags, tagLimit, tenant, precondition, audit, handler);
    }

    /** Returns the command's stable name in the audit log, such as {@code create-token}. */
    public String name() {
        return tag.substring(0, tag.indexOf('/'));
    }

    /** Who may submit the command. */
    public interface PermissionStep<C extends Command> {
        TagStep<C> permission(Function<C, PermissionRequirement> requirement);
    }

    /** Which node tags the command assigns, and whether a credential that is limited to tags may submit it. */
    public interface TagStep<C extends Command> {
        /** The {@link Authorizer} sees the assigned tags in addition to those of the subject. */
        TenantStep<C> tags(Function<C, Collection<String>> assigned, TagLimit<C> limit);

        /** The command assigns tags, and a limited credential may not submit it. */
        default TenantStep<C> assignsTags(Function<C, Collection<String>> assigned) {
            return tags(assigned, (_, _, _) -> false);
        }

        /** The command assigns no tags, and a limited credential may submit it within a limit. */
        default TenantStep<C> tagLimit(TagLimit<C> limit) {
            return tags(_ -> List.of(), limit);
        }

        /** The command assigns no tags, and a limited credential may not submit it. */
        default TenantStep<C> noTags() {
            return assignsTags(_ -> List.of());
        }
    }

    /** Which tenant the command affects, as the {@link Authorizer} sees it. */
    public interface TenantStep<C extends Command> {
        PreconditionStep<C> tenant(TenantRule<C> rule);

        /** The tenant of the node or token that the command names, or of the token that submits it, if any. */
        default PreconditionStep<C> tenantOfSubject() {
            return tenant((_, tenantOfSubject) -> tenantOfSubject);
        }
    }

    /** Which version of its target the command expects; see {@link EntityTags}. */
    public interface PreconditionStep<C extends Command> {
        AuditStep<C> precondition(Precondition<C> precondition);

        default AuditStep<C> noPrecondition() {
            return precondition((_, _) -> null);
        }
    }

    /** How the command is audited. */
    public interface AuditStep<C extends Command> {
        HandlerStep<C> audit(AuditClass<? super C> auditClass);
    }

    /** What the command does. */
    public interface HandlerStep<C extends Command> {
        CommandDefinition<C> envelopeHandler(EnvelopeHandler<C> handler);

        default CommandDefinition<C> handler(Handler<C> handler) {
            return envelopeHandler((tx, _, command) -> handler.handle(tx, command));
        }
    }
}
