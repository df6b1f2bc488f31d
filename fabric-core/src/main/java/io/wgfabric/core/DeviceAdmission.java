package io.wgfabric.core;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.DeviceSpec;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.GatewaySettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.codec.Records;
import io.wgfabric.core.crypto.JoinTokens;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.manager.RefusalLedger;
import io.wgfabric.core.presence.Presence;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.DeviceRules;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.wire.Devices.DeviceConfig;
import io.wgfabric.core.wire.Devices.DeviceImport;
import io.wgfabric.core.wire.Devices.DeviceJoin;
import io.wgfabric.core.wire.Devices.DeviceKey;
import io.wgfabric.core.wire.Devices.GatewayKeys;
import io.wgfabric.core.wire.Devices.GatewayList;
import io.wgfabric.core.wire.Devices.ImportedPeer;
import io.wgfabric.core.wire.Devices.NewDevice;
import io.wgfabric.core.wire.Devices.NewGateways;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bouncycastle.math.ec.rfc7748.X25519;
import org.jspecify.annotations.Nullable;

/**
 * Admits devices, sets up their gateways, and gives those their secrets. A refusal completes a stage exceptionally with
 * {@link RejectedException}. Thread-safe.
 */
public final class DeviceAdmission {
    private final ReplicatedFabric fabric;
    private final ClusterKeyring keyring;
    private final RefusalLedger refusals;
    private final Presence presence;
    private final Function<FabricView, Bytes> sealingKey;

    /** @param sealingKey gives the key that opens the secrets of a view */
    public DeviceAdmission(
            ReplicatedFabric fabric,
            ClusterKeyring keyring,
            RefusalLedger refusals,
            Presence presence,
            Function<FabricView, Bytes> sealingKey) {
        this.fabric = fabric;
        this.keyring = keyring;
        this.refusals = refusals;
        this.presence = presence;
        this.sealingKey = sealingKey;
    }

    /** Adds a device for an operator. A repeat with the same request id and key gets the same device. */
    public CompletionStage<DeviceConfig> add(Actor actor, RequestId request, NewDevice wish, PublicKey key) {
        return provideGateways(Boolean.TRUE.equals(wish.exit()))
                .thenCompose(view -> admit(view, actor, request, null, wish, key));
    }

    /**
     * Adds a device for the holder of a token. Refusals are counted and stay out of the log, since anybody may ask.
     *
     * @param from the network address of the one who asks, for the audit chain
     */
    public CompletionStage<DeviceConfig> join(DeviceJoin join, RequestId request, PublicKey key, String from) {
        JoinTokens.Checked checked = keyring.tokens().verify(join.token());
        if (checked instanceof JoinTokens.Checked.Refused refused) {
            refusals.record("join", refused.rejection().reason(), from);
            return CompletableFuture.failedStage(new RejectedException(refused.rejection()));
        }
        TokenId token = ((JoinTokens.Checked.Genuine) checked).token().id();
        Actor actor = new Actor(Actor.Kind.TOKEN, token.text(), from);
        return fabric.freshView().thenCompose(view -> admit(view, actor, request, token, join.device(), key));
    }

    /**
     * Makes the managers gateways if the cluster never had any, and returns the state after that.
     *
     * @param exit whether they have to be exit nodes
     */
    public CompletionStage<FabricView> provideGateways(boolean exit) {
        return fabric.freshView().thenCompose(view -> {
            if (shared(view) != null) {
                return CompletableFuture.completedStage(view);
            }
            InternalCommand.SetGateways first = command(view, new NewGateways(null, null, null, null));
            requireExit(exit, first.nodes().stream().flatMap(id -> view.node(id).stream()));
            return fabric.submit(Actor.system("devices"), new RequestId("gateways:" + UUID.randomUUID()), first)
                    .thenApply(outcome -> {
                        // Another manager may have been faster.
                        if (shared(fabric.view()) == null) {
                            outcome.orThrow();
                        }
                        return fabric.view();
                    });
        });
    }

