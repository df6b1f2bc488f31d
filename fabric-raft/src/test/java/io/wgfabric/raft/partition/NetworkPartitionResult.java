package io.wgfabric.raft.partition;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * The write outage measured during one network partition, printed as a table row.
 *
 * @param cut the links that were cut, by position; see {@link PartitionableLink#partitionPatterns}
 * @param outage the longest time without a successful write at any member that could still reach the leader
 */
record NetworkPartitionResult(
        int members, List<PartitionableLink> cut, Duration duration, Duration outage, Duration limit) {
    static final int LEADER = 1;
    static final int FOLLOWER = 2;

    static final String HEADER = "MEMBERS  DURATION  MAX OUTAGE   LIMIT   RESULT    CUT";

    boolean passed() {
        return outage.compareTo(limit) <= 0;
    }

    private static String name(int position) {
        return position == LEADER ? "leader" : "follower " + (position - LEADER);
    }

    private String describeCut() {
        if (cut.isEmpty()) {
            return "nothing";
        }
        for (int position = 1; position <= members; position++) {
            if (cut.size() == members - 1 && cut.containsAll(PartitionableLink.allOf(position, members))) {
                return name(position) + " isolated";
            }
        }
        return cut.stream()
                .map(link -> name(link.low()) + " to " + name(link.high()))
                .collect(Collectors.joining(", "));
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%-8d %5.0f s   %9.2f s  %3.0f s   %-8s  %s",
                members,
                duration.toMillis() / 1e3,
                outage.toMillis() / 1e3,
                limit.toMillis() / 1e3,
                passed() ? "ok" : "too long",
                describeCut());
    }
}
