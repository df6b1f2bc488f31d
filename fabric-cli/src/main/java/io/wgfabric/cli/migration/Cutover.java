package io.wgfabric.cli.migration;

import io.wgfabric.agent.internal.underlay.ImportedServerDetector;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PublicKey;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Stops an imported server, checks that the local gateway has taken over, and otherwise starts the server again.
 *
 * <p>Every interruption leaves one of the two working. After a hangup or Ctrl-C, this process finishes its work. If it
 * is killed, {@code cutover.sh} rolls back. If that is killed too, the agent serves the clients exactly if the server
 * is not running ({@link ImportedServerDetector}).
 */
final class Cutover {
    /** Longer than the 15 s after which a client that gets no reply starts a new handshake. */
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(25);

    /** Longer than all steps and a rollback together. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofMinutes(5);

    private static final int POLL_MILLIS = 100;
    private static final int PING_MILLIS = 1000;
    private static final int MAX_PARALLEL_PINGS = 256;

    private final ServerConfig server;
    private final LocalGateway gateway;
    private final HostInspector host;
    private final ServerControl control;
    private final Consumer<String> progress;

    Cutover(
            ServerConfig server,
            LocalGateway gateway,
            HostInspector host,
            ServerControl control,
            Consumer<String> progress) {
        this.server = server;
        this.gateway = gateway;
        this.host = host;
        this.control = control;
        this.progress = progress;
    }

    /**
     * Performs the cutover, or throws an exception that says which server is running now.
     *
     * @param devices the keys of the clients that the gateway must serve
     */
    void run(Set<PublicKey> devices) throws IOException {
        progress.accept("Waiting for the agent to receive the devices");
        if (!await(() -> gateway.hasReceived(server.publicKey(), devices))) {
            throw new IOException(
                    "the agent has not received the devices, so the old server was not stopped; run 'fabric doctor'");
        }
        Map<PublicKey, String> endpoints =
                new HashMap<>(host.readInterface(control.interfaceName()).endpoints());
        endpoints.keySet().retainAll(devices);
        List<Address> responsive = ping(addressesOf(endpoints.keySet()));
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        Runtime.getRuntime()
                .addShutdownHook(
                        new Thread(() -> done.completeOnTimeout(true, SHUTDOWN_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                                .join()));
        try {
            progress.accept("Stopping the old server; this continues if your connection is lost");
            Process script = startScript(control.stop());
            try (BufferedWriter decision = script.outputWriter(StandardCharsets.UTF_8)) {
                takeOver(readError(script), devices, endpoints, responsive);
                decision.write("commit\n");
            } catch (IOException | NetworkConfigException e) {
                progress.accept("Rolling back: " + e.getMessage());
                awaitRollback(script, endpoints, responsive);
                throw new IOException(
                        "the cutover failed, and the old server is running again; run 'fabric doctor' and retry", e);
            }
        } finally {
            done.complete(true);
        }
    }

    private void takeOver(
            String stopError, Set<PublicKey> devices, Map<PublicKey, String> endpoints, List<Address> responsive)
            throws IOException {
        if (host.hasKey(control.interfaceName(), server.publicKey())) {
            throw new IOException("the old server did not stop" + (stopError.isEmpty() ? "" : ": " + stopError));
        }
        if (!stopError.isEmpty()) {
            progress.accept("The stop command reported: " + stopError);
        }
        progress.accept("Waiting for the gateway to take over");
        if (!await(() -> isServing(devices))) {
            throw new IOException("the gateway did not open UDP port " + server.port());
        }
        progress.accept("Reconnecting the clients");
        // An access policy may block pings to devices.
        List<Address> answered = gateway.hasPolicy()
                ? awaitHandshakes(endpoints, responsive)
                : reconnect(gateway.deviceInterface(), endpoints, responsive);
        if (answered.isEmpty() && !responsive.isEmpty()) {
            throw new IOException("no client responds through the gateway");
        }
        progress.accept(
                responsive.isEmpty()
                        ? "No client answered pings before the cutover, so check one yourself"
                        : "Clients that respond: " + responsive.size() + " before, " + answered.size() + " now");
    }

    private boolean isServing(Set<PublicKey> devices) {
        WgQuickFile config = host.readInterface(gateway.deviceInterface()).config();
        return config.server().value("ListenPort", WgQuickFile::parseNumber).equals(Optional.of(server.port()))
                && config.peers().stream()
                        .map(PeerSectionReader::keyOf)
                        .collect(Collectors.toSet())
                        .containsAll(devices);
    }

    /** Starts the old server again after a cutover. Needs no manager. */
    void rollBack() throws IOException {
        Map<PublicKey, String> endpoints =
                host.readInterface(gateway.deviceInterface()).endpoints();
        List<Address> responsive = ping(addressesOf(endpoints.keySet()));
        progress.accept("Starting the old server");
        Process script = startScript("true");
        script.getOutputStream().close();
        var unused = readError(script);
        awaitRollback(script, endpoints, responsive);
    }

    private void awaitRollback(Process script, Map<PublicKey, String> endpoints, List<Address> responsive)
            throws IOException {
        String error = readError(script);
        if (!error.isEmpty()) {
            throw new IOException("the old server did not start, so the gateway stays in service: " + error);
        }
        if (host.hasKey(control.interfaceName(), server.publicKey())
                && reconnect(control.interfaceName(), endpoints, responsive).isEmpty()
                && !responsive.isEmpty()) {
            throw new IOException("the old server is running again, but no client answers pings; run 'fabric doctor'");
        }
    }

    /**
     * Starts a handshake with each client at its last endpoint. Otherwise a client would notice the change only after
     * 15 s, and an idle site after two minutes. Returns the responsive clients that answer again.
     */
    private List<Address> reconnect(String interfaceName, Map<PublicKey, String> endpoints, List<Address> responsive) {
        setEndpoints(interfaceName, endpoints);
        List<Address> silent = new ArrayList<>(addressesOf(endpoints.keySet()));
        await(() -> {
            silent.removeAll(ping(silent));
            return Collections.disjoint(silent, responsive);
        });
        return responsive.stream().filter(address -> !silent.contains(address)).toList();
    }

    /**
     * Like {@link #reconnect}, without pings. Enabling a keepalive starts a handshake, and the agent disables it again.
     */
    private List<Address> awaitHandshakes(Map<PublicKey, String> endpoints, List<Address> responsive) {
        setEndpoints(gateway.deviceInterface(), endpoints, "persistent-keepalive", "1");
        await(() -> addressesWithHandshake().containsAll(responsive));
        return addressesWithHandshake().stream().filter(responsive::contains).toList();
    }

    private List<Address> addressesWithHandshake() {
        return addressesOf(host.output("wg", "show", gateway.deviceInterface(), "latest-handshakes")
                .lines()
                .filter(line -> !line.endsWith("\t0"))
                .map(line -> PublicKey.parse(line.split("\t", 2)[0]))
                .collect(Collectors.toSet()));
    }

    private void setEndpoints(String interfaceName, Map<PublicKey, String> endpoints, String... options) {
        List<String> command = new ArrayList<>(List.of("wg", "set", interfaceName));
        for (WgQuickFile.Section peer :
                host.readInterface(interfaceName).config().peers()) {
            PublicKey key = PeerSectionReader.keyOf(peer);
            if (endpoints.containsKey(key)) {
                command.addAll(List.of("peer", key.toString(), "endpoint", endpoints.get(key)));
                command.addAll(List.of(options));
            }
        }
        // If this fails, the clients still reconnect by themselves.
        var unused = host.output(command.toArray(String[]::new));
    }

    private List<Address> addressesOf(Set<PublicKey> keys) {
        return server.peers().stream()
                .filter(peer -> keys.contains(peer.publicKey()))
                .flatMap(peer -> peer.addresses().stream().limit(1))
                .toList();
    }

    private Process startScript(String stop) throws IOException {
        try (InputStream in = Objects.requireNonNull(Cutover.class.getResourceAsStream("cutover.sh"))) {
            // A write to standard error would raise SIGPIPE after this process exits.
            String script = "exec 2>/dev/null\n" + new String(in.readAllBytes(), StandardCharsets.UTF_8);
            return host.runner()
                    .start(List.of(
                            "bash",
                            "-c",
                            script,
                            "fabric-cutover",
                            stop,
                            control.start(),
                            control.interfaceName(),
                            gateway.deviceInterface(),
                            server.addresses().get(0).toPrefix().toString(),
                            String.valueOf(server.port())));
        }
    }

    private static String readError(Process script) throws IOException {
        String line = script.inputReader(StandardCharsets.UTF_8).readLine();
        return line == null
                ? "the cutover script ended unexpectedly"
                : line.replaceAll("[A-Za-z0-9+/]{40,}=?", "(key)");
    }

    private static List<Address> ping(List<Address> targets) {
        ExecutorService executor = Executors.newFixedThreadPool(MAX_PARALLEL_PINGS);
        try {
            List<CompletableFuture<Optional<Address>>> replies = targets.stream()
                    .map(target -> CompletableFuture.supplyAsync(
                            () -> Optional.of(target).filter(Cutover::answers), executor))
                    .toList();
            return replies.stream().flatMap(reply -> reply.join().stream()).toList();
        } finally {
            executor.shutdown();
        }
    }

    private static boolean answers(Address target) {
        try {
            return target.toInetAddress().isReachable(PING_MILLIS);
        } catch (IOException e) {
            return false;
        }
    }

    private static boolean await(BooleanSupplier condition) {
        long deadline = System.nanoTime() + STEP_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MILLIS));
        }
        return true;
    }
}
