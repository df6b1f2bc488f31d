package io.wgfabric.jgroups.lines;

import static org.awaitility.Awaitility.await;

import io.wgfabric.jgroups.TestCertificateAuthority;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/** A cluster of members that write all the time, each on a machine of its own, and what they tell. */
final class Site implements AutoCloseable {
    /**
     * A limit that is longer than TCP waits between two attempts (RFC 6298 section 2.5: at least a minute; Linux: two).
     */
    private static final Duration LONG = Duration.ofSeconds(150);

    private static final Duration STEADY = Duration.ofSeconds(2);

    private static final String NOBODY = "-";

    /** The commands that a member may lack and still count as up to date: writes go on while it is asked. */
    private static final int LAG = 2 * WritingMember.BURST;

    /**
     * The last state that a member told.
     *
     * @param leader its id, or {@link #NOBODY}
     * @param coordinator the coordinator of the JGroups view
     */
    private record State(String leader, String coordinator, long applied, Set<String> voters, Set<String> connected) {
        static final State NONE = new State(NOBODY, NOBODY, 0, Set.of(), Set.of());

        static State parse(String[] words) {
            return new State(
                    words[1],
                    words[2],
                    Long.parseLong(words[3]),
                    Set.of(words[4].split(",", -1)),
                    Set.of(words[5].split(",", -1)));
        }
    }

    /** A member's process as seen from here. */
    private static final class Member {
        private final Lines.Machine machine;
        private final NavigableSet<Long> successes = new ConcurrentSkipListSet<>();
        private volatile State state = State.NONE;

        Member(Lines.Machine machine) {
            this.machine = machine;
            Thread reader = new Thread(this::read, "reader");
            reader.setDaemon(true);
            reader.start();
        }

        private void read() {
            try (BufferedReader output = machine.output()) {
                for (String line = output.readLine(); line != null; line = output.readLine()) {
                    String[] words = line.split(" ", -1);
                    if (words[0].equals("ok")) {
                        successes.add(Long.parseLong(words[1]));
                    } else if (words[0].equals("state")) {
                        state = State.parse(words);
                    }
                }
            } catch (IOException e) {
                state = State.NONE; // it was ended
            }
        }

        /** Returns the longest time without a success between two moments. */
        long gap(long from, long to) {
            long last = from;
            long longest = 0;
            for (long each : successes.subSet(from, to)) {
                longest = Math.max(longest, each - last);
                last = each;
            }
            return Math.max(longest, to - last);
        }

