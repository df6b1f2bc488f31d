package io.wgfabric.scale.dataplane;

import io.wgfabric.scale.dataplane.Conversations.Direction;
import io.wgfabric.scale.dataplane.Conversations.Pair;
import io.wgfabric.scale.report.LatencyTarget;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.DebianPackages;
import io.wgfabric.simulation.machine.TestFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Everything that flows while something is done: datagrams both ways between pairs, and a TCP stream. Afterwards it
 * flows on undisturbed for as long, so that what the machine itself does to it is known.
 */
final class Traffic {
    static final Duration PERIOD = Duration.ofMillis(5);

    /** The longest time for which it flows undisturbed, so that a short run stays short. */
    private static final Duration CONTROL_LIMIT = Duration.ofSeconds(Integer.getInteger("fabric.control.seconds", 8));

    /**
     * The time for which TCP may stall; twice as long on a machine that stalls for as long by itself. If a system
     * dropped what its programs did not read in time, TCP has to send it again, which alone takes it 200 ms and more.
     */
    private static final double STALL_MILLIS = 200;

    /** WireGuard's REKEY_TIMEOUT. A stall of this length means that the tunnel was down, not that the machine is slow. */
    private static final double HANDSHAKE_RETRY_MILLIS = 5_000;

    private static @Nullable FabricCluster shared;

    private final FabricCluster fabric;

    Traffic(FabricCluster fabric) {
        this.fabric = fabric;
    }

    /**
     * The measured values.
     *
     * @param directions the directions of the datagrams, over all of the time
     * @param tcpPair the pair with the TCP streams, which go from its first node to the other one
     * @param during the flow of iperf3's stream while something was done
     * @param after the flow of iperf3's stream while nothing was
     * @param stallMillis the longest stall of another TCP stream while something was done
     * @param stallAfterMillis the longest stall of another TCP stream while nothing was
     * @param without nodes that were made unreachable: what is lost from or to them does not count
     */
    record Outcome(
            List<Direction> directions,
            Pair tcpPair,
            TcpStream.Flow during,
            TcpStream.Flow after,
            double stallMillis,
            double stallAfterMillis,
            Overflows overflows,
            Set<FabricNode> without) {

        /**
         * Returns what must not be; empty if all is well. As many datagrams may be lost as a receiver's system dropped
         * because its programs had no processor to read them: no WireGuard would have got them.
         */
        List<String> faults() {
            List<String> faults = new ArrayList<>();
            for (Direction each : directions) {
                boolean counts = without.stream().noneMatch(each::touches);
                if (counts && each.lost() > overflows.at(each.to())) {
                    faults.add(each.from() + " → " + each.to() + ": " + each.lost() + " lost "
                            + each.heard().missing() + ", silences "
                            + each.heard().silences());
                }
            }
            if (stallMillis >= HANDSHAKE_RETRY_MILLIS) {
                faults.add("TCP was interrupted for " + stallMillis + " ms");
            }
            return faults;
        }

        /** The stall is not meaningful if a socket buffer overflowed, since TCP then waits to retransmit. */
        void checkStall(String name) {
            if (overflows.at(tcpPair.one()) + overflows.at(tcpPair.other()) == 0) {
                LatencyTarget.check(
                        "TCP stall, " + name,
                        Duration.ofMillis(Math.round(Math.max(STALL_MILLIS, 2 * stallAfterMillis))),
                        Duration.ofMillis(Math.round(stallMillis)));
            }
        }

        String text() {
            return Conversations.table(directions)
                    + String.format(
                            Locale.ROOT,
                            "TCP's longest stall: %.0f ms; undisturbed %.0f ms%n",
                            stallMillis,
                            stallAfterMillis)
                    + "iperf3 during:      " + during.text() + "\niperf3 undisturbed: " + after.text() + "\n"
                    + overflows;
        }
    }

    /**
     * @param act does something; its answer is reported with the rest
     * @param without nodes from and to which losses do not count
     */
    Outcome during(
            String name, List<Pair> pairs, Pair tcpPair, Set<FabricNode> without, Function<Conversations, String> act) {
        try (TcpStream tcp = TcpStream.between(tcpPair.one(), tcpPair.other(), fabric.logDirectory());
                Stalls stalls = Stalls.between(fabric, tcpPair.one(), tcpPair.other());
                Conversations talk = Conversations.start(fabric, pairs, PERIOD)) {
            Overflows before = Overflows.of(fabric.nodes());
            talk.awaitAll(direction -> true, Await.DEFAULT_TIMEOUT);
            stalls.forget();
            int begun = tcp.mark();
            String done = act.apply(talk);
            int ended = tcp.mark();
            double stall = stalls.longestMillis();
            long limit = CONTROL_LIMIT.dividedBy(TcpStream.INTERVAL);
            int enough = ended + (int) Math.min(limit, ended - begun);
            Await.until("TCP goes on", () -> tcp.mark() >= enough);
            double stallAfter = stalls.longestMillis();
            List<Direction> directions = talk.stop();
            Outcome outcome = new Outcome(
                    directions,
                    tcpPair,
                    tcp.between(begun, ended),
                    tcp.between(ended, enough),
                    stall,
                    stallAfter,
                    Overflows.of(fabric.nodes()).since(before),
                    without);
            Traffic.report(name, outcome.text() + "\n" + done);
            outcome.checkStall(name);
            return outcome;
        }
    }

    /**
     * Returns three managers and four peers for all suites of this process, with which they go away. Each suite leaves
     * them as it found them: all up, nothing rotating.
     */
    static synchronized FabricCluster shared() {
        if (shared == null) {
            DebianPackages.ensureInstalled(Map.of("iperf3", "iperf3", "nft", "nftables"), System.out::println);
            shared = FabricCluster.of(3, 4)
                    .withEngine(FabricCluster.Engine.NETNS)
                    .start();
            shared.awaitMesh().requireComplete();
        }
        return shared;
    }

    /** Prints a report, and keeps it in {@code target/dataplane}. */
    static void report(String name, String text) {
        System.out.println("\n" + name + "\n" + text);
        TestFiles.append(Path.of("target", "dataplane", "report.txt"), "\n" + name + "\n" + text + "\n");
    }
}
