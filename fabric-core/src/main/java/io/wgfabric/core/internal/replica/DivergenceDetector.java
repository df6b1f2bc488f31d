package io.wgfabric.core.internal.replica;

import io.wgfabric.api.common.Revision;
import io.wgfabric.core.internal.log.RaftMemberStatus;
import io.wgfabric.core.internal.state.FabricState;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this replica has applied different commands than the other members. Each member broadcasts its
 * {@link HistoryFingerprint} at its own revision and at the revision that each member behind it last announced, so that
 * both sides of a pair can compare however far apart they are. Only the reports of connected voters count.
 *
 * <ul>
 *   <li>A replica that a majority contradicts has {@linkplain Verdict#DIVERGED diverged}.
 *   <li>A replica that a majority confirms, itself included, ignores the minority. One faulty member therefore cannot
 *       stop a healthy majority.
 *   <li>A replica that is contradicted without a majority on either side is {@linkplain Verdict#DISPUTED disputed}. The
 *       only available quorum then spans conflicting states, which could give one address to two nodes. Refusing to
 *       serve gives a faulty member no new power, because it could deny that quorum by staying silent. A member that
 *       sends no fingerprints confirms neither side.
 * </ul>
 *
 * <p>{@link #receive} may be called from any thread and never blocks. {@link #check} is called by one thread at a time.
 */
final class DivergenceDetector {
    /** The number of checks for which a conflict may wait for the other voters' reports before it is a dispute. */
    static final int GRACE_CHECKS = 3;

    /** The number of checks after which unchanged fingerprints are sent again, in case a datagram was lost. */
    static final int IDLE_RESEND_CHECKS = 10;

    /** The number of checks after which the report of a connected but silent member is discarded. */
    static final int REPORT_LIFETIME_CHECKS = 3 * IDLE_RESEND_CHECKS;

    enum Verdict {
        CONSISTENT,
        /** The replica must not serve until the conflict is resolved. */
        DISPUTED,
        /** The replica must halt. */
        DIVERGED
    }

    /** The result of a check. {@code conflicts} maps each contradicting voter to the revision of the conflict. */
    record Result(Verdict verdict, Map<String, Revision> conflicts) {}

    /** A member's fingerprints, newest first, and the number of the check that first saw them. */
    private record Report(List<HistoryFingerprint> fingerprints, long receivedAt) {}

    /** A voter's uninterrupted contradiction: the revision and the number of the check at which it was first seen. */
    private record Conflict(Revision revision, long since) {}

    private record Broadcast(List<HistoryFingerprint> fingerprints, Set<String> recipients) {}

    private record Input(Revision revision, Collection<String> voters, Set<String> connected) {}

    private final Consumer<byte[]> network;
    private final Map<String, List<HistoryFingerprint>> inbox = new ConcurrentHashMap<>();
    private final Map<String, Report> reports = new TreeMap<>();
    private final Map<String, Conflict> conflicts = new TreeMap<>();
    private Broadcast lastBroadcast = new Broadcast(List.of(), Set.of());
    private @Nullable Input lastInput;
    private long lastBroadcastAt;
    private long checks;

    DivergenceDetector(Consumer<byte[]> network) {
        this.network = network;
    }

    /** Stores a member's fingerprints for the next check. Returns false if the datagram is of another type. */
    boolean receive(String sender, byte[] datagram) {
        if (!HistoryFingerprint.isFingerprintDatagram(datagram)) {
            return false;
        }
        List<HistoryFingerprint> fingerprints = HistoryFingerprint.decode(datagram);
        if (!fingerprints.isEmpty()) {
            inbox.put(sender, fingerprints);
        }
        return true;
    }

    /** Compares the state with the latest reports, and broadcasts its fingerprints if the others need them. */
    Result check(FabricState state, RaftMemberStatus status) {
        checks++;
        Input input = new Input(state.revision(), status.voters(), status.connected());
        boolean unchanged = input.equals(lastInput) && inbox.isEmpty() && conflicts.isEmpty();
        if (unchanged && checks - lastBroadcastAt < IDLE_RESEND_CHECKS) {
            return new Result(Verdict.CONSISTENT, Map.of());
        }
        lastInput = input;
        collectReports(status);
        Map<String, Revision> confirmedAt = compareWithVoters(state, status);
        broadcastIfDue(state, status);

        int quorum = status.voters().size() / 2 + 1;
        int ownVote = status.voters().contains(status.self()) ? 1 : 0;
        Verdict verdict = Verdict.CONSISTENT;
        if (conflicts.size() >= quorum) {
            verdict = Verdict.DIVERGED;
        } else if (conflicts.values().stream()
                .filter(conflict -> checks - conflict.since() >= GRACE_CHECKS)
                .anyMatch(conflict -> ownVote + countReaching(confirmedAt, conflict.revision()) < quorum)) {
            verdict = Verdict.DISPUTED;
        }
        Map<String, Revision> revisions = new TreeMap<>();
        conflicts.forEach((voter, conflict) -> revisions.put(voter, conflict.revision()));
        return new Result(verdict, revisions);
    }

    /** Counts the confirmations that cover a revision. A voter that has not reached it may agree with both sides. */
    private static long countReaching(Map<String, Revision> confirmedAt, Revision revision) {
        return confirmedAt.values().stream()
                .filter(confirmed -> !confirmed.isBefore(revision))
                .count();
    }

    private void collectReports(RaftMemberStatus status) {
        for (String sender : List.copyOf(inbox.keySet())) {
            List<HistoryFingerprint> fingerprints = inbox.remove(sender);
            if (fingerprints != null) {
                reports.put(sender, new Report(fingerprints, checks));
            }
        }
        reports.keySet().retainAll(status.connected());
        reports.values().removeIf(report -> checks - report.receivedAt() > REPORT_LIFETIME_CHECKS);
    }

    /** Updates the conflicts, and returns the revision up to which each other voter confirms this replica. */
    private Map<String, Revision> compareWithVoters(FabricState state, RaftMemberStatus status) {
        Map<String, Revision> confirmedAt = new TreeMap<>();
        Set<String> contradicting = new TreeSet<>();
        reports.forEach((member, report) -> {
            if (!status.voters().contains(member)) {
                return;
            }
            for (HistoryFingerprint theirs : report.fingerprints()) {
                Optional<HistoryFingerprint> ours = HistoryFingerprint.of(state, theirs.revision());
                if (ours.isEmpty()) {
                    continue;
                }
                if (ours.get().equals(theirs)) {
                    confirmedAt.put(member, theirs.revision());
                } else {
                    contradicting.add(member);
                    // The first revision is kept: under load, the confirmations would never catch up with the latest.
                    conflicts.putIfAbsent(member, new Conflict(theirs.revision(), checks));
                }
                return;
            }
        });
        conflicts.keySet().retainAll(contradicting);
        return confirmedAt;
    }

    private void broadcastIfDue(FabricState state, RaftMemberStatus status) {
        Stream<Revision> announced = reports.values().stream()
                .map(report -> report.fingerprints().get(0).revision());
        List<HistoryFingerprint> fingerprints = Stream.concat(Stream.of(state.revision()), announced)
                .distinct()
                .sorted(Comparator.reverseOrder())
                .flatMap(revision -> HistoryFingerprint.of(state, revision).stream())
                .limit(HistoryFingerprint.MAX_PER_DATAGRAM)
                .toList();
        Broadcast broadcast = new Broadcast(fingerprints, status.connected());
        boolean due = !broadcast.equals(lastBroadcast)
                || !conflicts.isEmpty()
                || checks - lastBroadcastAt >= IDLE_RESEND_CHECKS;
        if (due) {
            lastBroadcast = broadcast;
            lastBroadcastAt = checks;
            network.accept(HistoryFingerprint.encode(fingerprints));
        }
    }
}
