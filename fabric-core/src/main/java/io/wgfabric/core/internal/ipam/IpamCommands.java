package io.wgfabric.core.internal.ipam;

import static io.wgfabric.core.internal.state.CommandDefinition.define;
import static io.wgfabric.core.internal.state.PermissionRequirement.admins;
import static io.wgfabric.core.internal.state.PermissionRequirement.operators;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.state.AuditClass;
import io.wgfabric.core.internal.state.CommandDefinition;
import io.wgfabric.core.internal.state.PermissionRequirement.Option;
import java.util.List;
import java.util.Objects;

/** The commands for address pools and reservations. */
public final class IpamCommands {
    public static final List<CommandDefinition<?>> DEFINITIONS = List.of(
            define("add-pool/1", AddPool.class)
                    .permission(c -> admins(c.pool()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(AddressAllocationHandler::addPool),
            // A manager can add a pool by importing a server, so it can also undo that.
            define("remove-pool/1", RemovePool.class)
                    .permission(c -> admins(c.pool()).with(Option.MANAGERS))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(AddressAllocationHandler::removePool),
            define("reserve-address/1", ReserveAddress.class)
                    .permission(c -> operators(c.address()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(AddressAllocationHandler::reserve),
            define("release-address/1", ReleaseAddress.class)
                    .permission(c -> operators(c.address()))
                    .noTags()
                    .tenantOfSubject()
                    .noPrecondition()
                    .audit(AuditClass.MAIN)
                    .handler(AddressAllocationHandler::release));

    private IpamCommands() {}

    /**
     * Adds an address pool. Existing nodes keep their addresses, and do not gain one when the first pool of an address
     * family is added.
     *
     * @param pool a private IPv4 prefix (/8 to /30) or a prefix within {@code fd00::/8} (/48 to /120) that overlaps no
     *     other pool or approved subnet route
     */
    public record AddPool(Prefix pool) implements Command {
        public AddPool {
            Objects.requireNonNull(pool);
        }
    }

    /**
     * Removes an address pool in which no address is leased, reserved or held for a token. Cooldowns in it end. If the
     * cluster has no devices, the gateways give up their shared address in the pool, and are reset if it was their
     * last.
     */
    public record RemovePool(Prefix pool) implements Command {
        public RemovePool {
            Objects.requireNonNull(pool);
        }
    }

    /**
     * Reserves an overlay address for the node with the given name, which need not have joined yet. A name can have one
     * reservation per address family.
     */
    public record ReserveAddress(Address address, NodeName name) implements Command {
        public ReserveAddress {
            Objects.requireNonNull(address);
            Objects.requireNonNull(name);
        }
    }

    /**
     * Makes an IP address available for allocation. The address must be reserved, or recently released and not yet
     * reusable.
     */
    public record ReleaseAddress(Address address) implements Command {
        public ReleaseAddress {
            Objects.requireNonNull(address);
        }
    }
}
