package io.wgfabric.protocol.internal.node;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.internal.RequestId;
import io.wgfabric.api.internal.remedy.RemedyAction;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.Prefix;
import io.wgfabric.api.nodes.ManagerEndpoints;
import io.wgfabric.api.nodes.NodeEndpoints;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.client.Backoff;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.ProvisionalCertificate;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.netmap.NetmapVerifier;
import io.wgfabric.protocol.internal.netmap.SignedNetmap;
import io.wgfabric.protocol.internal.netmap.VerifiedNetmap;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import io.wgfabric.protocol.internal.storage.InMemoryDataDirectory;
import io.wgfabric.protocol.internal.system.LogMessageThrottle;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import io.wgfabric.protocol.internal.system.UdpPortAvailabilityChecker;
import io.wgfabric.protocol.internal.system.UnderlayAddressFinder;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Joins a node to a cluster. All local preconditions are checked before the token is used, and a rejected join leaves
 * no files behind. An interrupted join is retried with the same request ID, so it does not consume the token twice.
 */
public final class JoinClient {
    private static final Logger LOGGER = System.getLogger(JoinClient.class.getName());

    /**
     * The options for joining a cluster.
     *
     * @param interfaceName the main WireGuard interface, or null for a userspace peer or a manager without a tunnel
     * @param sparePort the UDP port of the standby interface used during key rotation
     * @param advertise the address at which other nodes reach this node, or null to detect it
     * @param services the service addresses of a joining manager, or null for a peer
     * @param managers {@code HOST:PORT} of managers to try before those in the token
     */
    public record JoinOptions(
            String token,
            NodeRole role,
            NodeName name,
            @Nullable String interfaceName,
            int mainPort,
            int sparePort,
            @Nullable String advertise,
            @Nullable ManagerEndpoints services,
            List<String> managers) {
        /** Creates join options without extra manager addresses. Only the managers listed in the token are used. */
        public JoinOptions(
                String token,
                NodeRole role,
                NodeName name,
                @Nullable String interfaceName,
                int mainPort,
                int sparePort,
                @Nullable String advertise,
                @Nullable ManagerEndpoints services) {
            this(token, role, name, interfaceName, mainPort, sparePort, advertise, services, List.of());
        }

        @Override
        public String toString() {
            return "JoinOptions[" + name + "]";
        }
    }

    /** Checks that the host can run a WireGuard interface. Only the agent knows what that takes. */
    public interface HostCheck {
        /** Throws an unchecked exception if the interface cannot be created, or cannot serve the address pools. */
        void requireUsable(String interfaceName, List<Prefix> pools);
    }

    private JoinClient() {}

    /** Joins a node that has no interface on the host, and fails if no manager is reachable. */
    public static JoinResponse join(LocalNodeStore store, JoinOptions options) throws IOException {
        JoinResponse response = join(store, options, null, null);
        store.takeJoinConnection().ifPresent(ControlPlaneClient::close);
        return response;
    }

