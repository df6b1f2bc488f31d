package io.wgfabric.manager.server;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Role;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.ClusterTrustManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Gives the commands on this machine access to the managers: with an operator's file, or as the manager that lives
 * here.
 */
public final class Access {
    private static final Logger LOGGER = System.getLogger(Access.class.getName());

    /**
     * A client for the managers, and its trust.
     *
     * @param trust decides which managers the client believes
     */
    public record Way(ControlClient client, ClusterTrustManager trust) {}

    private Access() {}

    /**
     * Returns a client with an operator's file. If a manager shows that the file's authority has certified another one,
     * the file names that one from then on: so a file that is used during a rotation outlives it.
     */
    public static ControlClient operator(Path file) throws IOException {
        return operatorWay(file).client();
    }

    /** Returns a client with an operator's file, and its trust. */
    public static Way operatorWay(Path file) throws IOException {
        OperatorFile operator = OperatorFile.read(file).renewed(file);
        return operator(
                operator,
                List.of(),
                trust(believed(operator), operator.cluster()).withNewCaListener(next -> follow(operator, next, file)));
    }

    /**
     * Stores in an operator's file where the managers are now, since those that it was made with may all be gone one
     * day.
     */
    public static void remember(Path file, List<String> managers) {
        try {
            OperatorFile operator = OperatorFile.read(file);
            if (!managers.isEmpty() && !Set.copyOf(managers).equals(Set.copyOf(operator.managers()))) {
                operator.withManagers(managers).write(file);
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "{0} is not told where the managers are now: {1}", file, e.getMessage());
        }
    }

    private static Supplier<TrustBundle> believed(OperatorFile operator) {
        TrustBundle authorities = TrustBundle.of(Certificates.decode(operator.authority()));
        return () -> authorities;
    }

    /**
     * Stores the next authority in the operator's file. If the file cannot be written, the command goes on all the
     * same.
     */
    private static void follow(OperatorFile operator, X509Certificate next, Path file) {
        try {
            operator.withAuthority(Certificates.encode(next)).write(file);
        } catch (IOException e) {
            LOGGER.log(
                    Level.WARNING,
                    "the cluster has another authority and {0} cannot be written: get another operator''s file before the"
                            + " old authority is retired ({1})",
                    file,
                    e.getMessage());
        }
    }

    /**
     * Returns a client with the credential in a manager's data folder: the operator's file if the cluster was founded
     * there, else the manager's own certificate.
     *
     * @throws IOException if the folder has neither, or they cannot be read; the message says what to do
     */
    public static ControlClient folder(Path data) throws IOException {
        ControlClient client = folderWay(data).client();
        // The manager on this machine answers at its local address, even if its public one has changed and nobody knows
        // yet.
        List<String> managers = new ArrayList<>(client.managers());
        DataFolder.local(data).ifPresent(own -> managers.add(1, own.toString()));
        client.setManagers(managers);
        return client;
    }

    /** Gives clients as {@link #folder} does, with connections that outlive a command. Thread-safe. */
    public static final class Kept {
        private final Path data;
        private List<Object> basis = List.of();
        private @Nullable ControlClient client;

        public Kept(Path data) {
            this.data = data;
        }

        /** Returns a client for one command; it has new connections if the credential or the managers have changed. */
        public synchronized ControlClient client() throws IOException {
            Path file = DataFolder.operatorFile(data);
            List<Object> now = List.of(
                    DataFolder.apis(data),
                    Files.exists(file) ? OperatorFile.read(file) : node(data).certificate());
            if (client == null || !now.equals(basis)) {
                client = folderWay(data).client();
                // The local address comes first: a connection to it outlives a change of this machine's address.
                List<String> managers = new ArrayList<>(client.managers());
                DataFolder.local(data).ifPresent(own -> managers.add(0, own.toString()));
                client = client.forManagers(managers);
                basis = now;
            }
            return client.forManagers(client.managers());
        }
    }

    /** Returns a client with the credential in a manager's data folder, and its trust. */
    public static Way folderWay(Path data) throws IOException {
        Path file = DataFolder.operatorFile(data);
        try {
            List<String> managers = DataFolder.apis(data);
            NodeStore node = new NodeStore(DataFolder.nodeFolder(data));
            if (Files.exists(file)) {
                OperatorFile operator = OperatorFile.read(file);
                // The manager follows rotations whether or not somebody uses the file.
                Supplier<TrustBundle> authorities = node.hasJoined() ? node::trustedCas : believed(operator);
                return operator(operator, managers, trust(authorities, operator.cluster()));
            }
            if (node.hasJoined() && !managers.isEmpty()) {
                NodeStore.Identity identity = node.identity();
                ClusterTrustManager trust = trust(node::trustedCas, identity.cluster());
                return new Way(new ControlClient(Credentials.of(node).tls(trust), managers, null), trust);
            }
        } catch (AccessDeniedException e) {
            throw new IOException("no right to read " + data + "; run as its owner, or use --context", e);
        } catch (JacksonException e) {
            throw new IOException(data + " is damaged; restore it from a backup, or use --context", e);
        }
        boolean readable = !Files.exists(data) || Files.isExecutable(data);
        throw new IOException(
                readable
                        ? "no credential in " + data + "; name an operator's file with --context or FABRIC_CONTEXT"
                        : "no right to read " + data + "; run as its owner, or use --context");
    }

    private static Way operator(OperatorFile operator, List<String> more, ClusterTrustManager trust) {
        Set<String> managers = new LinkedHashSet<>(operator.managers());
        managers.addAll(more);
        return new Way(
                new ControlClient(TlsContexts.context(trust), List.copyOf(managers), operator.credential()), trust);
    }

    /** Returns a client without a credential, which believes the managers of this file's cluster. */
    public static ControlClient anonymous(OperatorFile file) {
        return new ControlClient(TlsContexts.context(trust(believed(file), file.cluster())), file.managers(), null);
    }

    /** Returns a client with an operator's file that is not stored yet. */
    public static ControlClient operator(OperatorFile file) {
        return operator(file, List.of(), trust(believed(file), file.cluster())).client();
    }

    /** Returns the files of a manager's own node, in its data folder. */
    public static NodeStore node(Path data) {
        return new NodeStore(DataFolder.nodeFolder(data));
    }

    /** Returns the files of a manager's data folder that contain secrets; not all of them always exist. */
    public static List<Path> secretFiles(Path data, Settings settings) {
        List<Path> files = new ArrayList<>(node(data).secretFiles());
        files.add(DataFolder.operatorFile(data));
        files.add(DataFolder.sealingKey(data, settings));
        return List.copyOf(files);
    }

    /** Returns where the other managers replicate, {@code HOST:PORT}, as the manager of this folder knew last. */
    public static List<String> replicationOfOthers(Path data) throws IOException {
        return DataFolder.managers(data).replication();
    }

    private static ClusterTrustManager trust(Supplier<TrustBundle> authorities, ClusterId cluster) {
        return new ClusterTrustManager(
                authorities, cluster, identity -> identity.role() == Role.MGMT, InstantSource.system());
    }
}
