package io.wgfabric.agent.internal.backend;

import io.wgfabric.agent.internal.routing.Iproute2Client;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.agent.internal.wireguard.PeerTraffic;
import io.wgfabric.agent.internal.wireguard.WireGuardChange;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.crypto.PrivateKey;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The backend for {@code wireguard-go} or another UAPI implementation, with one process per interface. The process runs
 * in its own session and outlives the agent, so the agent's systemd unit needs {@code KillMode=process}. It exits when
 * its interface is deleted.
 */
final class UserspaceWireGuardBackend extends AbstractWireGuardBackend {
    /** The environment variable that selects the userspace implementation, as in {@code wg-quick}. */
    public static final String IMPLEMENTATION_VARIABLE = "WG_QUICK_USERSPACE_IMPLEMENTATION";

    static final String DEFAULT_IMPLEMENTATION = "wireguard-go";

    private static final Pattern VERSION = Pattern.compile("^wireguard-go( v[0-9][0-9.]{0,31})$");
    private static final Path SOCKET_DIRECTORY = Path.of("/var/run/wireguard");
    private static final int EADDRINUSE = 98;

    /** How long a WireGuard process may take to start. Generous, as the kernel creates interfaces one at a time. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    /** How often to check that an interface still exists while its WireGuard process is unresponsive. */
    private static final Duration INTERFACE_CHECK_INTERVAL = Duration.ofMillis(500);

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(5);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** The results of {@link #version} by program and modification time. */
    private static final Map<String, String> VERSIONS = new ConcurrentHashMap<>();

    /** The implementations that have passed the conformance check in this process. */
    private static final Set<String> CONFORMING = ConcurrentHashMap.newKeySet();

    private final ProcessRunner runner;
    private final Iproute2Client iproute;
    private final String implementation;
    private final String mainInterface;

    /** A cache of each interface's private key. It avoids deriving the public key, the main cost of a read. */
    private final Map<String, PrivateKey> keyCache = new ConcurrentHashMap<>();

    /** The cached result of {@link #description}; null after an interface was created. */
    private volatile @Nullable String description;

    UserspaceWireGuardBackend(
            InterfaceNames names,
            Set<PublicKey> ownKeys,
            ProcessRunner runner,
            Iproute2Client iproute,
            String implementation) {
        super(names, runner, iproute, ownKeys);
        this.runner = runner;
        this.iproute = iproute;
        this.implementation = implementation;
        mainInterface = names.main();
    }

    private static Path socketPath(String name) {
        return SOCKET_DIRECTORY.resolve(name + ".sock");
    }

    private static UapiSocket socket(String name) {
        return new UapiSocket(socketPath(name), ProcessRunner.TIMEOUT);
    }

    @Override
    WireGuardState readState(String name, @Nullable Set<PublicKey> peerFilter) {
        byte[] response = fetchConfig(name);
        if (UapiCodec.errno(response) != 0) {
            throw new NetworkConfigException("cannot read the configuration of " + name
                    + " from its WireGuard process (errno " + UapiCodec.errno(response) + ")");
        }
        return UapiCodec.parse(
                peerFilter == null ? response : UapiCodec.filterPeers(response, peerFilter),
                secret -> publicKey(name, secret));
    }

    @Override
    @Nullable WireGuardState findState(String name, @Nullable Set<PublicKey> peerFilter) {
        return socket(name).isListening() ? readState(name, peerFilter) : null;
    }

    @Override
    public Map<PublicKey, PeerTraffic> traffic() {
        return UapiCodec.parseTraffic(fetchConfig(mainInterface));
    }

    private PublicKey publicKey(String name, byte[] secret) {
        PrivateKey cached = keyCache.get(name);
        if (cached == null || !cached.matches(secret)) {
            cached = PrivateKey.of(secret);
            keyCache.put(name, cached);
        }
        return cached.publicKey();
    }

    private static byte[] fetchConfig(String name) {
        try {
            return socket(name).get();
        } catch (NetworkConfigException e) {
            if (socket(name).isListening()) {
                throw e;
            }
            throw new NetworkConfigException(
                    "interface " + name + " exists but no WireGuard process is listening at " + socketPath(name)
                            + ": delete the interface, or set up this node with another --interface",
                    e);
        }
    }

    /**
     * Checks that no other process is using the interface's control socket. Gives such a process a moment to exit
     * before throwing.
     */
    private static void requireSocketUnused(String name) {
        if (!pollUntil(EXIT_TIMEOUT, () -> !socket(name).isListening())) {
            throw new NetworkConfigException("another process is listening at " + socketPath(name)
                    + ", possibly in another network namespace: set up this node with another --interface");
        }
    }

    @Override
    void requireCreatable(String name) {
        requireSocketUnused(name);
    }

    /** Tests the implementation unless it identifies itself as wireguard-go, whose behavior is the requirement. */
    @Override
    void requireConformance() {
        boolean isRunningWireGuardGo = hasWireGuardGoName(implementation)
                && versionFile(mainInterface).toFile().length() > 0;
        if (isRunningWireGuardGo || !version(runner, implementation).isEmpty() || CONFORMING.contains(implementation)) {
            return;
        }
        Optional<String> defect = new UserspaceConformanceCheck(mainInterface, runner, implementation).findDefect();
        if (defect.isPresent()) {
            throw new NetworkConfigException("cannot use '" + implementation + "' because it " + defect.get() + ": "
                    + WireGuardBackendFactory.UNSUPPORTED_REMEDY);
        }
        CONFORMING.add(implementation);
    }

    @Override
    void create(String name) {
        requireSocketUnused(name);
        removeStaleSocket(name);
        ProcessRunner.Result result = runner.run(startCommand(name), new byte[0]);
        if (!result.isSuccess()) {
            throw new NetworkConfigException(
                    implementation + " failed to create interface " + name + ": " + result.errorMessage());
        }
        try {
            Files.writeString(versionFile(name), version(runner, implementation));
        } catch (IOException e) {
            // The version is informational only.
        }
        description = null;
        awaitReady(name);
    }

    /**
     * Returns the file that records the running WireGuard process's version. After an upgrade, that version may be
     * older than the installed one.
     */
    private static Path versionFile(String name) {
        return SOCKET_DIRECTORY.resolve(name + ".version");
    }

    /** Waits until the interface's WireGuard process responds. Its socket exists before it is ready. */
    private void awaitReady(String name) {
        long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
        while (!pollUntil(INTERFACE_CHECK_INTERVAL, () -> isReady(name))) {
            if (iproute.find(name) == null) {
                throw new NetworkConfigException(implementation + " exited immediately after starting for interface "
                        + name + ", possibly because the per-user limit on inotify instances"
                        + " is reached; check sysctl fs.inotify.max_user_instances");
            }
            if (System.nanoTime() > deadline) {
                iproute.delete(name);
                throw new NetworkConfigException(implementation + " started for interface " + name
                        + " but does not respond at " + socketPath(name));
            }
        }
    }

    private boolean isReady(String name) {
        try {
            return socket(name).isListening() && UapiCodec.errno(socket(name).get()) == 0;
        } catch (NetworkConfigException e) {
            return false;
        }
    }

    /**
     * Returns the command line that starts userspace WireGuard. If possible, it uses {@code setsid} so that signals to
     * the agent do not reach WireGuard.
     */
    private List<String> startCommand(String name) {
        return ProcessRunner.locate("setsid") == null
                ? List.of(implementation, name)
                : List.of("setsid", implementation, name);
    }

    private static void removeStaleSocket(String name) {
        try {
            Files.deleteIfExists(socketPath(name));
            Files.deleteIfExists(versionFile(name));
        } catch (IOException e) {
            throw new NetworkConfigException(
                    "cannot remove the stale socket " + socketPath(name) + ": " + FileErrors.reason(e), e);
        }
    }

    @Override
    void delete(String name) {
        iproute.delete(name);
        pollUntil(EXIT_TIMEOUT, () -> !Files.exists(socketPath(name)));
        cleanUp(name);
    }

    @Override
    void cleanUp(String name) {
        keyCache.remove(name);
        if (!socket(name).isListening()) {
            removeStaleSocket(name);
        }
    }

    /** Waits until the WireGuard process has bound a port. It does not report bind failures before that. */
    @Override
    void awaitUp(String name) {
        if (!pollUntil(START_TIMEOUT, () -> readState(name).listenPort() != 0)) {
            throw new NetworkConfigException(
                    "timed out waiting for the WireGuard process of " + name + " to open a UDP port");
        }
    }

    @Override
    boolean bind(String name, int port) {
        int errno = UapiCodec.errno(socket(name).request(UapiCodec.encodeListenPort(port)));
        if (errno != 0 && errno != EADDRINUSE) {
            throw new NetworkConfigException(
                    "interface " + name + " cannot listen on UDP port " + port + ": errno " + errno);
        }
        return errno == 0;
    }

    @Override
    void reset(String name, WireGuardChange.SetPrivateKey change) {
        sendConfig(name, UapiCodec.encodeReset(change.key(), change.peers()));
    }

    @Override
    void changePeers(String name, List<WireGuardChange.PeerChange> changes) {
        sendConfig(name, UapiCodec.encodePeerChanges(changes));
    }

    private static void sendConfig(String name, byte[] request) {
        try {
            int errno = UapiCodec.errno(socket(name).request(request));
            if (errno != 0) {
                throw new NetworkConfigException("the userspace WireGuard process for interface " + name
                        + " rejected the configuration (errno " + errno + ")");
            }
        } finally {
            Arrays.fill(request, (byte) 0);
        }
    }

    static boolean pollUntil(Duration timeout, BooleanSupplier condition) {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline || Thread.currentThread().isInterrupted()) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    @Override
    public String description() {
        String known = description;
        try {
            if (known == null) {
                known = implementation + Files.readString(versionFile(mainInterface));
                description = known;
            }
            return known;
        } catch (IOException e) {
            return implementation;
        }
    }

    private static boolean hasWireGuardGoName(String implementation) {
        return Path.of(implementation).endsWith(DEFAULT_IMPLEMENTATION)
                || implementation.equals(WireGuardBackendFactory.WIREGUARD_GO_2022);
    }

    /** Returns the version of wireguard-go. Empty for other implementations, which may lack {@code --version}. */
    static String version(ProcessRunner runner, String implementation) {
        if (!hasWireGuardGoName(implementation)) {
            return "";
        }
        Path program = ProcessRunner.locate(implementation);
        long modified = program == null ? 0 : program.toFile().lastModified();
        return VERSIONS.computeIfAbsent(implementation + " " + modified, key -> {
            String output = runner.run(implementation, "--version").text();
            Matcher matcher = VERSION.matcher(output.lines().findFirst().orElse(""));
            return matcher.find() ? matcher.group(1) : "";
        });
    }
}