        void order(String order) {
            try {
                Writer orders = machine.process().outputWriter(StandardCharsets.UTF_8);
                orders.write(order + "\n");
                orders.flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final Lines lines;
    private final Map<Integer, Member> members = new TreeMap<>();
    private final List<Line> cut = new ArrayList<>();

    /** Starts the members, and returns when all are voters and write, and the leader is not the JGroups coordinator. */
    static Site open(Path directory, int count) throws Exception {
        Site site = new Site();
        try {
            site.start(directory, count);
            site.settle();
            return site;
        } catch (Exception e) {
            site.close();
            throw e;
        }
    }

    private Site() throws IOException {
        lines = new Lines();
    }

    private void start(Path directory, int count) throws Exception {
        TestCertificateAuthority authority = new TestCertificateAuthority("lines");
        for (int number = 1; number <= count; number++) {
            String id = WritingMember.id(number);
            authority.write(id, directory.resolve(id + ".p12"));
            List<String> program = List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-Xmx256m",
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-Djava.net.preferIPv4Stack=true",
                    "-cp",
                    System.getProperty("java.class.path"),
                    WritingMember.class.getName(),
                    Integer.toString(number),
                    Integer.toString(count),
                    directory.toString());
            members.put(number, new Member(lines.start(number, program, directory.resolve(id + ".log"))));
        }
        for (int number = 2; number <= count; number++) {
            change("add", number, number);
        }
    }

    /**
     * Makes sure that the coordinator does not lead and that all write, and waits until every member is up to date and
     * its writes go through without a break: what is measured next is then due to the lines, not to a busy machine.
     */
    void settle() {
        until(() -> calm(members.size()));
        while (leader() == coordinator()) {
            int old = leader();
            change("remove", old, members.size() - 1);
            change("add", old, members.size());
        }
        members.values().forEach(member -> member.order("write"));
        until(() -> {
            long now = System.nanoTime();
            return calm(members.size())
                    && members.values().stream()
                            .allMatch(member -> member.gap(now - STEADY.toNanos(), now) < STEADY.toNanos() / 4);
        });
    }

    private void until(BooleanSupplier condition) {
        try {
            await().atMost(LONG).pollInterval(Duration.ofMillis(20)).until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            String said = members.values().stream()
                    .map(member -> member.state.toString())
                    .collect(Collectors.joining("\n"));
            throw new IllegalStateException("the members did not agree within " + LONG + "; they said\n" + said, e);
        }
    }

    private boolean calm(int voters) {
        List<State> states =
                members.values().stream().map(member -> member.state).toList();
        State first = states.get(0);
        LongSummaryStatistics applied =
                states.stream().mapToLong(State::applied).summaryStatistics();
        return !first.leader.equals(NOBODY)
                && applied.getMax() - applied.getMin() <= LAG
                && states.stream()
                        .allMatch(state -> state.leader.equals(first.leader)
                                && state.coordinator.equals(first.coordinator)
                                && state.voters.size() == voters
                                && state.connected.size() == members.size());
    }

    /**
     * Asks the leader of the moment until there are this many voters: a leader that was just elected refuses at first.
     */
    private void change(String how, int whom, int voters) {
        AtomicLong next = new AtomicLong(System.nanoTime());
        until(() -> {
            Member leader = members.get(leader());
            if (leader != null && System.nanoTime() - next.get() >= 0) {
                leader.order(how + " " + WritingMember.id(whom));
                next.set(System.nanoTime() + WritingMember.TIMEOUT.toNanos());
            }
            return calm(voters);
        });
    }

    /** Returns the member that a majority takes for the leader; 0 if there is none. */
    private int leader() {
        return named(State::leader);
    }

    private int coordinator() {
        return named(State::coordinator);
    }

    private int named(Function<State, String> name) {
        return members.keySet().stream()
                .filter(number -> 2
                                * members.values().stream()
                                        .filter(member ->
                                                name.apply(member.state).equals(WritingMember.id(number)))
                                        .count()
                        > members.size())
                .findFirst()
                .orElse(0);
    }

    /** Cuts lines between places, and watches the writes for this time. The lines stay cut. */
    Round lose(List<Line> places, Duration length, Duration limit) throws IOException {
        until(() -> leader() != 0);
        Set<Integer> order = new LinkedHashSet<>(List.of(leader()));
        if (coordinator() != 0) {
            order.add(coordinator());
        }
        order.addAll(members.keySet());
        List<Integer> numbers = List.copyOf(order);
        long from = System.nanoTime();
        for (Line place : places) {
            Line line = Line.between(numbers.get(place.one() - 1), numbers.get(place.other() - 1));
            lines.cut(line.one(), line.other());
            cut.add(line);
        }
        long to = from + length.toNanos();
        while (System.nanoTime() < to) {
            LockSupport.parkNanos(to - System.nanoTime());
        }
        long gap = members.entrySet().stream()
                .filter(each -> isServed(each.getKey()))
                .mapToLong(each -> each.getValue().gap(from, to))
                .max()
                .orElse(length.toNanos());
        Round round = new Round(members.size(), places, length, Duration.ofNanos(gap), limit);
        System.out.println(round);
        return round;
    }

    /** Whether a member has a line to the leader; if nobody leads, to any other member. */
    private boolean isServed(int member) {
        int leader = leader();
        return leader == member
                || members.keySet().stream()
                        .filter(other -> other != member && (leader == 0 || leader == other))
                        .anyMatch(other -> !cut.contains(Line.between(member, other)));
    }

    /** Heals all lines, and returns how long it took until every member had what was committed by then. */
    Duration heal() throws IOException {
        long committed = members.values().stream()
                .mapToLong(member -> member.state.applied)
                .max()
                .orElseThrow();
        long start = System.nanoTime();
        for (Line line : cut) {
            lines.heal(line.one(), line.other());
        }
        cut.clear();
        until(() -> members.values().stream().allMatch(member -> member.state.applied >= committed));
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @Override
    public void close() {
        members.values().forEach(member -> member.machine.process().destroyForcibly());
        lines.close();
    }
}
