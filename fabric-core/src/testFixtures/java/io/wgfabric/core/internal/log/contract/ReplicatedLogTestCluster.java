package io.wgfabric.core.internal.log.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.wgfabric.core.internal.log.ReplicatedLog;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;

/** Three voters of one replication engine in this JVM. A subclass creates the logs and controls their network. */
public abstract class ReplicatedLogTestCluster implements AutoCloseable {
    public static final List<String> MEMBER_IDS = List.of("a", "b", "c");

    /** The limit for anything that is expected to succeed. Only a failing test waits this long. */
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** One run of a member, from its start to its stop. */
    public record Member(String id, ReplicatedLog log, CommandRecordingReplica replica) {
        /** Appends a command and returns the number of commands that have been applied, including this one. */
        public int append(String command) throws Exception {
            return Integer.parseInt(new String(get(appendAsync(command, TIMEOUT)), UTF_8));
        }

        public CompletableFuture<byte[]> appendAsync(String command, Duration timeout) {
            return log.append(command.getBytes(UTF_8), timeout).toCompletableFuture();
        }

        /** Returns the applied commands after a barrier. */
        public List<String> read() throws Exception {
            get(log.barrier(TIMEOUT));
            return replica.commands();
        }
    }

    private final Map<String, Member> running = new ConcurrentSkipListMap<>();

    /**
     * Returns an unstarted log for a member. Every log of the same member uses the same data
     * directory. {@link ReplicatedLog#snapshot} must discard all entries that the snapshot covers.
     */
    protected abstract ReplicatedLog newLog(String id) throws Exception;

    /** Makes all members voters after their first start. */
    protected abstract void configureVoters() throws Exception;

    /** Cuts a running member off in both directions. No message passes once this method has returned. */
    public abstract void isolate(String id) throws Exception;

    /** Reconnects every isolated member. */
    public abstract void heal() throws Exception;

    /** Starts all members for the first time and waits until they are connected and agree on a leader. */
    public final void form() throws Exception {
        for (String id : MEMBER_IDS) {
            start(id);
        }
        configureVoters();
        awaitLeader();
    }

    /** Starts a member with an empty replica on its data directory. */
    public final Member start(String id) throws Exception {
        Member member = new Member(id, newLog(id), new CommandRecordingReplica());
        running.put(id, member);
        member.log().start(member.replica());
        return member;
    }

    public final void stop(String id) {
        Objects.requireNonNull(running.remove(id), id).log().close();
    }

    public final Member restart(String id) throws Exception {
        stop(id);
        return start(id);
    }

    public final Member member(String id) {
        return Objects.requireNonNull(running.get(id), id);
    }

    /** Returns the running members, ordered by ID. */
    public final List<Member> members() {
        return List.copyOf(running.values());
    }

    public final List<Member> membersExcept(Member excluded) {
        return members().stream()
                .filter(member -> !member.id().equals(excluded.id()))
                .toList();
    }

    /** Waits until all running members are connected and follow the same one of them, and returns it. */
    public final Member awaitLeader() {
        return awaitLeader(members());
    }

    /** Waits until the given members are connected and follow the same one of them, and returns it. */
    public final Member awaitLeader(List<Member> members) {
        return await().pollInterval(Duration.ofMillis(10))
                .atMost(TIMEOUT)
                .until(() -> agreedLeader(members), Optional::isPresent)
                .orElseThrow();
    }

    private static Optional<Member> agreedLeader(List<Member> members) {
        List<String> ids = members.stream().map(Member::id).toList();
        return members.stream()
                .filter(candidate -> candidate.log().status().isLeader())
                .filter(candidate -> members.stream()
                        .map(member -> member.log().status())
                        .allMatch(status -> candidate.id().equals(status.leader())
                                && status.connected().containsAll(ids)))
                .findFirst();
    }

    public static void awaitUntil(Callable<Boolean> condition) {
        await().pollInterval(Duration.ofMillis(10)).atMost(TIMEOUT).until(condition);
    }

    /** Waits for a stage for longer than {@link #TIMEOUT}, so that the log's own timeout error is the one reported. */
    public static <T> T get(CompletionStage<T> stage) throws Exception {
        return stage.toCompletableFuture().get(2 * TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        members().forEach(member -> stop(member.id()));
    }
}
