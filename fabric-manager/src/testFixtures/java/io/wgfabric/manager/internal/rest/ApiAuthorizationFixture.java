package io.wgfabric.manager.internal.rest;

import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.TokenId;
import io.wgfabric.api.identity.OperatorRole;
import io.wgfabric.api.internal.state.Operator;
import io.wgfabric.core.internal.identity.IdentityCommands.CreateOperator;
import io.wgfabric.core.internal.nodes.NodeCommands.JoinNode;
import io.wgfabric.core.internal.nodes.NodeCommands.QuarantineNode;
import io.wgfabric.core.internal.nodes.NodeCommands.RemoveNode;
import io.wgfabric.core.internal.tokens.TokenCommands.CreateToken;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.NodeIdentity;
import io.wgfabric.protocol.internal.crypto.OperatorCredential;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient.Version;
import java.security.KeyPair;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A fixture for testing REST API authorization. It runs managers and provides a client for each kind of caller in
 * {@code permissions.txt}.
 */
public final class ApiAuthorizationFixture implements AutoCloseable {
    /** A placeholder response for a successfully opened stream. The real response never completes. */
    static final TestResponse STREAM_OPENED = new TestResponse(200, "", "", "", "", false, Version.HTTP_2);

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration EXPIRED_CERTIFICATE_AGE = Duration.ofDays(4_000);

    private final TestManager admin = TestManager.start();
    private final TestManager operator = TestManager.start(OperatorRole.OPERATOR);
    private final TestManager viewer = TestManager.start(OperatorRole.VIEWER);
    private final TestManager foreign = TestManager.start();
    private final Map<String, TestRestClient> clients = new LinkedHashMap<>();
    private final TestManager.JoinedNode removed;

    record CallResult(int status, TestResponse response) {
        CallResult(TestResponse response) {
            this(response.status(), response);
        }
    }

    ApiAuthorizationFixture() throws Exception {
        TestManager.JoinedNode other = admin.join("other");
        removed = admin.join("removed");
        admin.submit(new RemoveNode(removed.id(), "test"));
        clients.put("nobody", admin.anonymousClient());
        clients.put("removed", admin.clientFor(removed));
        clients.put("other", admin.clientFor(other));
        OperatorCredential backup = OperatorCredential.generate();
        admin.submit(new CreateOperator(new Operator(backup.id(), "backup", OperatorRole.BACKUP, backup.hash())));
        clients.put("backup", admin.bearerClient(backup.reveal()));
        clients.put("viewer", viewer.operatorClient());
        clients.put("operator", operator.operatorClient());
        clients.put("admin", admin.operatorClient());
        clients.put("manager", admin.managerClient());
        clients.put("expired", clientWithCertificateFrom(admin, other.id()));
        clients.put("foreign", clientWithCertificateFrom(foreign, NodeId.of(RANDOM.nextLong())));
    }

    TestManager admin() {
        return admin;
    }

    /**
     * Calls an API route once as each kind of caller, and returns the results by kind. Each call targets a new node.
     */
    Map<String, CallResult> call(String route) throws Exception {
        Map<String, CallResult> results = new LinkedHashMap<>();
        for (Map.Entry<String, TestRestClient> caller : clients.entrySet()) {
            TestManager manager = managerOf(caller.getKey());
            NodeId target = caller.getKey().equals("removed") ? removed.id() : newNode(manager);
            results.put(caller.getKey(), call(caller.getValue(), route, target, manager));
        }
        TestManager.JoinedNode quarantined = admin.join(null, NodeRole.PEER);
        admin.submit(new QuarantineNode(quarantined.id(), "test"));
        results.put("quarantined", call(admin.clientFor(quarantined), route, quarantined.id(), admin));
        TestManager.JoinedNode self = admin.join(null, NodeRole.PEER);
        results.put("itself", call(admin.clientFor(self), route, self.id(), admin, self.keyPair()));
        TestManager.JoinedNode expired = admin.identities().joinExpired();
        results.put("expired-node", call(admin.clientFor(expired), route, expired.id(), admin, expired.keyPair()));
        TestRestClient account = admin.identities().newAccount().client();
        results.put(
                "account",
                call(account, route, newNode(admin, admin.identities().enroll()), admin));
        return results;
    }

