package io.wgfabric.scale.bench;

import io.wgfabric.scale.report.Table;
import io.wgfabric.simulation.machine.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Measures how long a client gets no write through when a machine is pulled from the network without a word: no packet
 * of it or to it arrives, and nobody closes a connection. Our log is beside etcd with its default timing (heartbeat
 * 100 ms, election 1000 ms), a {@link Writer} at each, and both lose a machine at the same moment. It comes back once
 * JGroups has noticed, since that is when connections are closed, and both write again.
 */
public final class Pulls {
    /** The time for which the client must get on: many times longer than its usual gap, and with a burst in it. */
    private static final long STEADY_NANOS = TimeUnit.MILLISECONDS.toNanos(2_500);

    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The machine that is pulled. Etcd has no coordinator, and loses any follower instead. */
    private enum Victim {
        LEADER("leader"),
        COORDINATOR("JGroups' coordinator, a follower"),
        OTHER("another follower");

        private final String text;

        Victim(String text) {
            this.text = text;
        }

        /** Waits for a state of the cluster in which there is such a member. */
        int of(LabMembers members) {
            int leader = members.leader();
            int coordinator = coordinator(members);
            while (this != LEADER && coordinator == leader) {
                leader = replaceLeader(members, leader);
                coordinator = coordinator(members);
            }
            int follows = leader;
            int leads = coordinator;
            return switch (this) {
                case LEADER -> leader;
                case COORDINATOR -> coordinator >= 0 ? coordinator : (leader + 1) % members.count();
                case OTHER ->
                    IntStream.range(0, members.count())
                            .filter(i -> i != follows && i != leads)
                            .findFirst()
                            .orElseThrow();
            };
        }

        /** Returns the number of JGroups' coordinator, negative if there is none. */
        private static int coordinator(LabMembers members) {
            return members.log().seen(0).coordinator().charAt(0) - 'a';
        }

        /** Stops the leader for an election, which is too short for JGroups to miss it. */
        private static int replaceLeader(LabMembers members, int leader) {
            long term = members.log().highestTerm();
            members.node(leader).pause();
            try {
                Await.until(
                        "another leader",
                        Await.DEFAULT_TIMEOUT,
                        () -> members.log().highestTerm() > term);
            } finally {
                members.node(leader).unpause();
            }
            return members.leader();
        }
    }

    /**
     * One pull.
     *
     * @param awayMillis the longest gap while the machine was away
     * @param backMillis the longest gap from its return until it had caught up
     * @param recovered whether all was well again in time; if not, the members were killed and started again
     */
    record Figure(
            int members,
            String system,
            String victim,
            int round,
            double awayMillis,
            double backMillis,
            boolean recovered,
            double load) {
        double gapSeconds() {
            return Math.max(awayMillis, backMillis) / 1000;
        }
    }

    /** All that was measured. */
    record Result(String machine, String etcd, List<Figure> figures) {}

    private final Run run;
    private final List<Figure> figures = new ArrayList<>();

    private Pulls(Run run) {
        this.run = run;
    }

    /**
     * {@code -Dbench.rounds=} says how many pulls of each kind, {@code -Dbench.members=} how large the clusters are.
     */
    public static void main(String[] arguments) throws Exception {
        long begin = System.nanoTime();
        int rounds = Run.number("rounds", 20);
        List<Integer> sizes = Arrays.stream(
                        System.getProperty("bench.members", "3,5").split(",", -1))
                .map(Integer::parseInt)
                .toList();
        try (Run run = Run.begin("pulls")) {
            Pulls pulls = new Pulls(run);
            for (int size : sizes) {
                try (Members ours = Members.of(run, LabMembers.plan(size), OurMember.class);
                        Members etcd = Members.etcd(run, LabMembers.plan(size))) {
                    Map<String, LabMembers> systems = new LinkedHashMap<>();
                    systems.put("ours", new LabMembers(ours));
                    systems.put("etcd", new LabMembers(etcd));
                    pulls.measure(systems, rounds);
                }
            }
            pulls.report(sizes);
            Run.say("%.0f s in all", (System.nanoTime() - begin) / 1e9);
        }
    }

