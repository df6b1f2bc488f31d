package io.wgfabric.manager.internal.server;

import io.wgfabric.api.common.ClusterId;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.client.internal.identity.OperatorCredentialFile;
import io.wgfabric.manager.internal.oidc.TerminalSignInClient;
import io.wgfabric.manager.internal.storage.DataDirectory;
import io.wgfabric.manager.internal.storage.ServerSettings;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.client.ProxySettings;
import io.wgfabric.protocol.internal.crypto.ClusterTrustManager;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import io.wgfabric.protocol.internal.crypto.TrustBundle;
import io.wgfabric.protocol.internal.storage.IdentityStore;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/** Creates API clients for CLI commands. A client authenticates with a credential file or as the local manager. */
public final class ManagerApiClientFactory {

    public record ClientWithTrust(ControlPlaneClient client, ClusterTrustManager trust) {}

    private ManagerApiClientFactory() {}

    /**
     * Returns an API client that authenticates with an operator's credential file. If a manager proves that the file's
     * CA has cross-signed a new CA, the file is updated, so that it survives the CA rotation.
     */
    public static ControlPlaneClient forOperator(Path file) throws IOException {
        return forOperatorWithTrust(file).client();
    }

    public static ClientWithTrust forOperatorWithTrust(Path file) throws IOException {
        OperatorCredentialFile operator = OperatorCredentialFile.read(file);
        ClusterTrustManager trust = operator.trustFollowingRotations(file);
        return new ClientWithTrust(operator.connect(trust), trust);
    }

    /**
     * Returns an API client that uses the credential in a manager's data directory. That is the operator file if the
     * cluster was bootstrapped there, and otherwise the manager's own certificate.
     */
    public static ControlPlaneClient forDataDirectory(Path dataDirectory) throws IOException {
        ControlPlaneClient client = forDataDirectoryWithTrust(dataDirectory).client();
        // The local manager is reachable at its local address even if its advertised address is out of date.
        List<String> managers = new ArrayList<>(client.managers());
        DataDirectory.localAddress(dataDirectory).ifPresent(localAddress -> managers.add(1, localAddress.toString()));
        client.setManagers(managers);
        return client;
    }

    /**
     * Provides API clients that reuse their connections across CLI commands. They otherwise behave like those from
     * {@link #forDataDirectory}. Thread-safe.
     */
    public static final class CachingClientProvider {
        private final Path dataDirectory;
        private List<Object> cacheKey = List.of();
        private @Nullable ControlPlaneClient client;

        public CachingClientProvider(Path dataDirectory) {
            this.dataDirectory = dataDirectory;
        }

        /**
         * Returns an API client for one CLI command. Reconnects if the credential or the manager addresses have
         * changed.
         */
        public synchronized ControlPlaneClient client() throws IOException {
            Path file = DataDirectory.operatorFile(dataDirectory);
            List<String> addresses = DataDirectory.apiAddresses(dataDirectory);
            Object credential = Files.exists(file)
                    ? OperatorCredentialFile.read(file)
                    : identityStore(dataDirectory).certificate();
            List<Object> currentKey = List.of(addresses, credential);
            if (client == null || !currentKey.equals(cacheKey)) {
                client = forDataDirectoryWithTrust(dataDirectory).client();
                // Prefer the local address, because connections to it survive a change of the host's address.
                List<String> managers = new ArrayList<>(client.managers());
                DataDirectory.localAddress(dataDirectory)
                        .ifPresent(localAddress -> managers.add(0, localAddress.toString()));
                client = client.forManagers(managers);
                cacheKey = currentKey;
            }
            return client.forManagers(client.managers());
        }
    }

