package io.wgfabric.manager.rest;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Command;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.NodeKeys;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Operator;
import io.wgfabric.api.Operator.AccessLevel;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.DeviceAdmission;
import io.wgfabric.core.NodeAdmission;
import io.wgfabric.core.TokenIssuer;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.KeyPairs;
import io.wgfabric.core.crypto.NodeIdentity;
import io.wgfabric.core.crypto.OperatorCredential;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.manager.ClusterKeyring;
import io.wgfabric.core.manager.NetmapPublisher;
import io.wgfabric.core.manager.PresharedKeyIssuer;
import io.wgfabric.core.manager.RateLimiter;
import io.wgfabric.core.manager.RejectionAggregator;
import io.wgfabric.core.manager.SealingKeyRotation;
import io.wgfabric.core.manager.SigningKeyRotation;
import io.wgfabric.core.presence.DriftDetector;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.replica.ReplicatedFabric;
import io.wgfabric.core.state.FeatureLevels;
import io.wgfabric.core.state.InternalCommand;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import io.wgfabric.javalin.http.ConnectionLimits;
import io.wgfabric.javalin.http.RestServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.logging.Level;
import java.util.logging.Logger;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A manager with a real REST interface on loopback and a log in memory. */
final class LoneManager implements AutoCloseable {
    private static final int UNLIMITED = 1_000_000;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** This list keeps the loggers: Java forgets a logger that nobody refers to, and its level with it. */
    private static final List<Logger> QUIET = List.of(
            Logger.getLogger("io.javalin"), Logger.getLogger("org.eclipse.jetty"), Logger.getLogger("org.jgroups"));

    static {
        QUIET.forEach(logger -> logger.setLevel(Level.SEVERE));
    }

    final Clock clock = new Clock();
    private final Instant started = clock.instant();
    final StagedLog log = new StagedLog(new InProcessLog());
    final Core core;
    final SSLContext ownTls;
    final OperatorCredential operator = OperatorCredential.generate();
    private final RestServer rest;

    /** A node that has joined, with its credentials. */
    record Joined(NodeId id, String name, KeyPair pair, SSLContext tls, JoinResponse answer) {}

    private LoneManager(AccessLevel access, Duration stall, int burst) {
        this(access, stall, burst, ConnectionLimits.DEFAULT);
    }

    private LoneManager(AccessLevel access, Duration stall, int burst, ConnectionLimits limits) {
        ClusterId cluster = ClusterId.of(RANDOM.nextLong());
        NodeId self = NodeId.of(RANDOM.nextLong());
        byte[] sealingKey = Sealer.generateKey();
        Sealer sealer = new Sealer(sealingKey);
        ReplicatedFabric fabric = ReplicatedFabric.open(log, clock);
        submit(
                fabric,
                ClusterKeyring.bootstrap(
                        cluster,
                        List.of(Prefix.parse("10.0.0.0/16")),
                        sealer,
                        new Operator(operator.id(), "first", access, operator.hash()),
                        clock.instant()));
        submit(
                fabric,
                new InternalCommand.JoinNode(
                        null,
                        self,
                        Role.MGMT,
                        new NodeName("m1"),
                        newKeys(),
                        endpoints(),
                        new ManagerServices("127.0.0.1:1", "127.0.0.1:2", FeatureLevels.LATEST, null)));
        submit(fabric, new InternalCommand.RaiseLevel(FeatureLevels.LATEST));
        ClusterKeyring keyring =
                ClusterKeyring.tracking(fabric::view, view -> sealer, CertificateAuthority.NODE_CERT_LIFETIME);
        NetmapPublisher netmaps = new NetmapPublisher(keyring::signer);
        RejectionAggregator refusals = new RejectionAggregator();
        PresenceTracker presence = new PresenceTracker(clock);
        core = new Core(
                fabric,
                keyring,
                new NodeAdmission(
                        fabric, keyring, netmaps, refusals, view -> Bytes.of(sealingKey), clock, presence::isOffline),
                new TokenIssuer(fabric, keyring),
                new SealingKeyRotation(fabric, view -> Bytes.of(sealingKey)),
                new SigningKeyRotation(fabric, keyring, view -> Bytes.of(sealingKey), clock),
                new PresharedKeyIssuer(fabric, view -> Bytes.of(sealingKey)),
                new DeviceAdmission(fabric, keyring, refusals, presence, view -> Bytes.of(sealingKey)),
                netmaps,
                refusals,
                presence,
                new Vantage(),
                new DriftDetector(),
                self,
                clock);
        KeyPair pair = KeyPairs.generateP256();
        X509Certificate authority = keyring.ca().certificate();
        X509Certificate certificate =
                keyring.ca().issueNode(pair.getPublic(), new NodeIdentity(cluster, Role.MGMT, self), clock.instant());
        ownTls = TlsContexts.context(pair.getPrivate(), certificate, authority, trust());
        rest = RestServer.start(
                new RestService(core, stall, new RateLimiter(() -> 0, burst, Doorkeeper.PER_SECOND), limits.known()),
                TlsContexts.context(pair.getPrivate(), certificate, authority, new OpenTrust(authority)),
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                limits);
    }

    static LoneManager start() {
        return new LoneManager(AccessLevel.ADMIN, WatchHub.STALL, UNLIMITED);
    }

    /** @param access the access of its one operator */
    static LoneManager start(AccessLevel access) {
        return new LoneManager(access, WatchHub.STALL, UNLIMITED);
    }