    private void measure(Map<String, LabMembers> systems, int rounds) throws InterruptedException {
        for (int round = 1; round <= rounds; round++) {
            for (Victim victim : Victim.values()) {
                List<Pull> pulls = new ArrayList<>();
                systems.forEach((system, members) -> pulls.add(new Pull(system, members, victim.of(members))));
                pulls.forEach(Pull::begin);
                Await.poll(LIMIT, () -> pulls.stream().allMatch(Pull::isSteady));
                pulls.forEach(Pull::end);
                Await.poll(LIMIT, () -> pulls.stream().allMatch(Pull::isBack));
                for (Pull pull : pulls) {
                    note(pull.figure(victim, round, run.load()));
                    pull.renew();
                }
            }
        }
    }

    private void note(Figure figure) {
        figures.add(figure);
        Run.say(
                "round %2d  %d members  %-4s  %-32s  away %6.0f ms  back %6.0f ms  load %.1f%s",
                figure.round(),
                figure.members(),
                figure.system(),
                figure.victim(),
                figure.awayMillis(),
                figure.backMillis(),
                figure.load(),
                figure.recovered() ? "" : "  NOT WELL AGAIN, started anew");
    }

    /** One pull, as it happens to one cluster. */
    private static final class Pull {
        private final String system;
        private final LabMembers members;
        private final int victim;
        private long began;
        private long healed;
        private long written;
        private double away;

        Pull(String system, LabMembers members, int victim) {
            this.system = system;
            this.members = members;
            this.victim = victim;
        }

        void begin() {
            began = System.nanoTime();
            members.pull(victim, true);
        }

        /** Whether the others have noticed, and the client has got on since then and for a while. */
        boolean isSteady() {
            ProbeLog log = members.log();
            boolean noticed = system.equals("etcd")
                    || IntStream.range(0, members.count())
                            .filter(i -> i != victim)
                            .allMatch(i -> log.seen(i).connected() < members.count());
            return noticed
                    && log.lastAcknowledged(0) - began > STEADY_NANOS
                    && log.longestGapMillis(0, System.nanoTime() - STEADY_NANOS) < 300;
        }

        void end() {
            away = gapSince(began);
            written = members.log().highestApplied();
            healed = System.nanoTime();
            members.pull(victim, false);
        }

        boolean isBack() {
            return members.isCalm(healed, written);
        }

        private double gapSince(long nanos) {
            ProbeLog log = members.log();
            return Math.max(log.longestGapMillis(0, nanos), (System.nanoTime() - log.lastAcknowledged(0)) / 1e6);
        }

        Figure figure(Victim kind, int round, double load) {
            double back = gapSince(healed);
            return new Figure(members.count(), system, kind.text, round, away, back, isBack(), load);
        }

        void renew() throws InterruptedException {
            if (isBack()) {
                return;
            }
            for (int i = 0; i < members.count(); i++) {
                members.node(i).kill();
            }
            for (int i = 0; i < members.count(); i++) {
                members.node(i).restart();
            }
            members.awaitCalm();
        }
    }

    private void report(List<Integer> sizes) throws IOException {
        Table table =
                new Table("members", "pulled", "rounds", "ours: median s", "worst s", "etcd: median s", "worst s");
        for (int size : sizes) {
            for (Victim victim : Victim.values()) {
                List<Double> ours = gaps(size, victim, "ours");
                List<Double> etcd = gaps(size, victim, "etcd");
                table.row(
                        Integer.toString(size),
                        victim.text,
                        Integer.toString(ours.size()),
                        seconds(Run.median(ours)),
                        seconds(Run.worst(ours)),
                        seconds(Run.median(etcd)),
                        seconds(Run.worst(etcd)));
            }
        }
        run.show(table);
        Run.say("Longest time without an acknowledged write, from the pull until all had caught up. %s", run.machine());
        run.write(new Result(run.machine(), Members.etcdVersion(), figures));
    }

    private List<Double> gaps(int size, Victim victim, String system) {
        return figures.stream()
                .filter(figure -> figure.members() == size
                        && figure.victim().equals(victim.text)
                        && figure.system().equals(system))
                .map(Figure::gapSeconds)
                .toList();
    }

    private static String seconds(double number) {
        return String.format(Locale.ROOT, "%.2f", number);
    }
}