    /**
     * Joins the cluster and stores the node's identity. Does not bring up the interface. The connection of a peer stays open
     * for its agent; see {@link LocalNodeStore#takeJoinConnection}.
     *
     * @param host required if the options name an interface
     * @param onWait if not null, the join waits indefinitely for a manager, and periodically reports which ones it tries
     * @throws ControlPlaneException if the cluster rejects the join or is unreachable
     * @throws IOException if the data directory cannot be written or already belongs to a joined node
     * @throws NetworkConfigException if WireGuard is unavailable on this host
     */
    public static JoinResponse join(
            LocalNodeStore store, JoinOptions options, @Nullable HostCheck host, @Nullable Consumer<String> onWait)
            throws IOException {
        requireUnusedDirectory(store, options.role());
        JoinToken token = parseToken(options);
        if (store.files() instanceof InMemoryDataDirectory && !token.ephemeral()) {
            // The node would stay a member after its keys are gone, and keep its name and addresses.
            throw new IOException("a peer without a data directory needs an ephemeral token; repeat the"
                    + " 'fabric token create' command with --ephemeral, or set a data directory");
        }
        ProxySettings proxies = ProxySettings.forRole(options.role());
        if (options.interfaceName() != null) {
            if (options.advertise() != null) {
                UnderlayAddressFinder.requireOutsidePools(options.advertise(), token.pools());
            }
            Objects.requireNonNull(host, "host").requireUsable(options.interfaceName(), token.pools());
            UdpPortAvailabilityChecker.requireFreeWireGuard(options.mainPort(), options.sparePort());
        }
        RequestId recordedId = null;
        boolean isResumed = store.isJoining();
        try {
            RequestId request = store.beginJoin(sha256(options.token()));
            recordedId =
                    JoinRequest.deriveRequestId(request, store.pendingTlsKeys().getPublic());
            JoinResponse response = requestJoin(store, options, token, proxies, request, onWait);
            NodeId id = response.node().id();
            LOGGER.log(
                    Level.INFO,
                    "Joined the cluster as {0} ({1}), request ID {2}",
                    response.node().name(),
                    id,
                    recordedId);
            return response;
        } catch (ControlPlaneException e) {
            // Without a response to this or an earlier attempt, the node may have been admitted. Keep the files so that
            // rerunning the command resumes the join.
            if (isResumed ? e.isRejection() : e.hadNoEffect()) {
                erase(store);
            }
            throw recordedId == null ? e : e.withRequestId(recordedId);
        } catch (IOException e) {
            if (!store.isJoining()) {
                erase(store);
            }
            throw e;
        }
    }

    /** Fails if the data directory belongs to a node, or has the keys of another program. */
    public static void requireUnusedDirectory(LocalNodeStore store, NodeRole role) throws IOException {
        if (store.hasJoined()) {
            throw new IOException(
                    "data directory " + store.directory() + " already belongs to a joined node; "
                            + (role == NodeRole.PEER
                                    ? "start it with 'fabric peer run', or run 'fabric peer leave' first"
                                    : "remove it from the cluster with 'fabric node remove', and use --data to choose another directory"));
        }
        if (role == NodeRole.PEER) {
            store.requireNoForeignKeys();
        }
    }

    /** Erases the data directory. A failure is only logged, so that it does not mask the join error. */
    private static void erase(LocalNodeStore store) {
        try {
            store.erase();
        } catch (IOException e) {
            LOGGER.log(
                    Level.WARNING,
                    "Cannot clean up {0} after the failed join: {1}",
                    store.directory(),
                    FileErrors.describe(e));
        }
    }

    private static JoinToken parseToken(JoinOptions options) {
        JoinToken token;
        try {
            token = JoinToken.parseUnverified(options.token());
        } catch (CryptoException e) {
            throw new ControlPlaneException(400, ProblemType.TOKEN_MALFORMED.slug(), String.valueOf(e.getMessage()), e);
        }
        if (token.managers().isEmpty()) {
            String message = "cannot join: the token contains no manager address; create a new one";
            throw new ControlPlaneException(
                    400,
                    ProblemType.TOKEN_MALFORMED.slug(),
                    message,
                    RemedyAction.CREATE_TOKEN.with(token.role().label()));
        }
        if (token.role() != options.role()) {
            String command = token.role() == NodeRole.MGMT ? "fabric server join" : "fabric peer join";
            String message = "token is for role " + token.role().label() + "; use it with '" + command + "'";
            throw new ControlPlaneException(403, ProblemType.TOKEN_WRONG_ROLE.slug(), message);
        }
        return token;
    }

