package io.wgfabric.raft.partition;

import static org.awaitility.Awaitility.await;

import io.wgfabric.raft.RaftMemberProcess;
import io.wgfabric.raft.TestCertificateAuthority;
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
import java.util.stream.Collectors;
import org.awaitility.core.ConditionTimeoutException;

/**
 * A Raft cluster for network partition tests. Each member runs in its own network namespace, generates write load and
 * reports its status.
 */
final class PartitionTestCluster implements AutoCloseable {
    /** The maximum wait for convergence. It exceeds Linux's maximum TCP retransmission timeout of two minutes. */
    private static final Duration TIMEOUT = Duration.ofSeconds(150);

    private static final Duration STEADY_PERIOD = Duration.ofSeconds(2);

    private static final String UNKNOWN = "-";

    /** The maximum replication lag of an up-to-date member, in commands. It applies while writes continue. */
    private static final int MAX_LAG = 2 * LoadGeneratingRaftMember.BURST_SIZE;

    /** The status that a Raft member process last reported. */
    private record MemberStatus(String leader, long applied, Set<String> voters, Set<String> connected) {
        static final MemberStatus NONE = new MemberStatus(UNKNOWN, 0, Set.of(), Set.of());

        static MemberStatus parse(String[] fields) {
            Set<String> voters = Set.of(fields[3].split(",", -1));
            Set<String> connected = Set.of(fields[4].split(",", -1));
            return new MemberStatus(fields[1], Long.parseLong(fields[2]), voters, connected);
        }
    }

    private static final class MemberHandle {
        private final NamespaceTestNetwork.HostProcess host;
        private final NavigableSet<Long> successes = new ConcurrentSkipListSet<>();
        private volatile MemberStatus state = MemberStatus.NONE;

        MemberHandle(NamespaceTestNetwork.HostProcess host) {
            this.host = host;
            Thread reader = new Thread(this::read, "reader");
            reader.setDaemon(true);
            reader.start();
        }

        private void read() {
            try (BufferedReader output = host.output()) {
                for (String line = output.readLine(); line != null; line = output.readLine()) {
                    String[] fields = line.split(" ", -1);
                    if (fields[0].equals("ok")) {
                        successes.add(Long.parseLong(fields[1]));
                    } else if (fields[0].equals("state")) {
                        state = MemberStatus.parse(fields);
                    }
                }
            } catch (IOException e) {
                state = MemberStatus.NONE; // the process was terminated
            }
        }

        long longestOutage(long from, long to) {
            long last = from;
            long longest = 0;
            for (long time : successes.subSet(from, to)) {
                longest = Math.max(longest, time - last);
                last = time;
            }
            return Math.max(longest, to - last);
        }

