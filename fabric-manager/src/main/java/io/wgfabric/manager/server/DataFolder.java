package io.wgfabric.manager.server;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.agent.NodeStore;
import io.wgfabric.api.Limits;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.jgroups.OfflineLog;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * A manager's folder, with all that it must find again after a restart. One process uses it at a time.
 * {@code settings.json} is written last when a manager comes into being: while it is missing, there is no manager.
 */
final class DataFolder implements AutoCloseable {
    private static final String SETTINGS = "settings.json";
    private static final String SEALING_KEY = "sealing.key";
    private static final String OPERATOR = "operator.json";
    private static final String MANAGERS = "managers.json";
    private static final String EPOCH = "epoch.json";
    private static final String LOCK = "lock";
    private static final String RAFT = "raft";
    private static final String NODE = "node";

    /** A file in the node's folder; it exists while the node has asked to be admitted and has no answer yet. */
    private static final String JOINING = "joining.json";

    private static final Logger LOGGER = System.getLogger(DataFolder.class.getName());

    private final Path root;
    private final boolean made;
    private final FileChannel lock;

    /** The key file of a manager that is not complete yet; it is removed if the manager is not completed. */
    private @Nullable Path madeKey;

    private DataFolder(Path root, boolean made, FileChannel lock) {
        this.root = root;
        this.made = made;
        this.lock = lock;
    }

    /**
     * The places of managers, as {@code HOST:PORT}.
     *
     * @param replication the replication ports of the others
     * @param api the REST interfaces, this manager's own among them
     */
    record Managers(List<String> replication, List<String> api) {
        static final Managers NONE = new Managers(List.of(), List.of());

        /** The most places of one kind. A cluster has fewer: each of its managers with the ports of all. */
        private static final int LIMIT = Limits.MAX_MANAGERS * Limits.MAX_MANAGERS;

        /** Returns the places of these managers of a state. */
        static Managers of(Collection<Node> managers, NodeId self) {
            return new Managers(
                    managers.stream()
                            .filter(node -> !node.id().equals(self))
                            .flatMap(node -> Stream.ofNullable(node.services()))
                            .map(ManagerServices::replication)
                            .toList(),
                    managers.stream()
                            .flatMap(node -> Stream.ofNullable(node.services()))
                            .map(ManagerServices::api)
                            .toList());
        }

        /** Returns these places, followed by others. */
        Managers and(Managers others) {
            return new Managers(union(replication, others.replication), union(api, others.api));
        }

        private static List<String> union(List<String> first, List<String> then) {
            return Stream.concat(first.stream(), then.stream())
                    .distinct()
                    .limit(LIMIT)
                    .toList();
        }

        /**
         * Adds managers that an operator names by their REST interfaces. Nobody can be asked for their replication
         * ports while no manager serves, so all ports are tried that managers of this cluster have.
         *
         * @param own this manager's replication port
         */
        Managers told(List<HostPort> named, int own) {
            List<Integer> ports = Stream.concat(
                            Stream.of(own),
                            replication.stream()
                                    .map(each -> HostPort.parse(each, own).port()))
                    .distinct()
                    .toList();
            return new Managers(
                            named.stream()
                                    .flatMap(each -> ports.stream().map(port -> new HostPort(each.host(), port)))
                                    .map(HostPort::toString)
                                    .toList(),
                            named.stream().map(HostPort::toString).toList())
                    .and(this);
        }
    }

    /**
     * The epoch of the cluster that a manager belongs to.
     *
     * @param begun whether the manager has had a log. If that is gone now, it had acknowledged entries that others rely
     *     on
     * @param recovering the recovery to this epoch that was begun and is not finished; null if there is none
     */
    record Epoch(long number, boolean begun, @Nullable Recovering recovering) {
        Epoch withLog() {
            return new Epoch(number, true, recovering);
        }
    }

    /**
     * The person who recovers the cluster, and the reason. A repeat uses both again, so that it is the same command.
     */
    record Recovering(String who, String reason) {}

    /** Returns the path of the operator's file, which is in the data folder of the first manager. */
    static Path operatorFile(Path root) {
        return root.resolve(OPERATOR);
    }

    /** Returns the folder with a manager's own identity. */
    static Path nodeFolder(Path root) {
        return root.resolve(NODE);
    }