    static LoneManager start(Duration stall) {
        return new LoneManager(AccessLevel.ADMIN, stall, UNLIMITED);
    }

    /** @param burst the requests without a credential that are allowed in total; waiting allows no more */
    static LoneManager start(int burst) {
        return new LoneManager(AccessLevel.ADMIN, WatchHub.STALL, burst);
    }

    static LoneManager start(ConnectionLimits limits) {
        return new LoneManager(AccessLevel.ADMIN, WatchHub.STALL, UNLIMITED, limits);
    }

    ClusterTrustManager trust() {
        return new ClusterTrustManager(
                core.keyring().ca().certificate(),
                core.keyring().cluster(),
                identity -> identity.role() == Role.MGMT,
                clock);
    }

    /** Returns a trust that judges certificates by the time when this manager started, whatever its clock says now. */
    ClusterTrustManager anyAge() {
        return new ClusterTrustManager(
                core.keyring().ca().certificate(),
                core.keyring().cluster(),
                identity -> identity.role() == Role.MGMT,
                InstantSource.fixed(started));
    }

    int port() {
        return rest.port();
    }

    /** Returns a client without a credential. */
    Client nobody() {
        return new Client(port(), TlsContexts.context(trust()), null);
    }

    Client operator() {
        return new Client(port(), TlsContexts.context(trust()), operator.reveal());
    }

    /** Returns the number of requests that met a fault of the manager itself, from its metrics. */
    String failures() throws IOException, InterruptedException {
        String internal = operator()
                .ask("GET", "/metrics")
                .body()
                .lines()
                .filter(line -> line.contains("reason=\"internal\""))
                .findFirst()
                .orElseThrow();
        return internal.substring(internal.lastIndexOf(' ') + 1);
    }

    /** Returns the code of a new link that signs its operator in. */
    String linkCode() {
        try {
            return operator()
                    .ask("POST", "/v1/sign-in/links")
                    .json()
                    .path("link")
                    .asString()
                    .replaceFirst(".*#code=", "");
        } catch (IOException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns a client with the manager's own key. */
    Client manager() {
        return new Client(port(), ownTls, null);
    }

    Client as(Joined node) {
        return new Client(port(), node.tls(), null);
    }

    Outcome submit(Command command) {
        return submit(core.fabric(), command);
    }

    private static Outcome submit(ReplicatedFabric fabric, Command command) {
        Outcome outcome = fabric.submit(
                        Actor.system("test"), new RequestId(UUID.randomUUID().toString()), command)
                .toCompletableFuture()
                .join();
        return outcome.orThrow();
    }

    /** Issues a token that is valid for an hour. */
    TokenIssuer.IssuedToken token(Role role, int uses) {
        return core.tokens()
                .issue(
                        Actor.system("test"),
                        new RequestId(UUID.randomUUID().toString()),
                        CreateTokenRequest.of(role, Duration.ofHours(1), uses))
                .toCompletableFuture()
                .join();
    }

    static NodeKeys newKeys() {
        return new NodeKeys(newKey(), newKey());
    }

    static PublicKey newKey() {
        byte[] bytes = new byte[PublicKey.BYTES];
        RANDOM.nextBytes(bytes);
        return PublicKey.of(bytes);
    }

    static NodeEndpoints endpoints() {
        return new NodeEndpoints(List.of(Address.parse("192.0.2.1")), 51820, 51821);
    }

    static JoinRequest request(String token, Role role, @Nullable String name, KeyPair tls) {
        return new JoinRequest(
                new RequestId(UUID.randomUUID().toString()),
                token,
                role,
                name == null ? null : new NodeName(name),
                newKeys(),
                endpoints(),
                role == Role.MGMT
                        ? new ManagerServices("127.0.0.1:7443", "127.0.0.1:7800", FeatureLevels.LATEST, null)
                        : null,
                Certificates.createCsr(tls));
    }

    /** Joins a peer over the wire. */
    Joined join(String name) throws IOException, InterruptedException {
        return join(name, Role.PEER);
    }

    Joined join(@Nullable String name, Role role) throws IOException, InterruptedException {
        return join(name, role, token(role, 1).text());
    }

    /** Joins a peer that waits for approval. */
    Joined joinPending(String name) throws IOException, InterruptedException {
        Reply token = operator().ask("POST", "/v1/tokens", Map.of("role", "peer", "needsApproval", true));
        return join(name, Role.PEER, token.json().path("token").asString());
    }

    private Joined join(@Nullable String name, Role role, String token) throws IOException, InterruptedException {
        KeyPair pair = KeyPairs.generateP256();
        Reply reply = nobody().ask("POST", "/v1/join", request(token, role, name, pair));
        if (reply.status() != 200) {
            throw new IOException(reply.body());
        }
        JoinResponse answer = Json.mapper().readValue(reply.body(), JoinResponse.class);
        SSLContext tls = TlsContexts.context(
                pair.getPrivate(),
                Certificates.decode(answer.certificate()),
                Certificates.decode(answer.authorities().get(0).certificate()),
                trust());
        return new Joined(answer.node().id(), answer.node().name().text(), pair, tls, answer);
    }

    /** Returns a TLS context with the node's certificate and another trust. */
    SSLContext reTrusted(Joined node, ClusterTrustManager trust) {
        return TlsContexts.context(
                node.pair().getPrivate(),
                Certificates.decode(node.answer().certificate()),
                Certificates.decode(node.answer().authorities().get(0).certificate()),
                trust);
    }

    @Override
    public void close() {
        rest.close();
        core.fabric().close();
    }
}
