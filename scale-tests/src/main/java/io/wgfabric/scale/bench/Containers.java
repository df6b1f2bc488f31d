package io.wgfabric.scale.bench;

import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.machine.Durations;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;

/**
 * Measures the time from the first manager's start until a hundred peers in containers have joined, and their agents'
 * memory then, of several builds in turns. Needs a container engine with the images of each build, and the limits that
 * {@code .ci/containers} raises.
 */
public final class Containers {
    private static final double KIB_PER_MIB = 1_024;

    private Containers() {}

    /** One start of all, with the images of this tag; the memory is the median of the first five agents. */
    record Round(String tag, double seconds, double agentMib) {}

    record Result(String machine, List<Round> rounds) {}

    /** {@code -Dbench.tags=} names the images, with commas between; {@code -Dbench.rounds=} and {@code -Dbench.peers=} change the length. */
    public static void main(String[] arguments) throws IOException {
        List<String> tags = List.of(System.getProperty("bench.tags", "latest").split(",", -1));
        List<Round> rounds = new ArrayList<>();
        try (Run run = Run.begin("containers")) {
            for (int round = 0; round < Run.number("rounds", 5); round++) {
                for (String tag : tags) {
                    rounds.add(measure(run, tag));
                }
            }
            Table table = new Table("images, medians", "until all have joined, s", "an agent, MiB");
            for (String tag : tags) {
                List<Round> own =
                        rounds.stream().filter(round -> round.tag().equals(tag)).toList();
                table.row(tag, median(own, Round::seconds), median(own, Round::agentMib));
            }
            run.show(table);
            Run.say("%s", run.machine());
            run.write(new Result(run.machine(), rounds));
        }
    }

    private static Round measure(Run run, String tag) {
        long began = System.nanoTime();
        try (FabricCluster fabric = FabricCluster.of(3, Run.number("peers", 100))
                .withEngine(FabricCluster.Engine.DOCKER)
                .withImageTag(tag)
                .start()) {
            double seconds = Durations.since(began).toNanos() / 1e9;
            run.load();
            List<Double> resident = fabric.peers().stream()
                    .limit(5)
                    .flatMap(peer -> peer.processUsage().stream())
                    .filter(process -> process.name().equals("java"))
                    .map(process -> process.residentKib() / KIB_PER_MIB)
                    .toList();
            Round round = new Round(tag, seconds, Run.median(resident));
            Run.say("%s", round);
            return round;
        }
    }

    private static String median(List<Round> rounds, Function<Round, Double> figure) {
        return String.format(
                Locale.ROOT, "%.1f", Run.median(rounds.stream().map(figure).toList()));
    }
}
