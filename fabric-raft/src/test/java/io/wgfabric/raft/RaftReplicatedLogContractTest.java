package io.wgfabric.raft;

import io.wgfabric.core.log.ReplicatedLog;
import io.wgfabric.core.log.contract.ReplicatedLogContractTest;
import io.wgfabric.core.log.contract.ReplicatedLogTestCluster;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;

/** Runs the contract test on the built-in engine, with mutual TLS on the loopback address. */
@Tag("integration")
class RaftReplicatedLogContractTest extends ReplicatedLogContractTest {

    @Override
    protected ReplicatedLogTestCluster newCluster(Path directory) throws Exception {
        return new TlsCluster(directory, new TestCertificateAuthority("contract"));
    }

    /** Isolates a member by refusing to identify the certificates on its connections. */
    private static final class TlsCluster extends ReplicatedLogTestCluster {
        private final LoopbackRaftClusterConfig config = LoopbackRaftClusterConfig.allocate("contract");
        private final Set<String> isolated = ConcurrentHashMap.newKeySet();
        private final Path directory;
        private final TestCertificateAuthority ca;

        TlsCluster(Path directory, TestCertificateAuthority ca) {
            this.directory = directory;
            this.ca = ca;
        }

        @Override
        protected ReplicatedLog newLog(String id) throws Exception {
            return config.builder(id, directory)
                    .tls(ca.contextFor(id), chain -> identify(id, chain[0]))
                    .snapshotEvery(20_000, 32 << 20, 0)
                    .build();
        }

        private Optional<String> identify(String self, X509Certificate certificate) {
            String peer = certificate.getSubjectX500Principal().getName().substring("CN=".length());
            return isolated.contains(self) || isolated.contains(peer) ? Optional.empty() : Optional.of(peer);
        }

        @Override
        protected void configureVoters() throws Exception {
            for (String id : MEMBER_IDS) {
                get(member("a").log().addVoter(id, TIMEOUT));
            }
        }

        @Override
        public void isolate(String id) {
            isolated.add(id);
            awaitUntil(() -> member(id).log().status().connected().equals(Set.of(id)));
        }

        @Override
        public void heal() {
            isolated.clear();
        }
    }
}
