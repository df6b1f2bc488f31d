package io.wgfabric.scale.bench;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.common.RequestId;
import io.wgfabric.api.node.NodeEndpoints;
import io.wgfabric.api.node.NodePublicKeys;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ControlPlaneException;
import io.wgfabric.protocol.internal.crypto.Certificates;
import io.wgfabric.protocol.internal.crypto.JoinToken;
import io.wgfabric.protocol.internal.crypto.KeyPairs;
import io.wgfabric.protocol.internal.crypto.PinnedTrustManager;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.wire.JoinRequest;
import io.wgfabric.protocol.internal.wire.JoinResponse;
import io.wgfabric.scale.bench.member.EtcdClient;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** A client that sends one request at a time and fails over to the next member immediately on error. */
interface FailoverBenchmarkClient {
    /** Sends subsequent requests to the given member first. */
    void prefer(int member);

    /** Sends one request and retries until it is acknowledged. */
    void sendRequest() throws InterruptedException;

    /**
     * A benchmark client that joins one new peer per request. Like an agent, it uses new keys, a CSR and the agent's
     * HTTP/2 client.
     */
    final class JoinFailoverClient implements FailoverBenchmarkClient {
        private final String tokenText;
        private final JoinToken token;
        private final SecureRandom random = new SecureRandom();
        private ControlPlaneClient client;

        JoinFailoverClient(String tokenText) {
            this.tokenText = tokenText;
            this.token = JoinToken.parseUnverified(tokenText);
            this.client = newClient(token.managers());
        }

        private ControlPlaneClient newClient(List<String> managers) {
            PinnedTrustManager trust = new PinnedTrustManager(token.cluster(), token.pin(), InstantSource.system());
            return new ControlPlaneClient(TlsContexts.context(trust), managers, null);
        }

        @Override
        public void prefer(int member) {
            List<String> managerOrder = new ArrayList<>(token.managers());
            Collections.rotate(managerOrder, -member);
            client = newClient(managerOrder);
        }

        @Override
        public void sendRequest() {
            RequestId id = new RequestId(UUID.randomUUID().toString());
            JoinRequest request = new JoinRequest(
                    id,
                    tokenText,
                    NodeRole.PEER,
                    null,
                    new NodePublicKeys(
                            PrivateKey.generate(random).publicKey(),
                            PrivateKey.generate(random).publicKey()),
                    new NodeEndpoints(List.of(), 51820, 51821),
                    null,
                    Certificates.createCsr(KeyPairs.generateP256()));
            while (true) {
                try {
                    client.call("POST", "/v1/join", request, JoinResponse.class, id.text());
                    return;
                } catch (ControlPlaneException e) {
                    if (e.isRejection()) {
                        throw e;
                    }
                }
            }
        }
    }

    /**
     * A benchmark client that writes one value to etcd per request. Requests have a timeout, because a follower may
     * forward them to a dead leader.
     */
    final class EtcdFailoverClient implements FailoverBenchmarkClient {
        private static final long ATTEMPT_TIMEOUT_MILLIS = 250;

        private final List<EtcdClient> members = new ArrayList<>();
        private final byte[] value = new byte[128];
        private int current;

        EtcdFailoverClient(List<String> addresses) {
            addresses.forEach(address -> members.add(new EtcdClient("http://" + address)));
        }

        @Override
        public void prefer(int member) {
            current = member;
        }

        @Override
        public void sendRequest() throws InterruptedException {
            while (true) {
                try {
                    members.get(current).put(value).get(ATTEMPT_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                    return;
                } catch (ExecutionException | TimeoutException e) {
                    current = (current + 1) % members.size();
                }
            }
        }
    }
}
