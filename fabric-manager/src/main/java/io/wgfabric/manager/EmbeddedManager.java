package io.wgfabric.manager;

import io.wgfabric.agent.nat.StunCodec;
import io.wgfabric.api.Authorizer;
import io.wgfabric.api.Limits;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.UnavailableException;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.crypto.ReloadableKeyManager;
import io.wgfabric.manager.http.Handler;
import io.wgfabric.manager.http.Request;
import io.wgfabric.manager.http.Response;
import io.wgfabric.manager.rest.Core;
import io.wgfabric.manager.rest.Problem;
import io.wgfabric.manager.rest.RestService;
import io.wgfabric.manager.server.AgentMesh;
import io.wgfabric.manager.server.Environment;
import io.wgfabric.manager.server.FabricServer;
import io.wgfabric.manager.server.Front;
import io.wgfabric.manager.server.HostPort;
import io.wgfabric.manager.server.LogOpener;
import io.wgfabric.manager.server.Settings;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A manager inside an application. It is all that {@code fabric server} is, but the application's HTTP server serves it:
 * mount {@link #handler} there, with {@link #tls}.
 *
 * <p>All members are started alike, in any order. One that has data goes on with them. One without asks the others: it
 * joins their cluster, also in the place of itself if its disk was lost, and only if all of them say that they have none
 * does the first of them found one. Whatever is in the way, it waits and tries again; {@link #status} says why.
 *
 * <p>Thread-safe.
 */
public final class EmbeddedManager implements AutoCloseable {
    private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(2);
    private static final Logger LOGGER = System.getLogger(EmbeddedManager.class.getName());

    /** The phases of a manager's life. */
    public enum Phase {
        /** It waits for other members, or for something that it needs on this machine. */
        STARTING,
        /** It serves, and the cluster can decide. */
        READY,
        /** It serves reads, and knows no leader: an election is under way, or a majority is missing. */
        NO_LEADER,
        /** It was closed, was removed from the cluster, or its disk has failed. It does not start again. */
        STOPPED
    }

    /** @param detail one line for people: what it waits for, or why it has stopped */
    public record Status(Phase phase, String detail) {}

    private final Path data;
    private final Settings settings;
    private final HostPort self;
    private final List<HostPort> members;
    private final List<Prefix> pools;
    private final @Nullable Authorizer rights;
    private final Discovery discovery;
    private final ServerTls tls;
    private final Thread thread = new Thread(this::live, "fabric-manager");
    private final CompletableFuture<EmbeddedFabric> ready = new CompletableFuture<>();

    private volatile Status status = new Status(Phase.STARTING, "it looks at its folder");
    private volatile @Nullable RestService service;
    private volatile @Nullable EmbeddedFabric fabric;

    /** Whether this member has no cluster, and is not about to found or join one. */
    private volatile boolean empty;

    private volatile boolean closed;

    private EmbeddedManager(Builder builder, HostPort self) {
        this.self = self;
        data = builder.data;
        members = builder.members;
        pools = builder.pools;
        rights = builder.rights;
        settings = builder.settings(self);
        discovery = new Discovery(builder.secret);
        tls = new ServerTls(self.host(), builder.certificate);
    }

    /**
     * Begins the settings of a manager.
     *
     * @param data its folder, which is made with mode 0700 if it is missing; one process uses it at a time
     * @param members {@code HOST} or {@code HOST:PORT} (7443 if left out) of the HTTPS servers of all 1 to 9 members, this
     *     one among them, as agents and the other members reach them
     * @param secret at least 32 random characters, the same for all members. Whoever has it can become a manager
     * @throws IllegalArgumentException if one of these is not so
     */
    public static Builder builder(Path data, List<String> members, String secret) {
        return new Builder(data, members, secret);
    }

    /** Returns the handler to mount at {@value Handler#API}. It answers 503 until the manager serves. */
    public Handler handler() {
        return this::handle;
    }

    public ServerTls tls() {
        return tls;
    }

    /** Returns the address at which the application's server is to listen. */
    public InetSocketAddress address() {
        return new InetSocketAddress(settings.bind(), settings.port());
    }

    /** Completes once this manager serves for the first time; fails with {@link UnavailableException} if it is closed before. */
    public CompletableFuture<EmbeddedFabric> ready() {
        return ready.copy();
    }

    /**
     * Returns the fabric, which is closed with this manager.
     *
     * @throws UnavailableException while it starts, and once it has stopped
     */
    public EmbeddedFabric fabric() {
        Status now = status;
        EmbeddedFabric open = fabric;
        if (open == null || now.phase() != Phase.READY) {
            throw new UnavailableException("this manager does not serve: " + now.detail(), false, null);
        }
        return open;
    }

    public Status status() {
        Status now = status;
        RestService serving = service;
        return now.phase() == Phase.READY
                        && serving != null
                        && serving.core().fabric().log().status().leader() == null
                ? new Status(Phase.NO_LEADER, "it knows no leader; a majority of the members has to run")
                : now;
    }

    /** Hands leadership over, and returns once the folder and the ports are free. Idempotent. */
    @Override
    public void close() {
        closed = true;
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private CompletionStage<Response> handle(Request request) {
        RestService serving = service;
        boolean discovers = request.method().equals("POST") && request.path().equals(Discovery.PATH);
        if (serving != null) {
            return discovers ? discovery.answer(request.body(), serving.core()) : serving.handle(request);
        }
        return discovers && empty
                ? discovery.answer(request.body(), names())
                : CompletableFuture.completedFuture(Problem.ofHttp(503).response());
    }

    private List<String> names() {
        return members.stream().map(HostPort::toString).toList();
    }

    private void live() {
        String end = "its thread has failed";
        try (FabricServer server = openPatiently()) {
            tell(
                    Phase.READY,
                    "it serves cluster "
                            + server.fabric().view().cluster().orElseThrow().id());
            // What the application chains to this may block, or close this manager.
            var unused = ready.completeAsync(() -> Objects.requireNonNull(fabric));
            end = server.awaitStop()
                    ? "it was removed from the cluster"
                    : "its replica has stopped: " + server.haltedBy();
        } catch (InterruptedException e) {
            end = "it was closed";
        } finally {
            tell(Phase.STOPPED, end);
            ready.completeExceptionally(new UnavailableException("this manager does not serve: " + end, false, null));
        }
    }

    private FabricServer openPatiently() throws InterruptedException {
        Environment environment = new Environment(
                new Mount(),
                LogOpener::jgroups,
                new AgentMesh(),
                InstantSource.system(),
                line -> tell(Phase.STARTING, line));
        long pause = FIRST_PAUSE.toMillis();
        while (!closed) {
            try {
                return open(environment);
            } catch (IOException | RuntimeException e) {
                if (!closed) {
                    tell(Phase.STARTING, Objects.toString(e.getMessage(), e.toString()));
                    Thread.sleep(pause);
                    pause = Math.min(2 * pause, LONGEST_PAUSE.toMillis());
                }
            }
        }
        throw new InterruptedException();
    }

    private FabricServer open(Environment environment) throws IOException {
        List<HostPort> others =
                members.stream().filter(member -> !member.equals(self)).toList();
        if (FabricServer.exists(data)) {
            return FabricServer.run(data, settings, others, environment);
        }
        FabricServer.clear(data);
        setEmpty(true);
        List<String> obstacles = new ArrayList<>();
        for (HostPort other : others) {
            Discovery.Answer answer;
            try {
                answer = discovery.ask(other, settings.name(), self);
            } catch (IOException e) {
                obstacles.add(String.valueOf(e.getMessage()));
                continue;
            }
            if (answer.token() != null) {
                setEmpty(false);
                return FabricServer.join(data, settings, answer.token(), List.of(other), environment);
            }
            if (!names().equals(answer.members())) {
                obstacles.add(other + " has another list of members: give all the same one");
            }
        }
        if (obstacles.isEmpty() && self.equals(members.get(0))) {
            setEmpty(false);
            return FabricServer.init(data, settings, pools, environment);
        }
        throw new IOException(
                obstacles.isEmpty()
                        ? "waiting for " + members.get(0) + " to found the cluster"
                        : "waiting for a member that has a cluster, or for all to say that they have none; "
                                + String.join("; ", obstacles));
    }

    private void setEmpty(boolean now) {
        empty = now;
        if (now) {
            tls.showPlaceholder();
        } else {
            tls.show(null);
        }
    }

    private void tell(Phase phase, String detail) {
        Status now = new Status(phase, detail);
        if (!now.equals(status)) {
            status = now;
            LOGGER.log(
                    phase == Phase.STOPPED && !closed ? Level.ERROR : Level.INFO,
                    "manager {0}: {1}",
                    settings.name(),
                    detail);
        }
    }

    /** The application's server listens already, so to serve is to let the handler and TLS know. */
    private final class Mount implements Front {
        @Override
        public void check(Settings unused) {
            // The port is the application's.
        }

        @Override
        public AutoCloseable serve(
                RestService rest, ReloadableKeyManager keys, X509ExtendedTrustManager trust, Settings unused) {
            Core core = rest.core();
            EmbeddedFabric parts = new EmbeddedFabric(
                    core.fabric(), core.keyring(), core.netmaps(), core.refusals(), core.admission());
            if (rights != null) {
                parts.setAuthorizer(rights);
            }
            fabric = parts;
            service = rest;
            tls.show(keys);
            return () -> {
                tls.show(null);
                service = null;
            };
        }
    }

    /** The settings of a manager. Not thread-safe. */
    public static final class Builder {
        private static final int SHORTEST_SECRET = 32;

        private final Path data;
        private final List<HostPort> members;
        private final String secret;
        private List<Prefix> pools = List.of(Prefix.parse("10.120.0.0/16"));
        private @Nullable HostPort self;
        private @Nullable NodeName name;
        private @Nullable InetSocketAddress bind;
        private int replicationPort = Settings.DEFAULT_REPLICATION_PORT;
        private boolean tunnel;
        private @Nullable Authorizer rights;
        private @Nullable X509ExtendedKeyManager certificate;

        private Builder(Path data, List<String> members, String secret) {
            this.data = data;
            this.members = members.stream()
                    .map(Builder::parse)
                    .distinct()
                    .sorted(Comparator.comparing(HostPort::toString))
                    .toList();
            this.secret = secret;
            if (this.members.isEmpty() || this.members.size() > Limits.MAX_MANAGERS) {
                throw new IllegalArgumentException(
                        "a cluster has 1 to " + Limits.MAX_MANAGERS + " members; name all of them");
            }
            if (secret.length() < SHORTEST_SECRET) {
                throw new IllegalArgumentException("the secret has at least " + SHORTEST_SECRET
                        + " characters; make one with: openssl rand -hex 32");
            }
        }

        private static HostPort parse(String member) {
            return HostPort.parse(member.strip(), Settings.DEFAULT_PORT);
        }

        /** Says which of the members this is. Without it, it is the one whose address this machine has. */
        public Builder self(String member) {
            self = parse(member);
            return this;
        }

        /** Sets its name among the nodes, which it keeps for ever. Without it, the name is made from its host and port. */
        public Builder name(String label) {
            name = new NodeName(label);
            return this;
        }

        /** Sets the address pools of a cluster that is founded; 10.120.0.0/16 unless told otherwise. */
        public Builder pools(List<Prefix> prefixes) {
            pools = List.copyOf(prefixes);
            return this;
        }

        /** Sets where the application's server listens, if that is not on all interfaces at the member's port. */
        public Builder bind(InetSocketAddress address) {
            bind = address;
            return this;
        }

        /** Sets the TCP port at which this member replicates with the others; 7800 unless told otherwise. */
        public Builder replicationPort(int port) {
            replicationPort = port;
            return this;
        }

        /**
         * Gives this manager a WireGuard interface, so that it is a hub and a relay for the nodes. That needs {@code
         * CAP_NET_ADMIN}, the programs that an agent needs, and the UDP ports 51820, 51821 and 3478.
         */
        public Builder tunnel() {
            tunnel = true;
            return this;
        }

        /** Sets the application's rights; give all members the same, since each asks its own. */
        public Builder rights(Authorizer application) {
            rights = application;
            return this;
        }

        /**
         * Lets the application's own certificate share the port. Clients get it if they ask for any other host name than
         * this member's, so the member needs a name of its own, or an IP address.
         */
        public Builder certificate(X509ExtendedKeyManager application) {
            certificate = application;
            return this;
        }

        /**
         * Starts the manager on a thread of its own, and returns at once.
         *
         * @throws IllegalArgumentException if it is not clear which of the members this is, or a port is out of range
         */
        public EmbeddedManager start() {
            List<HostPort> own = members.stream()
                    .filter(member -> self == null ? members.size() == 1 || isLocal(member) : member.equals(self))
                    .toList();
            if (own.size() != 1) {
                throw new IllegalArgumentException(
                        "it is not clear which of " + members + " this process is; name it with self(…)");
            }
            EmbeddedManager manager = new EmbeddedManager(this, own.get(0));
            manager.thread.setDaemon(true);
            manager.thread.start();
            return manager;
        }

        private static boolean isLocal(HostPort member) {
            try {
                return NetworkInterface.getByInetAddress(InetAddress.getByName(member.host())) != null;
            } catch (IOException e) {
                return false;
            }
        }

        private Settings settings(HostPort member) {
            // A member on a loopback address is for this machine alone, and others like it run beside it.
            String host = bind != null
                    ? bind.getHostString()
                    : member.host().startsWith("127.") ? member.host() : Settings.DEFAULT_BIND;
            return new Settings(
                    name != null ? name.text() : nameOf(member),
                    member.host(),
                    member.port(),
                    host,
                    bind != null ? bind.getPort() : member.port(),
                    replicationPort,
                    Settings.DEFAULT_WIREGUARD_PORT,
                    Settings.DEFAULT_WIREGUARD_PORT + 1,
                    tunnel ? StunCodec.PORT : 0,
                    Settings.DEFAULT_INTERFACE,
                    tunnel);
        }

        /** Two long hosts with the same beginning still differ in their hashes. */
        private static String nameOf(HostPort member) {
            String place = member.port() == Settings.DEFAULT_PORT ? member.host() : member.toString();
            String label = ("m-" + place.toLowerCase(Locale.ROOT))
                    .replaceAll("[^a-z0-9]+", "-")
                    .replaceFirst("-$", "");
            return label.length() <= 63 ? label : label.substring(0, 54) + Integer.toHexString(place.hashCode());
        }
    }
}