    private static JoinResponse requestJoin(
            LocalNodeStore store,
            JoinOptions options,
            JoinToken token,
            ProxySettings proxies,
            RequestId request,
            @Nullable Consumer<String> onWait)
            throws IOException {
        InstantSource clock = InstantSource.system();
        PinnedTrustManager trust = new PinnedTrustManager(token.cluster(), token.pin(), clock);
        List<String> listed = options.role() == NodeRole.PEER
                ? ControlPlaneClient.orderFor(options.name(), token.managers())
                : token.managers();
        List<String> managers = Stream.concat(options.managers().stream(), listed.stream())
                .distinct()
                .toList();
        KeyPair tls = store.pendingTlsKeys();
        var client = new ControlPlaneClient(
                TlsContexts.context(ProvisionalCertificate.keyManager(tls), trust), proxies, managers, null);
        List<Address> addresses = UnderlayAddressFinder.discover(
                options.advertise(),
                client.nextHops(),
                address -> token.pools().stream().anyMatch(pool -> pool.contains(address)));
        var endpoints = new NodeEndpoints(addresses, options.mainPort(), options.sparePort());
        var join = new JoinRequest(
                request,
                options.token(),
                options.role(),
                options.name(),
                store.publicKeys(),
                endpoints,
                options.services(),
                Certificates.createCsr(tls),
                FeatureLevels.LATEST);
        boolean keepOpen = false;
        try {
            JoinResponse response = sendWithRetry(client, join, onWait);
            TrustBundle trustBundle = verifyResponse(store, token, trust, response, clock);
            var identity = new IdentityStore.Identity(
                    response.cluster(),
                    response.node().id(),
                    response.node().name(),
                    options.role(),
                    managers,
                    options.interfaceName(),
                    options.mainPort(),
                    options.sparePort(),
                    options.advertise());
            store.completeJoin(
                    identity, tls.getPrivate(), response.certificate(), trustBundle, response.signedNetmap());
            keepOpen = options.role() == NodeRole.PEER;
            return response;
        } finally {
            if (keepOpen) {
                store.setJoinConnection(client);
            } else {
                client.close();
            }
        }
    }

    /** Sends the join request. If {@code onWait} is set, retries transient failures with the same request ID. */
    public static JoinResponse sendWithRetry(
            ControlPlaneClient client, JoinRequest request, @Nullable Consumer<String> onWait) {
        LogMessageThrottle messages = null;
        Backoff backoff = new Backoff();
        while (true) {
            try {
                String requestId = request.requestId().text();
                return client.callWithLongRetry("POST", "/v1/join", request, JoinResponse.class, requestId);
            } catch (ControlPlaneException e) {
                if (onWait == null || !e.isTransient()) {
                    throw e;
                }
                if (messages == null || messages.isDue(System.nanoTime())) {
                    String cause = e.isUnexplained() ? "" : " (" + e.getMessage() + ")";
                    onWait.accept("Waiting for a manager at " + String.join(", ", client.managers()) + cause
                            + "; if the managers have moved, rerun this command with --manager HOST");
                }
                messages = messages == null ? new LogMessageThrottle(System.nanoTime()) : messages;
                ControlPlaneClient.sleep(backoff.next(e));
            }
        }
    }

    /** Verifies the join response against the CA pinned in the join token. Returns the CAs to trust from now on. */
    private static TrustBundle verifyResponse(
            LocalNodeStore store,
            JoinToken token,
            PinnedTrustManager trust,
            JoinResponse response,
            InstantSource clock) {
        X509Certificate pinned = trust.pinnedCa();
        if (pinned == null || !response.cluster().equals(token.cluster())) {
            throw new ControlPlaneException(
                    403, "untrusted", "join response is from a different cluster than the token");
        }
        SignedNetmap netmap = response.signedNetmap();
        if (netmap == null && !response.node().isPending()) {
            String message =
                    "join response contains no netmap (the node's network configuration), so this node cannot start";
            throw new ControlPlaneException(403, "untrusted", message);
        }
        try {
            TrustBundle trustBundle = TrustBundle.of(pinned).update(response.trustBundle(), clock.instant());
            if (netmap != null) {
                VerifiedNetmap verified =
                        new NetmapVerifier(token.cluster(), () -> trustBundle, clock).verify(netmap, 1);
                if (!verified.netmap().isFor(response.node().id())) {
                    throw new CryptoException(
                            "invalid join response: its network configuration (netmap) is for another node");
                }
                store.netmapFile().cacheVerified(netmap, verified);
            }
            return trustBundle;
        } catch (CryptoException e) {
            throw new ControlPlaneException(403, "untrusted", String.valueOf(e.getMessage()), e);
        }
    }

    /** Hashes a join token. The hash identifies a retry without storing the token itself. */
    private static String sha256(String text) {
        return Bytes.sha256(text.getBytes(StandardCharsets.UTF_8)).hex();
    }
}
