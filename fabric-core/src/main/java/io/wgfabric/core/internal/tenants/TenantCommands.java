package io.wgfabric.core.internal.tenants;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionChecker.PermissionRequirement.admins;

import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.CommandDefinition;
import java.util.List;
import java.util.Objects;

/** The commands for tenants. */
public final class TenantCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS =
            List.of(define("add-tenant/1", AddTenant.class, c -> admins(c.tag()), TenantIsolationHandler::add));

    private TenantCommands() {}

    /**
     * Creates an isolated group of nodes (a tenant). The group consists of the nodes with the given tag. The command
     * adds an ACL rule that lets those nodes reach each other. Idempotent.
     */
    public record AddTenant(String tag) implements Command {
        public AddTenant {
            Objects.requireNonNull(tag);
        }
    }
}
