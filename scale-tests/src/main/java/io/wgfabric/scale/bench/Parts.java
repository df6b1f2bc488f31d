package io.wgfabric.scale.bench;

import io.wgfabric.agent.wireguard.ActualNetwork;
import io.wgfabric.agent.wireguard.ActualPeer;
import io.wgfabric.agent.wireguard.ActualPlane;
import io.wgfabric.agent.wireguard.DesiredNetwork;
import io.wgfabric.agent.wireguard.DesiredPeer;
import io.wgfabric.agent.wireguard.IpRoute;
import io.wgfabric.agent.wireguard.Plan;
import io.wgfabric.agent.wireguard.PlaneKey;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.agent.wireguard.Reconciler;
import io.wgfabric.api.Actor;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.api.Endpoint;
import io.wgfabric.api.Prefix;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.api.TokenId;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.codec.Codec;
import io.wgfabric.core.crypto.JoinToken;
import io.wgfabric.core.crypto.JoinTokens;
import io.wgfabric.core.crypto.Keys;
import io.wgfabric.core.crypto.Signatures;
import io.wgfabric.core.log.InProcessLog;
import io.wgfabric.core.log.Log;
import io.wgfabric.core.log.Replica;
import io.wgfabric.core.state.Envelope;
import io.wgfabric.core.state.Machine;
import io.wgfabric.core.wire.NewToken;
import io.wgfabric.jgroups.raft.Entry;
import io.wgfabric.jgroups.wal.WriteAheadLog;
import io.wgfabric.manager.server.NativeCrypto;
import io.wgfabric.scale.report.Table;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.Signature;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.util.Statistics;

/**
 * Measures the cost of each part of a join alone: a token is checked, a command read and applied, a snapshot encoded, a
 * signature made and checked by each provider there is, an entry synced, an interface compared. Medians, since an
 * average is of whatever else the machine does. {@link Addresses} has the part that gives addresses, {@link Changes}
 * configurations.
 */
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
public class Parts {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final List<Prefix> POOLS = List.of(Prefix.parse("100.64.0.0/16"), Prefix.parse("fd77:1::/48"));

    /** The command of a join, and the state that it meets. */
    @State(Scope.Thread)
    public static class Joining {
        private static final Actor ACTOR = Actor.application("bench");

        @Param({"100", "1000"})
        private int nodes;

        private @Nullable Replica replica;
        private byte[] command = new byte[0];

        @SuppressWarnings("NullAway.Init")
        private io.wgfabric.core.state.State before;

        @SuppressWarnings("NullAway.Init")
        private Envelope envelope;

        @SuppressWarnings("NullAway.Init")
        private Bytes fingerprint;

        @Setup
        public void join() {
            byte[] sealingKey = new byte[32];
            try (EmbeddedFabric fabric =
                    EmbeddedFabric.open(recorded(), POOLS, Bytes.of(sealingKey), InstantSource.system())) {
                JoinRequests joins = new JoinRequests(fabric.tokens()
                        .issue(ACTOR, new RequestId("parts"), NewToken.of(Role.PEER, Duration.ofHours(1), 0))
                        .toCompletableFuture()
                        .join()
                        .text());
                for (int i = 0; i < nodes; i++) {
                    join(fabric, joins);
                }
                before = Codec.decodeState(
                        Objects.requireNonNull(replica).snapshot().get());
                join(fabric, joins);
                // The first change of a token after a snapshot was read copies the nodes that joined with it; the next
                // ones share that copy.
                before = applied(Codec.decodeEnvelope(command)).state();
                join(fabric, joins);
            }
            envelope = Codec.decodeEnvelope(command);
            fingerprint = Codec.fingerprint(envelope);
            int joined = applied(envelope).state().nodes().size();
            if (joined != nodes + 2) {
                throw new IllegalStateException("the last command was no join: " + joined + " nodes");
            }
        }

        private Machine.Result applied(Envelope join) {
            return Machine.apply(before, join, Codec.fingerprint(join));
        }

        private static void join(EmbeddedFabric fabric, JoinRequests joins) {
            var unused = fabric.admission()
                    .join(joins.next(), "127.0.0.1")
                    .toCompletableFuture()
                    .join();
        }

