package io.wgfabric.jgroups.net;

import io.netty.channel.Channel;
import io.netty.channel.ConnectTimeoutException;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a connection to every other member that can be reached. Connections belong to members and not to any view: each
 * place where a member may listen is dialed until that member is connected, and a connection whose other end is silent
 * is thrown away and made anew. One event loop serves them all and waits for nobody, so a dead member takes nothing
 * from a living one.
 */
public final class Connections implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Connections.class.getName());

    private static final long TICK_MILLIS = 100;
    private static final long LOOKUP_MILLIS = 1000;
    /** A connection whose other end has not said by then who it is, is closed. */
    private static final long NEWCOMER_MILLIS = 3000;
    /** The most newcomers at once; the oldest one gives way. */
    private static final int MAX_NEWCOMERS = 32;

    /** Receives what other members send, on the event loop: it must not block. */
    public interface Receiver {
        void received(String from, Kind kind, byte[] content);

        /** Called when a member was connected or lost, or has said to which founding it belongs. */
        void changed();
    }

    private final Transport transport;
    private final Gate gate;
    private final LongSupplier patience;
    private final Receiver receiver;
    private final Places places;
    private final Sockets sockets;
    private final ScheduledExecutorService lookups;
    private final Map<String, Connection> live = new ConcurrentHashMap<>();
    private final Set<Connection> newcomers = new LinkedHashSet<>();
    private volatile Greeting greeting;
    private final CompletableFuture<@Nullable Void> firstRound = new CompletableFuture<>();
    private volatile boolean closed;
    private long lastTick;

    /**
     * @param self the greeting of this member
     * @param patience milliseconds after which a member that owes an answer is taken for dead; asked each time
     */
    public Connections(Transport transport, Greeting self, Gate gate, LongSupplier patience, Receiver receiver) {
        this.transport = transport;
        this.greeting = self;
        this.gate = gate;
        this.patience = patience;
        this.receiver = receiver;
        this.places = new Places(transport.members());
        this.sockets = new Sockets(transport, self.member(), this::opened);
        this.lookups = Executors.newSingleThreadScheduledExecutor(
                new DefaultThreadFactory("fabric-names-" + self.member(), true));
    }

    /** @throws IOException if this member cannot listen at its address */
    public void start() throws IOException {
        sockets.listen();
        var unusedLookups = lookups.scheduleWithFixedDelay(places::lookUp, 0, LOOKUP_MILLIS, TimeUnit.MILLISECONDS);
        lastTick = now();
        sockets.runEvery(TICK_MILLIS, this::safeTick);
    }

    private Connection opened(Channel channel, Places.@Nullable Place dialed) {
        Connection connection = new Connection(this, channel, dialed, now());
        newcomers.add(connection);
        channel.closeFuture().addListener(closed -> ended(connection));
        if (dialed == null
                && channel.remoteAddress() instanceof InetSocketAddress remote
                && !transport.sources().test(remote.getAddress())) {
            gate.refused(remote.getHostString(), "no member connects from there");
            connection.drop();
        }
        makeRoom();
        return connection;
    }

    /**
     * Drops a newcomer if other members opened too many connections: the oldest one from the host that has the most.
     */
    private void makeRoom() {
        Map<String, List<Connection>> byHost = newcomers.stream()
                .filter(newcomer -> newcomer.dialed() == null)
                .collect(Collectors.groupingBy(Connection::host, LinkedHashMap::new, Collectors.toList()));
        if (byHost.values().stream().mapToInt(List::size).sum() > MAX_NEWCOMERS) {
            byHost.values().stream()
                    .max(Comparator.comparingInt(List::size))
                    .ifPresent(most -> most.get(0).drop());
        }
    }

    long now() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Catches what a tick throws: an exception would end the ticks for good. */
    private void safeTick() {
        try {
            tick();
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.ERROR, self() + ": a look at the connections failed", e);
        }
    }

    private void tick() {
        long now = now();
        long stalled = now - lastTick - 2 * TICK_MILLIS;
        lastTick = now;
        long limit = patience.getAsLong();
        for (Connection connection : live.values()) {
            if (stalled > 0) {
                connection.stalled(stalled);
            }
            if (isWelcome(connection) && !isOfAnotherFounding(connection.greeting())) {
                connection.tick(now, limit);
            } else {
                connection.drop();
            }
        }
        for (Connection newcomer : List.copyOf(newcomers)) {
            if (now - newcomer.began() > NEWCOMER_MILLIS) {
                newcomer.drop();
            }
        }
        if (!firstRound.isDone() && places.areAll(place -> place.answered || isMet(place))) {
            firstRound.complete(null);
        }
        for (Places.Place place : places.all()) {
            if (!place.dialing && now >= place.due && !isMet(place)) {
                dial(place);
            }
        }
    }

    /** Whether the member that listens there is connected, or is this one. */
    private boolean isMet(Places.Place place) {
        String member = place.member;
        return member != null ? isMet(member) : greeting.isAt(place.address) || liveAt(place.address);
    }

    private boolean isMet(String member) {
        return member.equals(self()) || live.containsKey(member);
    }

    private boolean liveAt(InetSocketAddress address) {
        for (Connection connection : live.values()) {
            Greeting other = connection.greeting();
            if (other != null && other.isAt(address)) {
                return true;
            }
        }
        return false;
    }

    private void dial(Places.Place place) {
        place.dialing = true;
        sockets.dial(place).addListener(done -> {
            if (!done.isSuccess()) {
                // Perhaps there was not even a channel, and then no event loop.
                sockets.run(() -> {
                    place.answered |= !(done.cause() instanceof ConnectTimeoutException);
                    place.failed(now());
                });
            }
        });
    }

    Greeting greeting() {
        return greeting;
    }

    private Optional<String> speaker(Connection connection) {
        X509Certificate[] chain = connection.shown();
        return chain == null ? Optional.empty() : transport.speakers().apply(chain);
    }

    /** Whether its certificate speaks for a member that may take part; asked again as long as it lives. */
    boolean isWelcome(Connection connection) {
        if (transport.tls() == null) {
            return true;
        }
        Optional<String> who;
        try {
            who = speaker(connection);
            if (who.filter(gate::replicates).isPresent()) {
                return true;
            }
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, self() + " cannot tell who may connect", e);
            return false;
        }
        gate.refused(who.orElse("a certificate of no member"), "it is no member, or was removed");
        return false;
    }

    /** Decides about a connection whose other end said who it is. Both ends keep the same one of two connections. */
    void met(Connection connection, Greeting other) {
        Greeting own = greeting;
        String member = other.member();
        Places.Place place = connection.dialed();
        if (!other.group().equals(own.group())) {
            LOG.log(System.Logger.Level.DEBUG, "{0} belongs to {1}", connection, other.group());
            connection.leave();
        } else if (transport.tls() != null && !speaker(connection).equals(Optional.of(member))) {
            gate.refused(speaker(connection).orElse(""), "it calls itself " + member);
            connection.drop();
        } else if (member.equals(own.member())) {
            if (other.run() != own.run()) {
                gate.refused(member, "another process runs as this member; end one of them");
            } else if (place != null) {
                place.reached(member);
            }
            connection.leave();
        } else if (isOfAnotherFounding(other)) {
            connection.leave();
        } else {
            admit(connection, other, place);
        }
    }

    private boolean isOfAnotherFounding(@Nullable Greeting other) {
        long own = greeting.founding();
        if (other == null || own == 0 || other.founding() == 0 || own == other.founding()) {
            return false;
        }
        gate.refused(
                other.member(),
                "it belongs to another founding of the cluster. The one that was founded by mistake, mostly the"
                        + " younger, is stopped, gets an empty data directory, and starts again while others run");
        return true;
    }

    /** Tells the receiver that a connected member belongs to a founding now. */
    void greetedAgain() {
        receiver.changed();
    }

    private void admit(Connection connection, Greeting other, Places.@Nullable Place place) {
        String member = other.member();
        if (place != null) {
            place.reached(member);
        }
        Connection before = live.get(member);
        if (before != null && !replaces(connection, other, before)) {
            connection.leave();
            return;
        }
        newcomers.remove(connection);
        live.put(member, connection);
        if (before != null) {
            before.leave();
        }
        byte[] known = encodePlaces();
        live.values().forEach(one -> one.send(Kind.PLACES, known));
        receiver.changed();
    }

    /**
     * Returns whether a connection replaces the one before. That of a restarted member does, and a newer one that the
     * same end opened; otherwise the one that the lesser id dialed stays.
     */
    private boolean replaces(Connection connection, Greeting other, Connection before) {
        Greeting known = before.greeting();
        boolean dialed = connection.dialed() != null;
        boolean sameEnd = dialed == (before.dialed() != null);
        boolean byLesser = dialed == greeting.member().compareTo(other.member()) < 0;
        return known == null || known.run() != other.run() || sameEnd || byLesser;
    }

    private byte[] encodePlaces() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            for (Connection connection : live.values()) {
                Greeting one = connection.greeting();
                if (one != null) {
                    out.writeUTF(one.member());
                    out.writeUTF(one.host());
                    out.writeInt(one.port());
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen in memory
        }
        return bytes.toByteArray();
    }

    private void placesCame(byte[] content) throws IOException {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(content))) {
            while (in.available() > 0) {
                String member = in.readUTF();
                InetAddress host = NetUtil.createInetAddressFromIpAddressString(in.readUTF());
                int port = in.readInt();
                if (host != null && port > 0 && port <= 0xffff && !member.equals(self()) && gate.replicates(member)) {
                    places.told(member, new InetSocketAddress(host, port));
                }
            }
        }
    }

    void received(Connection connection, String member, Kind kind, byte[] content) throws IOException {
        if (live.get(member) != connection) {
            return; // the other one of two connections stays
        }
        if (kind == Kind.PLACES) {
            placesCame(content);
        } else {
            receiver.received(member, kind, content);
        }
    }

    void silent(Connection connection) {
        LOG.log(System.Logger.Level.INFO, "{0}: {1} is silent; a new connection is tried", self(), connection);
    }

    void failed(Connection connection, Throwable cause) {
        LOG.log(System.Logger.Level.DEBUG, "{0}: {1}: {2}", self(), connection, cause.toString());
    }

    private String self() {
        return greeting.member();
    }

    void ended(Connection connection) {
        newcomers.remove(connection);
        Places.Place place = connection.dialed();
        Greeting other = connection.greeting();
        boolean lived = other != null && live.remove(other.member(), connection);
        if (place != null && connection.wasOpen()) {
            if (lived || (other != null && isMet(other.member()))) {
                place.ended(now());
            } else {
                place.failed(now());
            }
        }
        if (lived && !closed) {
            receiver.changed();
        }
    }

    /**
     * Sends a frame and never blocks; any thread may call it. Returns false, and sends nothing, if the member cannot be
     * reached now.
     */
    public boolean send(String member, Kind kind, byte[] content) {
        Connection connection = live.get(member);
        return connection != null && connection.send(kind, content);
    }

    /** Returns the founding of the cluster to which this member belongs; 0 if that is not known yet. */
    public long founding() {
        return greeting.founding();
    }

    /** Sets the founding to which this member belongs, unless it has one; all connected members are told. */
    public synchronized void setFounding(long founding) {
        if (greeting.founding() == 0 && founding != 0) {
            greeting = greeting.of(founding);
            byte[] again = greeting.encode();
            live.values().forEach(one -> one.send(Kind.GREETING, again));
        }
    }

    /** Returns the greeting of a connected member; null if it is not connected. */
    public @Nullable Greeting greetingOf(String member) {
        Connection connection = live.get(member);
        return connection == null ? null : connection.greeting();
    }

    /** Waits until at every place a member answered or nobody listens, and at most for this time. */
    public void awaitFirstRound(long millis) {
        firstRound.completeOnTimeout(null, millis, TimeUnit.MILLISECONDS).join();
    }

    /** The members that are connected, this one included. */
    public Set<String> connected() {
        Set<String> members = new TreeSet<>(live.keySet());
        members.add(self());
        return Collections.unmodifiableSet(members);
    }

    @Override
    public void close() {
        closed = true;
        lookups.shutdownNow();
        sockets.close();
    }
}