    /** Returns the REST interfaces that a manager knows, as its folder alone tells them; its own first. */
    static List<String> apis(Path root) throws IOException {
        if (!Files.exists(root.resolve(SETTINGS))) {
            return List.of();
        }
        Settings settings = read(root, SETTINGS, Settings.class);
        Set<String> apis = new LinkedHashSet<>();
        apis.add(settings.api().toString());
        if (Files.exists(root.resolve(MANAGERS))) {
            apis.addAll(read(root, MANAGERS, Managers.class).api());
        }
        return List.copyOf(apis);
    }

    /**
     * Takes a folder for a new manager; makes it if it is missing.
     *
     * @throws IOException if it holds a manager already, is in use, or cannot be written; the message says what to do
     */
    static DataFolder create(Path root) throws IOException {
        boolean made = !Files.exists(root);
        AtomicFiles.createDirectory(root);
        DataFolder folder = new DataFolder(root, made, lock(root));
        try {
            folder.requireNoManager();
        } catch (IOException | RuntimeException e) {
            folder.close();
            throw e;
        }
        return folder;
    }

    private void requireNoManager() throws IOException {
        if (Files.exists(root.resolve(SETTINGS))) {
            throw new IOException(root + " holds a manager already; start it with 'fabric server run --data " + root
                    + "', or choose another --data");
        }
        boolean begun = Files.exists(root.resolve(RAFT));
        // Only a manager that was admitted to a cluster, or has served, has these files; an init that was killed does
        // not leave them.
        boolean known = Files.exists(root.resolve(MANAGERS))
                || Files.exists(root.resolve(NODE).resolve(JOINING))
                || (node().hasJoined() && !begun);
        if (known && begun) {
            throw new IOException(root.resolve(SETTINGS) + " is missing, and " + root + " has more of a manager;"
                    + " restore it from a backup, or choose another --data");
        }
        boolean left = begun || Files.exists(root.resolve(NODE)) || Files.exists(root.resolve(SEALING_KEY));
        if (!known && left) {
            LOGGER.log(Level.INFO, "{0} has what an init or a restore left that was killed; it is removed", root);
            erase();
        }
    }

    /** Takes the folder of a manager that exists. */
    static DataFolder open(Path root) throws IOException {
        requireManager(root);
        return new DataFolder(root, false, lock(root));
    }

    private static void requireManager(Path root) throws IOException {
        if (!Files.exists(root.resolve(SETTINGS))) {
            throw new IOException("no manager has its data in " + root
                    + "; begin with 'fabric server init' or 'fabric server join', or name its folder with --data");
        }
    }