        /** Returns a log that keeps its replica, and the last command. */
        private Log recorded() {
            Log log = new InProcessLog();
            return (Log) Proxy.newProxyInstance(
                    Log.class.getClassLoader(), new Class<?>[] {Log.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals("start")) {
                            replica = (Replica) arguments[0];
                        } else if (method.getName().equals("append")) {
                            command = (byte[]) arguments[0];
                        }
                        try {
                            return method.invoke(log, arguments);
                        } catch (InvocationTargetException e) {
                            throw e.getCause() == null ? e : e.getCause();
                        }
                    });
        }
    }

    @Benchmark
    public Envelope readCommand(Joining joining) {
        return Codec.decodeEnvelope(joining.command);
    }

    @Benchmark
    public Machine.Result applyCommand(Joining joining) {
        return Machine.apply(joining.before, joining.envelope, joining.fingerprint);
    }

    @Benchmark
    public byte[] encodeSnapshot(Joining joining) {
        return Codec.encode(joining.before);
    }

    /** Two tokens that take turns, since the last one that was genuine is remembered. */
    @State(Scope.Thread)
    public static class Tokens {
        private static final ClusterId CLUSTER = ClusterId.of(7);

        private final KeyPair key = Keys.generateEd25519();
        private final JoinTokens tokens = new JoinTokens(CLUSTER, key.getPrivate(), key.getPublic());
        private final List<String> texts = List.of(sign(1), sign(2));
        private int turn;

        private String sign(int number) {
            Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
            return tokens.sign(new JoinToken(
                    CLUSTER,
                    TokenId.of(number),
                    Role.PEER,
                    now,
                    now.plus(Duration.ofHours(1)),
                    Bytes.sha256(new byte[0]),
                    List.of("192.0.2.1:7443")));
        }
    }

    @Benchmark
    public JoinTokens.Checked checkToken(Tokens tokens) {
        tokens.turn = 1 - tokens.turn;
        return tokens.tokens.verify(tokens.texts.get(tokens.turn));
    }

    /** The providers of signatures: Java's own, that of the library without another one, and that of managers. */
    @State(Scope.Thread)
    public static class Signer {
        private static final Map<String, String> PROVIDERS =
                Map.of("Java", "SunEC", "BouncyCastle", "WireGuardFabric", "native", "AmazonCorrettoCryptoProvider");

        @Param({"Java", "BouncyCastle", "native"})
        private String provider = "";

        @Param({"Ed25519", "SHA256withECDSA"})
        private String algorithm = "";

        private final byte[] text = new byte[500];
        private byte[] signed = new byte[0];

        @SuppressWarnings("NullAway.Init")
        private KeyPair key;

        @SuppressWarnings("NullAway.Init")
        private Signature signature;

        @Setup
        public void sign() throws GeneralSecurityException {
            RANDOM.nextBytes(text);
            // Java's own provider makes the keys, as it does for keys that are read from a file.
            key = algorithm.equals(Signatures.ED25519) ? Keys.generateEd25519() : Keys.generateP256();
            var unused = Signatures.ed25519(0);
            if (provider.equals("native") && !NativeCrypto.install()) {
                throw new IllegalStateException("there is no native provider for this platform");
            }
            signature = Signature.getInstance(algorithm, Objects.requireNonNull(PROVIDERS.get(provider)));
            signed = make();
        }

        private byte[] make() throws GeneralSecurityException {
            signature.initSign(key.getPrivate());
            signature.update(text);
            return signature.sign();
        }
    }

    @Benchmark
    public byte[] sign(Signer signer) throws GeneralSecurityException {
        return signer.make();
    }

    @Benchmark
    public boolean verify(Signer signer) throws GeneralSecurityException {
        signer.signature.initVerify(signer.key.getPublic());
        signer.signature.update(signer.text);
        return signer.signature.verify(signer.signed);
    }

    /** An interface that needs no change, as an agent finds it nearly always. */
    @State(Scope.Thread)
    public static class Settled {
        private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

        @Param({"10", "1000"})
        private int peers;

        @SuppressWarnings("NullAway.Init")
        private DesiredNetwork desired;

        @SuppressWarnings("NullAway.Init")
        private ActualNetwork actual;

        @Setup
        public void settle() {
            PlaneKey own = new PlaneKey(PrivateKey.generate(RANDOM), 51_820);
            List<Address> addresses = List.of(Address.parse("100.64.255.1"), Address.parse("fd77:1::ffff:1"));
            List<DesiredPeer> wanted = new ArrayList<>();
            Map<PublicKey, ActualPeer> there = new HashMap<>();
            for (int number = 0; number < peers; number++) {
                Set<Prefix> own4And6 = Set.of(
                        Prefix.parse("100.64." + number / 250 + "." + (2 + number % 250) + "/32"),
                        Prefix.parse("fd77:1::" + (2 + number) + "/128"));
                PublicKey key = PrivateKey.generate(RANDOM).publicKey();
                Endpoint endpoint = new Endpoint(Address.parse("192.0.2.17"), 51_820);
                wanted.add(new DesiredPeer("n" + number, own4And6, key, null, 0, false, endpoint, null, 0));
                there.put(key, new ActualPeer(own4And6, endpoint, 0, NOW, 1, 1));
            }
            desired = new DesiredNetwork(addresses, POOLS, DesiredNetwork.DEFAULT_MTU, own, null, wanted);
            Map<Prefix, IpRoute> routes = Map.of(
                    POOLS.get(0), new IpRoute(POOLS.get(0), addresses.get(0)),
                    POOLS.get(1), new IpRoute(POOLS.get(1), addresses.get(1)));
            ActualPlane main = new ActualPlane(
                    true,
                    true,
                    desired.mtu(),
                    own.privateKey().publicKey(),
                    own.listenPort(),
                    Set.copyOf(addresses),
                    there,
                    routes);
            actual = new ActualNetwork(main, ActualPlane.absent());
            Plan plan = Reconciler.reconcile(desired, actual, NOW);
            if (!plan.settled()) {
                throw new IllegalStateException("there is something to do: " + plan);
            }
        }
    }

    @Benchmark
    public Plan compareInterface(Settled settled) {
        return Reconciler.reconcile(settled.desired, settled.actual, Settled.NOW);
    }

    /** A log on a disk of its own folder, anew for each iteration, since it keeps in memory what no snapshot has. */
    @State(Scope.Thread)
    public static class Disk {
        private static final int BYTES = 1_500;

        @Param({"1", "64"})
        private int entries;

        @SuppressWarnings("NullAway.Init")
        private Path folder;

        @SuppressWarnings("NullAway.Init")
        private WriteAheadLog log;

        private long index;

        @Setup(Level.Iteration)
        public void open() throws IOException {
            folder = Files.createTempDirectory(Path.of("").toAbsolutePath(), "parts-");
            log = WriteAheadLog.open(folder, "bench/a");
            index = 0;
        }

        @TearDown(Level.Iteration)
        public void remove() throws IOException {
            log.close();
            try (Stream<Path> all = Files.walk(folder)) {
                for (Path path : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }

        private void append() throws IOException {
            List<Entry> batch = new ArrayList<>(entries);
            for (int i = 0; i < entries; i++) {
                index++;
                batch.add(new Entry(index, 1, Entry.Kind.COMMAND, 1, index, new byte[BYTES]));
            }
            log.append(batch, index - entries);
        }
    }

    @Benchmark
    public void syncEntries(Disk disk) throws IOException {
        disk.append();
    }

    /** @param micros the median time of one call; {@code micros99} is what 99 of 100 calls need at most */
    record Part(String name, String of, double micros, double micros99, double bytes) {}

    record Result(String machine, List<Part> parts) {}

    /** {@code -Dbench.part=} names one alone, such as {@code applyCommand}. */
    public static void main(String[] arguments) throws Exception {
        try (Run run = Run.begin("parts")) {
            run.load();
            Collection<RunResult> results = new Runner(Run.jmh()
                            .include(Parts.class.getName() + "." + System.getProperty("bench.part", ""))
                            .addProfiler(GCProfiler.class)
                            .build())
                    .run();
            run.load();
            Table table = new Table("part", "of so many, or by", "median, µs", "99 %", "KiB allocated");
            List<Part> parts = results.stream().map(Parts::part).toList();
            parts.forEach(part -> table.row(
                    part.name(), part.of(), text(part.micros()), text(part.micros99()), text(part.bytes() / 1_024)));
            run.show(table);
            run.write(new Result(run.machine(), parts));
        }
    }

    private static Part part(RunResult result) {
        BenchmarkParams params = result.getParams();
        Statistics micros = result.getPrimaryResult().getStatistics();
        String name = params.getBenchmark();
        double bytes = result.getSecondaryResults().keySet().stream()
                .filter(key -> key.endsWith("gc.alloc.rate.norm"))
                .mapToDouble(key -> Objects.requireNonNull(
                                result.getSecondaryResults().get(key))
                        .getScore())
                .findFirst()
                .orElse(Double.NaN);
        return new Part(
                name.substring(name.lastIndexOf('.') + 1),
                params.getParamsKeys().stream()
                        .sorted()
                        .map(key -> params.getParam(key))
                        .collect(Collectors.joining(", ")),
                micros.getPercentile(50),
                micros.getPercentile(99),
                bytes);
    }

    private static String text(double figure) {
        return String.format(Locale.ROOT, "%,.1f", figure);
    }
}