    private TestManager managerOf(String kind) {
        return switch (kind) {
            case "viewer" -> viewer;
            case "operator" -> operator;
            default -> admin;
        };
    }

    public static NodeId newNode(TestManager manager) {
        return newNode(manager, manager.issueToken(NodeRole.PEER, 1).token().id());
    }

    static NodeId newPendingNode(TestManager manager) {
        TokenId token = TokenId.of(RANDOM.nextLong());
        manager.submit(new CreateToken(
                token,
                NodeRole.PEER,
                null,
                Duration.ofHours(1),
                1,
                Collections.emptySortedSet(),
                null,
                false,
                true,
                null,
                null,
                null,
                null,
                null,
                null));
        return newNode(manager, token);
    }

    static NodeId newNode(TestManager manager, TokenId token) {
        NodeId id = NodeId.of(RANDOM.nextLong());
        NodeName name = new NodeName("n" + id.text());
        manager.submit(
                new JoinNode(token, id, NodeRole.PEER, name, TestManager.newKeys(), TestManager.endpoints(), null));
        return id;
    }

    private static CallResult call(TestRestClient client, String route, NodeId node, TestManager manager)
            throws Exception {
        return call(client, route, node, manager, KeyPairs.generateP256());
    }

    private static CallResult call(
            TestRestClient client, String route, NodeId node, TestManager manager, KeyPair callerKey) throws Exception {
        String method = route.substring(0, route.indexOf(' '));
        String path = SampleRequests.path(route, node.text(), manager);
        if (Set.of("GET /v1/watch", "GET /v1/relay/frames").contains(route)) {
            return openStream(client, path);
        }
        SampleRequests.prepare(route, node, manager);
        String body = SampleRequests.body(route, manager, callerKey);
        return new CallResult(body == null ? client.send(method, path) : client.send(method, path, body));
    }

    private static CallResult openStream(TestRestClient client, String path) throws IOException, InterruptedException {
        TestResponse rejection = client.tryOpenStream(path);
        return new CallResult(rejection == null ? STREAM_OPENED : rejection);
    }

    /**
     * Returns a client with an invalid certificate. The certificate is expired if {@code issuer} is in this cluster,
     * and untrusted otherwise.
     */
    private TestRestClient clientWithCertificateFrom(TestManager issuer, NodeId node) throws Exception {
        KeyPair keyPair = KeyPairs.generateP256();
        NodeIdentity identity = new NodeIdentity(issuer.context.keyring().cluster(), NodeRole.PEER, node);
        Duration age = issuer == admin ? EXPIRED_CERTIFICATE_AGE : Duration.ZERO;
        CertificateAuthority ca = issuer.context.keyring().ca();
        X509Certificate certificate = ca.issueNode(
                keyPair.getPublic(), identity, issuer.clock.instant().minus(age));
        SSLContext tls = SSLContext.getInstance("TLSv1.3");
        tls.init(
                new KeyManager[] {new FixedCertificateKeyManager(keyPair.getPrivate(), certificate)},
                new TrustManager[] {admin.trust()},
                null);
        return new TestRestClient(admin.port(), tls, null);
    }

    @Override
    public void close() {
        admin.close();
        operator.close();
        viewer.close();
        foreign.close();
    }

    /** A TLS key manager that always presents the same certificate. It ignores the server's accepted issuers. */
    private static final class FixedCertificateKeyManager extends X509ExtendedKeyManager {
        private final PrivateKey key;
        private final X509Certificate certificate;

        FixedCertificateKeyManager(PrivateKey key, X509Certificate certificate) {
            this.key = key;
            this.certificate = certificate;
        }

        @Override
        public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
            return new String[] {"node"};
        }

        @Override
        public String chooseClientAlias(String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return "node";
        }

        @Override
        public String chooseEngineClientAlias(String[] keyType, Principal @Nullable [] issuers, SSLEngine engine) {
            return "node";
        }

        @Override
        public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
            return null;
        }

        @Override
        public @Nullable String chooseServerAlias(
                String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
            return null;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return new X509Certificate[] {certificate};
        }

        @Override
        public PrivateKey getPrivateKey(String alias) {
            return key;
        }
    }
}