        void sendCommand(String command) {
            try {
                Writer input = host.process().outputWriter(StandardCharsets.UTF_8);
                input.write(command + "\n");
                input.flush();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private final NamespaceTestNetwork network;
    private final Map<Integer, MemberHandle> members = new TreeMap<>();
    private final List<PartitionableLink> cut = new ArrayList<>();

    /** Starts the Raft members. Waits until each is a voter and generates write load. */
    static PartitionTestCluster open(Path directory, int count) throws Exception {
        PartitionTestCluster cluster = new PartitionTestCluster();
        try {
            cluster.start(directory, count);
            cluster.awaitSteadyState();
            return cluster;
        } catch (Exception e) {
            cluster.close();
            throw e;
        }
    }

    private PartitionTestCluster() throws IOException {
        network = new NamespaceTestNetwork();
    }

    private void start(Path directory, int count) throws Exception {
        TestCertificateAuthority ca = new TestCertificateAuthority("lines");
        for (int number = 1; number <= count; number++) {
            String id = LoadGeneratingRaftMember.id(number);
            ca.write(id, directory.resolve(id + ".p12"));
            List<String> program = RaftMemberProcess.javaCommand(LoadGeneratingRaftMember.class);
            program.addAll(List.of(Integer.toString(number), Integer.toString(count), directory.toString()));
            members.put(number, new MemberHandle(network.start(number, program, directory.resolve(id + ".log"))));
        }
        for (int number = 2; number <= count; number++) {
            addVoter(number);
        }
    }

    /**
     * Waits until the cluster runs steadily under write load. It starts the load, and every member must be up to date
     * and submit writes without interruption. A later outage is then caused by the partition rather than by a busy
     * machine.
     */
    void awaitSteadyState() {
        awaitCondition(() -> isConverged(members.size()));
        members.values().forEach(member -> member.sendCommand("write"));
        awaitCondition(() -> {
            long now = System.nanoTime();
            return isConverged(members.size())
                    && members.values().stream()
                            .allMatch(member -> member.longestOutage(now - STEADY_PERIOD.toNanos(), now)
                                    < STEADY_PERIOD.toNanos() / 4);
        });
    }

    private void awaitCondition(BooleanSupplier condition) {
        try {
            await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(20)).until(condition::getAsBoolean);
        } catch (ConditionTimeoutException e) {
            String reports = members.values().stream()
                    .map(member -> member.state.toString())
                    .collect(Collectors.joining("\n"));
            throw new IllegalStateException(
                    "members did not converge within " + TIMEOUT + "; last status of each:\n" + reports, e);
        }
    }

    private boolean isConverged(int voters) {
        List<MemberStatus> states =
                members.values().stream().map(member -> member.state).toList();
        MemberStatus first = states.get(0);
        LongSummaryStatistics applied =
                states.stream().mapToLong(MemberStatus::applied).summaryStatistics();
        return !first.leader.equals(UNKNOWN)
                && applied.getMax() - applied.getMin() <= MAX_LAG
                && states.stream()
                        .allMatch(state -> state.leader.equals(first.leader)
                                && state.voters.size() == voters
                                && state.connected.size() == members.size());
    }

    /** Adds the next member as a voter. Retries, because a new leader rejects the change at first. */
    private void addVoter(int number) {
        AtomicLong nextAttempt = new AtomicLong(System.nanoTime());
        awaitCondition(() -> {
            MemberHandle leader = members.get(leader());
            if (leader != null && System.nanoTime() - nextAttempt.get() >= 0) {
                leader.sendCommand("add " + LoadGeneratingRaftMember.id(number));
                nextAttempt.set(System.nanoTime() + LoadGeneratingRaftMember.TIMEOUT.toNanos());
            }
            return isConverged(number);
        });
    }

    /** Returns the number of the member that a majority reports as the leader, or 0. */
    private int leader() {
        for (int number : members.keySet()) {
            String id = LoadGeneratingRaftMember.id(number);
            long votes = members.values().stream()
                    .filter(member -> member.state.leader.equals(id))
                    .count();
            if (2 * votes > members.size()) {
                return number;
            }
        }
        return 0;
    }

    /** Cuts the given network links and measures the write outage over the given duration. The links stay cut. */
    NetworkPartitionResult partition(List<PartitionableLink> links, Duration duration, Duration limit)
            throws IOException {
        awaitCondition(() -> leader() != 0);
        Set<Integer> ordering = new LinkedHashSet<>(List.of(leader()));
        ordering.addAll(members.keySet());
        List<Integer> numbers = List.copyOf(ordering);
        long from = System.nanoTime();
        for (PartitionableLink byPosition : links) {
            PartitionableLink link =
                    PartitionableLink.between(numbers.get(byPosition.low() - 1), numbers.get(byPosition.high() - 1));
            network.cut(link.low(), link.high());
            cut.add(link);
        }
        long to = from + duration.toNanos();
        while (System.nanoTime() < to) {
            LockSupport.parkNanos(to - System.nanoTime());
        }
        long outage = members.entrySet().stream()
                .filter(entry -> canReachLeader(entry.getKey()))
                .mapToLong(entry -> entry.getValue().longestOutage(from, to))
                .max()
                .orElse(duration.toNanos());
        NetworkPartitionResult result =
                new NetworkPartitionResult(members.size(), links, duration, Duration.ofNanos(outage), limit);
        System.out.println(result);
        return result;
    }

    /** Returns whether a member has a working link to the leader. Without a leader, a link to any member counts. */
    private boolean canReachLeader(int member) {
        int leader = leader();
        return leader == member
                || members.keySet().stream()
                        .filter(other -> other != member && (leader == 0 || leader == other))
                        .anyMatch(other -> !cut.contains(PartitionableLink.between(member, other)));
    }

    /**
     * Restores all network links. Returns the time until every member has applied the entries committed before this
     * call.
     */
    Duration heal() throws IOException {
        long committed = members.values().stream()
                .mapToLong(member -> member.state.applied)
                .max()
                .orElseThrow();
        long start = System.nanoTime();
        for (PartitionableLink link : cut) {
            network.heal(link.low(), link.high());
        }
        cut.clear();
        awaitCondition(() -> members.values().stream().allMatch(member -> member.state.applied >= committed));
        return Duration.ofNanos(System.nanoTime() - start);
    }

    @Override
    public void close() {
        members.values().forEach(member -> member.host.process().destroyForcibly());
        network.close();
    }
}