    private CompletionStage<DeviceConfig> admit(
            FabricView view, Actor actor, RequestId request, @Nullable TokenId token, NewDevice wish, PublicKey key) {
        NodeId id = DerivedIds.node(keyring.cluster(), actor.id(), request);
        boolean exit = Boolean.TRUE.equals(wish.exit());
        if (view.node(id).isPresent()) {
            return CompletableFuture.completedStage(config(view, id, key, exit));
        }
        Bytes preshared = view.cluster().orElseThrow().presharedKeys().on() ? Bytes.of(Sealer.generateKey()) : null;
        DeviceSpec device = new DeviceSpec(
                id,
                wish.name(),
                key,
                List.of(),
                new TreeSet<>(Objects.requireNonNullElse(wish.tags(), List.<String>of())),
                Objects.requireNonNullElse(wish.routes(), List.of()),
                Boolean.TRUE.equals(wish.sameSite()),
                wish.ttlSeconds() == null ? null : Duration.ofSeconds(wish.ttlSeconds()),
                seal(view, DeviceRules.secretOf(id), preshared));
        Command command = new InternalCommand.AddDevice(
                token, device, view.sealingKeyState().generation());
        // The asker's own id stays out of the audit chain: a repeat with it gets the pre-shared key.
        RequestId recorded = new RequestId("device:" + id);
        return fabric.rehearse(actor, recorded, command)
                .thenCompose(foreseen -> {
                    if (token != null && foreseen instanceof Outcome.Rejected rejected) {
                        refusals.record("join", rejected.rejection().reason(), actor.from());
                        throw new RejectedException(rejected.rejection());
                    }
                    requireExit(exit, gateways(view).stream());
                    return fabric.submitOrRecall(actor, recorded, now -> command);
                })
                .thenApply(Outcome::orThrow)
                .thenApply(accepted -> config(fabric.view(), id, key, exit));
    }

    private static void requireExit(boolean exit, Stream<Node> gateways) {
        gateways.filter(node -> exit && node.routing().approved().stream().noneMatch(network -> network.length() == 0))
                .findFirst()
                .ifPresent(node -> {
                    throw invalid("gateway " + node.name()
                            + " is no exit node; run 'fabric peer offer 0.0.0.0/0,::/0' there, and approve that");
                });
    }

    private DeviceConfig config(FabricView view, NodeId id, PublicKey key, boolean exit) {
        Node device = view.node(id).orElseThrow(() -> invalid("this device was added and removed since"));
        if (!device.keys().main().equals(key)) {
            throw ReplicatedFabric.reused();
        }
        Cluster cluster = view.cluster().orElseThrow();
        List<Prefix> allowed = exit
                ? List.of(Prefix.parse("0.0.0.0/0"), Prefix.parse("::/0"))
                : Prefix.outermost(Stream.concat(cluster.pools().stream(), sites(view, device))
                        .toList());
        return new DeviceConfig(
                id,
                device.name(),
                device.addresses(),
                cluster.dns().domain(),
                Objects.requireNonNull(cluster.gateways()),
                open(view, DeviceRules.secretOf(id)),
                allowed);
    }

    /**
     * Returns the networks behind other nodes. One that holds a gateway is left out: it would lead the tunnel into
     * itself.
     */
    private static Stream<Prefix> sites(FabricView view, Node device) {
        List<Prefix> near = new ArrayList<>(device.routing().approved());
        gateways(view)
                .forEach(gateway -> gateway.endpoints().addresses().forEach(address -> near.add(address.toPrefix())));
        return view.routers().stream()
                .flatMap(router -> router.routing().approved().stream())
                .filter(network -> network.length() > 0 && near.stream().noneMatch(network::overlaps));
    }

    /** Changes the gateways. A repeat under the same request id makes no other key. */
    public CompletionStage<GatewayList> setGateways(Actor actor, RequestId request, NewGateways wish) {
        return change(actor, request, wish, view -> command(view, wish));
    }

    /** Lets the gateways take the place of a WireGuard server. Peers that are devices already are passed over. */
    public CompletionStage<GatewayList> importServer(Actor actor, RequestId request, DeviceImport server) {
        return change(actor, request, server, view -> {
            List<Node> nodes = chosen(view, server.gateways());
            requireExit(server.exit(), nodes.stream());
            GatewaySettings shared =
                    settings(view, server.gateways(), nodes, publicKey(server.privateKey()), server.addresses());
            GatewaySettings before = shared(view);
            boolean again = before != null && before.key().equals(shared.key());
            Set<PublicKey> known = view.nodes().stream()
                    .filter(node -> again && node.isDevice())
                    .map(node -> node.keys().main())
                    .collect(Collectors.toSet());
            List<Prefix> pools = view.cluster().orElseThrow().pools();
            return new InternalCommand.SetGateways(
                    shared,
                    nodes.stream().map(Node::id).toList(),
                    view.sealingKeyState().generation(),
                    seal(view, DeviceRules.SECRET, server.privateKey()),
                    server.pools().stream()
                            .filter(pool -> pools.stream().noneMatch(ours -> ours.contains(pool)))
                            .toList(),
                    server.peers().stream()
                            .filter(peer -> !known.contains(peer.publicKey()))
                            .map(peer -> imported(view, request, peer))
                            .toList());
        });
    }

    private DeviceSpec imported(FabricView view, RequestId request, ImportedPeer peer) {
        NodeId id = DerivedIds.node(keyring.cluster(), peer.publicKey().toString(), request);
        return new DeviceSpec(
                id,
                peer.name(),
                peer.publicKey(),
                peer.addresses(),
                new TreeSet<>(),
                peer.routes(),
                false,
                null,
                seal(view, DeviceRules.secretOf(id), peer.presharedKey()));
    }

