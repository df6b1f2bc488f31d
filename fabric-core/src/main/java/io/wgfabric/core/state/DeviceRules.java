package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.DeviceSpec;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeRouting;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.Role;
import io.wgfabric.api.Token;
import io.wgfabric.api.TokenId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The rules of devices, which have no agent, and of the gateways that they connect to. */
public final class DeviceRules {
    /** The name of the gateways' private key among the secrets. */
    public static final String SECRET = "gateway-key";

    private static final String SUBJECT = "gateways";
    private static final int MAX_SEALED_BYTES = 128;

    private DeviceRules() {}

    /** Returns the name of a device's pre-shared key among the secrets. */
    public static String secretOf(NodeId device) {
        return "device-key-" + device;
    }

    static Verdict setGateways(Draft draft, InternalCommand.SetGateways command) {
        String wrong = refusalOf(draft, command);
        if (wrong != null) {
            return Verdict.refused(SUBJECT, Reason.INVALID, wrong);
        }
        for (Prefix pool : command.pools()) {
            Verdict added = AddressRules.addPool(draft, new Command.AddPool(pool));
            if (added.rejection() != null) {
                return added;
            }
        }
        Verdict refusal = keep(draft, SECRET, command.secret(), command.sealing());
        refusal = refusal == null ? share(draft, command.shared()) : refusal;
        if (refusal != null) {
            return refusal;
        }
        for (Node node : draft.nodes().values()) {
            boolean named = command.nodes().contains(node.id());
            if (named || node.id().equals(node.routing().gateway())) {
                draft.changeNode(node.withRouting(node.routing().withGateway(named ? node.id() : null)));
            }
        }
        for (DeviceSpec device : command.devices()) {
            Verdict added = add(draft, new InternalCommand.AddDevice(null, device, command.sealing()));
            if (added.rejection() != null) {
                return added;
            }
        }
        return Verdict.accepted(
                SUBJECT,
                command.nodes() + " at " + command.shared().endpoint() + ", key "
                        + command.shared().key()
                        + (command.devices().isEmpty()
                                ? ""
                                : ", " + command.devices().size() + " devices imported"));
    }

    private static @Nullable GatewaySettings shared(Draft draft) {
        return draft.cluster == null ? null : draft.cluster.gateways();
    }

    private static @Nullable String refusalOf(Draft draft, InternalCommand.SetGateways command) {
        if (command.nodes().size() > Limits.MAX_GATEWAYS) {
            return "a cluster has at most " + Limits.MAX_GATEWAYS + " gateways";
        }
        GatewaySettings before = shared(draft);
        if (before == null || !before.key().equals(command.shared().key())) {
            // The fabric itself makes the first key alone, also if two managers try at once.
            if (command.secret() == null || (before != null && draft.actor.kind() == Actor.Kind.SYSTEM)) {
                return "the gateways have another key by now; ask again";
            }
            if (!command.devices().isEmpty() && count(draft) > 0) {
                return "the devices of this cluster know the gateways by another key than these do; remove them first, or add these with 'fabric device add'";
            }
        }
        int port = command.shared().port();
        for (NodeId id : command.nodes()) {
            Node node = draft.nodes().get(id);
            if (node == null || !node.isHub()) {
                return "a gateway has to be a hub: fabric node hub " + (node == null ? id : node.name());
            }
            if (node.endpoints().mainPort() == port || node.endpoints().sparePort() == port) {
                return node.name() + " uses port " + port
                        + " for the mesh; take a gateway that has another --wireguard-port, or give devices another port";
            }
        }
        return null;
    }

    private static long count(Draft draft) {
        return draft.nodes().values().stream().filter(Node::isDevice).count();
    }

    /** Keeps a sealed secret, if there is one; returns the refusal, if it could not be opened later. */
    private static @Nullable Verdict keep(Draft draft, String name, @Nullable Bytes secret, int sealing) {
        if (secret == null) {
            return null;
        }
        if (sealing != draft.sealing.generation()) {
            return Verdict.refused(
                    name, Reason.SEALING_OUTDATED, "the sealing key was rotated in the meantime; ask again");
        }
        if (secret.length() == 0 || secret.length() > MAX_SEALED_BYTES) {
            return Verdict.refused(name, Reason.INVALID, "a sealed key has 1 to " + MAX_SEALED_BYTES + " bytes");
        }
        draft.secrets = draft.secrets.plus(name, secret);
        return null;
    }

    /** Sets what the gateways share, and reserves their addresses; returns the refusal, if one is not free. */
    private static @Nullable Verdict share(Draft draft, GatewaySettings wanted) {
        GatewaySettings before = shared(draft);
        List<Address> had = before == null ? List.of() : before.addresses();
        List<Address> addresses = wanted.addresses().isEmpty() ? had : wanted.addresses();
        if (addresses.isEmpty()) {
            Address fresh = draft.addresses.fresh(draft.addresses.hasPool(true));
            if (fresh == null) {
                return Verdict.refused(
                        SUBJECT,
                        Reason.POOL_EXHAUSTED,
                        "no address is free for the gateways; add a pool with 'fabric ipam add-pool CIDR'");
            }
            addresses = List.of(fresh);
        }
        had.forEach(address -> draft.addresses = draft.addresses.unreserve(address));
        for (Address address : addresses) {
            Verdict reserved =
                    AddressRules.reserve(draft, new Command.ReserveAddress(address, GatewaySettings.RESERVED_NAME));
            if (reserved.rejection() != null) {
                return reserved;
            }
        }
        draft.cluster = Objects.requireNonNull(draft.cluster)
                .withGateways(new GatewaySettings(wanted.key(), wanted.host(), wanted.port(), addresses));
        return null;
    }