    private static FileChannel lock(Path root) throws IOException {
        FileChannel channel;
        try {
            channel = FileChannel.open(
                    root.resolve(LOCK),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        } catch (AccessDeniedException e) {
            throw new IOException("no right to write " + root + ": run as its owner, or choose another --data", e);
        } catch (IOException e) {
            throw new IOException("cannot write " + root + ": " + e.getMessage() + "; choose another --data", e);
        }
        FileLock held = null;
        try {
            held = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            // This process itself holds the lock, which is refused in the same way.
            held = null;
        } finally {
            if (held == null) {
                channel.close();
            }
        }
        if (held == null) {
            throw new IOException(root + " is in use by a manager that runs; stop it first");
        }
        return channel;
    }

    /** Returns the folder of the log, and makes it if it is missing. */
    Path raft() throws IOException {
        Path folder = root.resolve(RAFT);
        AtomicFiles.createDirectory(folder);
        return folder;
    }

    /** Returns whether the log of this manager exists. */
    boolean hasLog() {
        return OfflineLog.exists(root.resolve(RAFT));
    }

    /** Returns the stored epoch; before one was stored, the first one without a log. */
    Epoch epoch() throws IOException {
        return Files.exists(root.resolve(EPOCH)) ? read(EPOCH, Epoch.class) : new Epoch(1, false, null);
    }

    void saveEpoch(Epoch epoch) throws IOException {
        write(EPOCH, epoch);
    }

    Path root() {
        return root;
    }

    NodeStore node() {
        return new NodeStore(root.resolve(NODE));
    }

    /** Returns where the manager of a folder answers on its own machine; empty if the folder has no manager. */
    static Optional<HostPort> local(Path root) throws IOException {
        return Files.exists(root.resolve(SETTINGS)) ? Optional.of(settings(root).local()) : Optional.empty();
    }

    /** Returns the settings of the manager in this folder, whether it runs or not. */
    static Settings settings(Path root) throws IOException {
        requireManager(root);
        return read(root, SETTINGS, Settings.class);
    }

    Settings settings() throws IOException {
        return read(SETTINGS, Settings.class);
    }

    void saveSettings(Settings settings) throws IOException {
        write(SETTINGS, settings);
    }

    /** Remembers a key file that was made, here or elsewhere. */
    void madeKey(Path file) {
        madeKey = file;
    }

    /** Returns the file that opens the cluster's secrets: in this folder, or where the settings say. */
    Path sealingKey(Settings settings) {
        return sealingKey(root, settings);
    }

    static Path sealingKey(Path root, Settings settings) {
        return settings.sealingKey() == null ? root.resolve(SEALING_KEY) : Path.of(settings.sealingKey());
    }

    /** Stores the authority that issues now in the folder's operator file, for people who copy that file. */
    void followAuthority(X509Certificate used) throws IOException {
        Path file = operatorFile(root);
        if (!Files.exists(file)) {
            return;
        }
        OperatorFile operator = OperatorFile.read(file);
        if (!Certificates.decode(operator.authority()).equals(used)) {
            saveOperator(operator.withAuthority(Certificates.encode(used)));
        }
    }

    void saveOperator(OperatorFile operator) throws IOException {
        write(OPERATOR, operator);
    }

    /** Returns where the managers were when this one last knew. */
    Managers managers() throws IOException {
        return managers(root);
    }

    static Managers managers(Path root) throws IOException {
        return Files.exists(root.resolve(MANAGERS)) ? read(root, MANAGERS, Managers.class) : Managers.NONE;
    }

    void saveManagers(Managers managers) throws IOException {
        write(MANAGERS, managers);
    }

    private void write(String name, Object value) throws IOException {
        AtomicFiles.write(root.resolve(name), Json.mapper().writeValueAsBytes(value));
    }

    private <T> T read(String name, Class<T> type) throws IOException {
        return read(root, name, type);
    }

    private static <T> T read(Path root, String name, Class<T> type) throws IOException {
        try {
            return Json.mapper().readValue(Files.readAllBytes(root.resolve(name)), type);
        } catch (JacksonException e) {
            throw new IOException(root.resolve(name) + " is damaged; restore it from a backup", e);
        } catch (AccessDeniedException e) {
            throw new IOException("no right to read " + root.resolve(name) + ": run as its owner", e);
        }
    }

    /**
     * Returns the stored configuration of this manager, which is at least as new as its own join.
     *
     * @throws io.wgfabric.core.crypto.CryptoException if it cannot be verified
     */
    Netmap configuration(InstantSource clock) throws IOException {
        NodeStore node = node();
        SignedNetmap stored = node.netmap().orElseThrow(() -> new IOException(root + " has no configuration"));
        return new NetmapVerifier(node.identity().cluster(), node::trustedCas, clock)
                .restore(stored)
                .verified()
                .netmap();
    }

    /** Undoes {@link #create} and what was written since. */
    void discard() throws IOException {
        erase();
        Files.deleteIfExists(root.resolve(LOCK));
        if (made) {
            deleteTree(root);
        }
    }

    /**
     * Removes all of a manager but the lock. The log is removed last, since it shows that the rest comes from an
     * unfinished init.
     */
    private void erase() throws IOException {
        for (String name : List.of(SETTINGS, OPERATOR, MANAGERS, EPOCH)) {
            Files.deleteIfExists(root.resolve(name));
        }
        SealingKeyFile.erase(root.resolve(SEALING_KEY));
        if (madeKey != null) {
            SealingKeyFile.erase(madeKey);
        }
        node().erase();
        deleteTree(root.resolve(RAFT));
    }

    private static void deleteTree(Path top) throws IOException {
        if (!Files.exists(top)) {
            return;
        }
        try (Stream<Path> tree = Files.walk(top)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(path);
            }
        }
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