    public static ClientWithTrust forDataDirectoryWithTrust(Path dataDirectory) throws IOException {
        Path file = DataDirectory.operatorFile(dataDirectory);
        String denied = "cannot read " + dataDirectory + ": permission denied; run as its owner or use --context";
        try {
            List<String> managers = DataDirectory.apiAddresses(dataDirectory);
            IdentityStore node = identityStore(dataDirectory);
            if (Files.exists(file)) {
                OperatorCredentialFile operator = OperatorCredentialFile.read(file);
                // Prefer the manager's trust bundle, which follows CA rotations even if the operator file is unused.
                Supplier<TrustBundle> trustBundle = node.hasJoined() ? node::trustedCas : operator::trustBundle;
                return forOperator(
                        operator, managers, ProxySettings.NONE, managerTrust(trustBundle, operator.cluster()));
            }
            if (node.hasJoined() && !managers.isEmpty()) {
                return forManagerIdentity(node, managers);
            }
        } catch (AccessDeniedException e) {
            throw new IOException(denied, e);
        } catch (JacksonException e) {
            throw new IOException(
                    "a file in " + dataDirectory + " is corrupt; use another credential with --context", e);
        }
        if (Files.exists(dataDirectory) && !Files.isExecutable(dataDirectory)) {
            throw new IOException(denied);
        }
        throw new IOException("no credential found in " + dataDirectory
                + "; run this command on a manager, or specify a credential file with --context or FABRIC_CONTEXT");
    }

    /**
     * Returns an API client that reaches only the manager of a data directory, and authenticates with that manager's
     * current certificate.
     *
     * @throws IOException if the directory is unreadable or holds no manager yet
     */
    public static ControlPlaneClient forLocalManager(Path dataDirectory) throws IOException {
        String address = DataDirectory.settings(dataDirectory).localAddress().toString();
        return forManagerIdentity(identityStore(dataDirectory), List.of(address))
                .client();
    }

    private static ClientWithTrust forManagerIdentity(IdentityStore node, List<String> managers) throws IOException {
        ClusterTrustManager trust =
                managerTrust(node::trustedCas, node.identity().cluster());
        return new ClientWithTrust(
                new ControlPlaneClient(
                        ManagerCredentials.of(node).sslContext(trust), ProxySettings.NONE, managers, null),
                trust);
    }

    private static ClientWithTrust forOperator(
            OperatorCredentialFile operator,
            List<String> extraManagers,
            ProxySettings proxies,
            ClusterTrustManager trust) {
        Set<String> managers = new LinkedHashSet<>(operator.managers());
        managers.addAll(extraManagers);
        return new ClientWithTrust(
                new ControlPlaneClient(
                        TlsContexts.context(trust), proxies, List.copyOf(managers), operator.credential()),
                trust);
    }

    /** Returns a client that signs users in to the cluster that their credential file names. */
    public static TerminalSignInClient signInClient() {
        return new TerminalSignInClient(ManagerApiClientFactory::anonymous);
    }

    private static ControlPlaneClient anonymous(OperatorCredentialFile file) {
        return new ControlPlaneClient(
                TlsContexts.context(managerTrust(file::trustBundle, file.cluster())), file.managers(), null);
    }

    /** Returns an API client that authenticates with the given credentials. They need not be on disk yet. */
    public static ControlPlaneClient forOperator(OperatorCredentialFile file) {
        return forOperator(
                        file,
                        List.of(),
                        ProxySettings.fromEnvironment(),
                        managerTrust(file::trustBundle, file.cluster()))
                .client();
    }

    private static IdentityStore identityStore(Path dataDirectory) {
        return new IdentityStore(DataDirectory.nodeDirectory(dataDirectory));
    }

    /** Returns the paths of a manager's files that contain secrets. Some of them may not exist. */
    public static List<Path> secretFiles(Path dataDirectory, ServerSettings settings) {
        List<Path> files =
                new ArrayList<>(identityStore(dataDirectory).directory().secretFiles());
        files.add(DataDirectory.operatorFile(dataDirectory));
        files.add(DataDirectory.sealingKey(dataDirectory, settings));
        return List.copyOf(files);
    }

    /** Returns the last known replication addresses ({@code HOST:PORT}) of the other managers. */
    public static List<String> otherReplicationAddresses(Path dataDirectory) throws IOException {
        return DataDirectory.managers(dataDirectory).replication();
    }

    private static ClusterTrustManager managerTrust(Supplier<TrustBundle> trustBundle, ClusterId cluster) {
        return new ClusterTrustManager(
                trustBundle, cluster, identity -> identity.role() == NodeRole.MGMT, InstantSource.system());
    }
}