    static Verdict add(Draft draft, InternalCommand.AddDevice command) {
        DeviceSpec device = command.device();
        NodeId id = device.id();
        NodeKeys keys = new NodeKeys(device.key(), device.key());
        Token token = command.token() == null ? null : draft.tokens.get(command.token());
        List<Address> addresses = new ArrayList<>(device.addresses());
        Verdict refusal = Stream.<Supplier<@Nullable Verdict>>of(
                        () -> refusalOfToken(draft, command),
                        () -> refusalOf(draft, device),
                        () -> JoinRules.refusalOf(draft, id, device.name(), keys),
                        () -> keep(draft, secretOf(id), device.presharedKey(), command.sealing()),
                        () -> addresses.isEmpty()
                                ? JoinRules.giveAddresses(draft, id, device.name(), token, addresses)
                                : lease(draft, device))
                .map(Supplier::get)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
        if (refusal != null) {
            return refusal;
        }
        JoinRules.use(draft, token, id);
        draft.addNode(new Node(
                id,
                device.name(),
                token == null ? device.tags() : token.tags(),
                new Node.Enrollment(
                        Role.DEVICE, List.copyOf(addresses), command.token(), draft.time, false, null, device.ttl()),
                JoinRules.standing(draft, token),
                new Node.KeyState(keys, null, null),
                new Node.Connectivity(NodeEndpoints.NONE, null, NodeRouting.NONE.withGateway(firstGateway(draft)))));
        String detail =
                "name " + device.name() + ", addresses " + addresses + (token == null ? "" : ", token " + token.id());
        if (device.routes().isEmpty()) {
            return Verdict.accepted(id, detail);
        }
        Verdict routed = MeshRules.approve(draft, new Command.ApproveRoutes(id, device.routes(), device.sameSite()));
        return routed.rejection() == null ? Verdict.accepted(id, detail + ", routes " + device.routes()) : routed;
    }

    private static @Nullable Verdict refusalOfToken(Draft draft, InternalCommand.AddDevice command) {
        TokenId token = command.token();
        DeviceSpec device = command.device();
        boolean plain = device.routes().isEmpty() && device.addresses().isEmpty();
        if (draft.actor.kind() == Actor.Kind.TOKEN
                && !(plain && token != null && token.text().equals(draft.actor.id()))) {
            return Verdict.refused(
                    device.id(),
                    Reason.NOT_ALLOWED,
                    "a token admits a device alone; networks and addresses are an operator's choice");
        }
        return token == null ? null : TokenRules.refusalOf(draft, token, Role.DEVICE);
    }

    private static @Nullable Verdict refusalOf(Draft draft, DeviceSpec device) {
        GatewaySettings shared = shared(draft);
        if (shared == null || firstGateway(draft) == null) {
            return Verdict.refused(
                    device.id(), Reason.INVALID, "this cluster has no gateway; name one: fabric device gateways NODE");
        }
        if (shared.key().equals(device.key())) {
            return Verdict.refused(
                    device.id(), Reason.KEY_TAKEN, "this is the key of the gateways; give that of the device");
        }
        if (count(draft) >= Limits.MAX_DEVICES) {
            return Verdict.refused(
                    device.id(), Reason.LIMIT_REACHED, "the cluster has " + Limits.MAX_DEVICES + " devices, its limit");
        }
        Duration ttl = device.ttl();
        String wrong = ttl != null && (ttl.toSeconds() < 1 || ttl.compareTo(Limits.MAX_DEVICE_TTL) > 0)
                ? "a device expires after 1 second to " + Limits.MAX_DEVICE_TTL.toDays() + " days"
                : TokenRules.refusalOf(device.tags());
        return wrong == null ? null : Verdict.refused(device.id(), Reason.INVALID, wrong);
    }

    /** Gives a device the addresses that it brings; returns the refusal, if one is not free. */
    private static @Nullable Verdict lease(Draft draft, DeviceSpec device) {
        for (Address address : device.addresses()) {
            String taken = draft.addresses.refusalOf(address, device.name(), null, draft.time);
            if (taken != null) {
                return Verdict.refused(device.id(), Reason.ADDRESS_TAKEN, device.name() + ": " + taken);
            }
            draft.addresses = draft.addresses.lease(address, device.id());
        }
        return null;
    }

    /** Returns the gateway at which a new device will probably arrive: the one that its file names, else the oldest. */
    private static @Nullable NodeId firstGateway(Draft draft) {
        String host = Objects.requireNonNull(shared(draft)).host();
        return draft.nodes().values().stream()
                .filter(node -> node.isActive() && node.isGateway())
                .min(Comparator.comparing((Node node) -> node.endpoints().addresses().stream()
                                .map(Address::toString)
                                .noneMatch(host::equals))
                        .thenComparing(Node::joined))
                .map(Node::id)
                .orElse(null);
    }

    static Verdict move(Draft draft, InternalCommand.MoveDevices command) {
        Node gateway = draft.nodes().get(command.gateway());
        if (gateway == null || !gateway.isActive() || !gateway.isGateway()) {
            return Verdict.refused(command.gateway(), Reason.NODE_WRONG_STATE, "this node is no gateway now");
        }
        for (NodeId id : command.devices()) {
            Node device = draft.nodes().get(id);
            if (device != null && device.isDevice()) {
                draft.changeNode(device.withRouting(device.routing().withGateway(gateway.id())));
            }
        }
        return Verdict.accepted(gateway.id(), "takes over " + command.devices().size() + " devices");
    }
}
