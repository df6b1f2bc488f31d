package io.wgfabric.scale.agents;

import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.common.Revision;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.crypto.NativeCryptoInstaller;
import io.wgfabric.protocol.internal.crypto.TlsContexts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Runs a part of a {@link SimulatedAgentFleet}. It reads one command per line, and answers each with a line of numbers.
 * Times are {@link System#nanoTime} values, which all processes of a Linux host share. The arguments are the managers.
 */
public final class SimulatedAgentsMain {
    /** Only one in this many agents verifies netmap signatures. It is prime, so that they are in different groups. */
    private static final int VERIFY_ONE_IN = 47;

    private static final int WIREGUARD_PORT = 20_000;
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(10);

    private final List<String> managers;
    private final Map<Integer, SimulatedAgent> agents = new ConcurrentHashMap<>();
    private final Map<SimulatedAgent.Counter, Long> counts = new ConcurrentHashMap<>();
    private List<CompletableFuture<Long>> arrivals = List.of();

    private SimulatedAgentsMain(List<String> managers) {
        this.managers = managers;
    }

    public static void main(String[] arguments) throws IOException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            System.exit(1);
        });
        TlsContexts.restrictToP256();
        NativeCryptoInstaller.install();
        var process = new SimulatedAgentsMain(List.of(arguments));
        var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            System.out.println(Json.mapper().writeValueAsString(process.execute(new Scanner(line))));
        }
        System.exit(0);
    }

    private List<Long> execute(Scanner command) {
        return switch (command.next()) {
            case "join" ->
                join(
                        command.nextInt(),
                        command.nextInt(),
                        command.nextInt(),
                        command.tokens().toList());
            case "expect" -> expect(new Revision(command.nextLong()), command.nextInt());
            case "await" -> await(Duration.parse(command.next()));
            case "count" -> List.of(counts.getOrDefault(SimulatedAgent.Counter.valueOf(command.next()), 0L));
            default -> throw new IllegalArgumentException("unknown command");
        };
    }

    /** Joins agents in one consecutive group for each token. Returns how long each took from key generation to an open watch stream. */
    private List<Long> join(int from, int to, int concurrency, List<String> tokens) {
        ExecutorService threads = Executors.newFixedThreadPool(concurrency);
        List<CompletableFuture<Long>> joins = IntStream.range(from, to)
                .mapToObj(index -> CompletableFuture.completedFuture(
                                tokens.get((index - from) * tokens.size() / (to - from)))
                        .thenComposeAsync(token -> join(index, token), threads)
                        .orTimeout(JOIN_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .toList();
        threads.shutdown();
        return joins.stream().map(CompletableFuture::join).toList();
    }

    private CompletableFuture<Long> join(int index, String token) {
        long start = System.nanoTime();
        String name = "agent-" + index;
        var node = SimulatedNodeCredentials.join(
                name,
                token,
                ControlPlaneClient.orderFor(new NodeName(name), managers),
                SimulatedNodeCredentials.endpoints(index, WIREGUARD_PORT),
                index % VERIFY_ONE_IN == 0);
        var agent = new SimulatedAgent(node, counter -> counts.merge(counter, 1L, Long::sum));
        agents.put(index, agent);
        return agent.start().thenApply(opened -> opened - start);
    }

    private List<Long> expect(Revision revision, int count) {
        arrivals = agents.entrySet().stream()
                .filter(agent -> agent.getKey() < count)
                .map(agent -> agent.getValue().expectChangeAfter(revision))
                .toList();
        return List.of((long) arrivals.size());
    }

    /** Returns when the expected change arrived at each agent that has received it. */
    private List<Long> await(Duration timeout) {
        CompletableFuture.allOf(arrivals.toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        return arrivals.stream()
                .filter(CompletableFuture::isDone)
                .map(CompletableFuture::join)
                .toList();
    }
}