    private CompletionStage<GatewayList> change(
            Actor actor, RequestId request, Record wish, Function<FabricView, Command> command) {
        // Sealed secrets differ each time, so a repeat is known by its wish and not by its command.
        Bytes hash = Bytes.sha256(request.text().getBytes(StandardCharsets.UTF_8), Records.write(wish));
        return fabric.submitOrRecall(actor, new RequestId("gateways:" + hash.hex()), view -> {
                    try {
                        return command.apply(view);
                    } catch (IllegalArgumentException e) {
                        throw invalid(String.valueOf(e.getMessage()));
                    }
                })
                .thenApply(Outcome::orThrow)
                .thenApply(accepted -> list(fabric.view()));
    }

    private InternalCommand.SetGateways command(FabricView view, NewGateways wish) {
        GatewaySettings before = shared(view);
        List<Node> nodes = chosen(view, wish);
        Bytes fresh = Bytes.of(Sealer.generateKey());
        PublicKey kept = before == null || Boolean.TRUE.equals(wish.newKey()) ? null : before.key();
        return new InternalCommand.SetGateways(
                settings(view, wish, nodes, kept == null ? publicKey(fresh) : kept, List.of()),
                nodes.stream().map(Node::id).toList(),
                view.sealingKeyState().generation(),
                kept == null ? seal(view, DeviceRules.SECRET, fresh) : null,
                List.of(),
                List.of());
    }

    private List<Node> chosen(FabricView view, NewGateways wish) {
        List<String> named = wish.nodes();
        if (named != null) {
            return named.stream()
                    .map(name -> (NodeId.isValid(name) ? view.node(new NodeId(name)) : view.node(new NodeName(name)))
                            .orElseThrow(() -> invalid("a gateway is no node of this cluster; see 'fabric node list'")))
                    .toList();
        }
        return shared(view) != null
                ? gateways(view)
                : view.managers().stream()
                        .filter(node -> node.isActive() && node.isHub() && presence.hasTunnel(node.id()))
                        .sorted(Comparator.comparing(Node::joined))
                        .toList();
    }

    private static GatewaySettings settings(
            FabricView view, NewGateways wish, List<Node> nodes, PublicKey key, List<Address> addresses) {
        GatewaySettings before = shared(view);
        String host = Optional.ofNullable(wish.host())
                .or(() -> Optional.ofNullable(before).map(GatewaySettings::host))
                .or(() -> nodes.stream()
                        .flatMap(node -> node.endpoints().addresses().stream())
                        .findFirst()
                        .map(Address::toString))
                .orElseThrow(() -> invalid("devices need a gateway; name a hub: fabric device gateways NODE"));
        return new GatewaySettings(
                key,
                host,
                Objects.requireNonNullElse(wish.port(), before == null ? GatewaySettings.DEFAULT_PORT : before.port()),
                addresses);
    }

    /** Returns the gateways of a state. */
    public static GatewayList list(FabricView view) {
        return new GatewayList(gateways(view).stream().map(Node::name).sorted().toList(), shared(view));
    }

    /**
     * Returns the secrets for a node; empty unless it is a gateway.
     *
     * @throws io.wgfabric.core.crypto.CryptoException if this manager cannot open the cluster's secrets now
     */
    public Optional<GatewayKeys> keysFor(NodeId gateway) {
        FabricView view = fabric.view();
        return view.node(gateway)
                .filter(node -> node.isActive() && node.isGateway())
                .map(node -> new GatewayKeys(
                        Objects.requireNonNull(open(view, DeviceRules.SECRET)),
                        Objects.requireNonNull(shared(view)).port(),
                        view.nodes().stream()
                                .filter(Node::isDevice)
                                .map(device ->
                                        new DeviceKey(device.id(), open(view, DeviceRules.secretOf(device.id()))))
                                .toList()));
    }

    private static List<Node> gateways(FabricView view) {
        return view.routers().stream().filter(Node::isGateway).toList();
    }

    private static @Nullable GatewaySettings shared(FabricView view) {
        return view.cluster().map(Cluster::gateways).orElse(null);
    }

    private static PublicKey publicKey(Bytes privateKey) {
        byte[] point = new byte[PublicKey.BYTES];
        X25519.generatePublicKey(privateKey.toArray(), 0, point, 0);
        return PublicKey.of(point);
    }

    private @Nullable Bytes seal(FabricView view, String name, @Nullable Bytes secret) {
        return secret == null ? null : sealer(view).seal(name, secret.toArray());
    }

    private @Nullable Bytes open(FabricView view, String name) {
        return view.sealedSecret(name)
                .map(ciphertext -> Bytes.of(sealer(view).open(name, ciphertext)))
                .orElse(null);
    }

    private Sealer sealer(FabricView view) {
        return new Sealer(sealingKey.apply(view).toArray());
    }

    private static RejectedException invalid(String message) {
        return new RejectedException(new Rejection(Rejection.Reason.INVALID, message));
    }
}
