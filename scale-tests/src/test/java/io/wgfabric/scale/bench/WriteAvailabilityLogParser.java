package io.wgfabric.scale.bench;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Incrementally parses the output file of a {@link WriteAvailabilityProbeMain}. Not thread-safe. */
final class WriteAvailabilityLogParser {
    /** The Raft status that a member last reported. {@code connected} counts the members that it can reach. */
    record MemberStatus(
            long nanos, String role, String leader, long term, int voters, long appliedIndex, int connected) {
        static final MemberStatus UNKNOWN = new MemberStatus(0, "-", "-", 0, 0, 0, 0);
    }

    private final Path file;
    private long position;
    private String partialLine = "";
    private final List<Long> ackTimes = new ArrayList<>();
    private final List<MemberStatus> statuses = new ArrayList<>();
    private long highestTerm;

    WriteAvailabilityLogParser(Path file, int members) {
        this.file = file;
        for (int i = 0; i < members; i++) {
            statuses.add(MemberStatus.UNKNOWN);
        }
    }

    WriteAvailabilityLogParser refresh() {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            byte[] newBytes = new byte[(int) (in.length() - position)];
            in.seek(position);
            in.readFully(newBytes);
            position += newBytes.length;
            String text = partialLine + new String(newBytes, StandardCharsets.US_ASCII);
            int end = text.lastIndexOf('\n') + 1;
            partialLine = text.substring(end);
            // Skip the warnings that client libraries write to the same file.
            text.substring(0, end)
                    .lines()
                    .filter(line -> line.startsWith("a ") || line.startsWith("s "))
                    .forEach(this::parseLine);
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
        return this;
    }

    private void parseLine(String line) {
        String[] fields = line.split(" ", -1);
        if (fields[0].equals("a")) {
            ackTimes.add(Long.parseLong(fields[1]));
        } else {
            int member = Integer.parseInt(fields[1]);
            long nanos = Long.parseLong(fields[2]);
            long term = Long.parseLong(fields[5]);
            highestTerm = Math.max(highestTerm, term);
            int voters = Integer.parseInt(fields[6]);
            long applied = Long.parseLong(fields[7]);
            int connected = Integer.parseInt(fields[8]);
            statuses.set(member, new MemberStatus(nanos, fields[3], fields[4], term, voters, applied, connected));
        }
    }

    /** Returns the highest Raft term seen. A failed pre-vote does not increase the term. */
    long highestTerm() {
        return highestTerm;
    }

    long highestAppliedIndex() {
        return statuses.stream().mapToLong(MemberStatus::appliedIndex).max().orElse(0);
    }

    MemberStatus status(int member) {
        return statuses.get(member);
    }

    long lastAckNanos() {
        return ackTimes.isEmpty() ? 0 : ackTimes.get(ackTimes.size() - 1);
    }

    /** Returns the longest gap between acknowledged writes that ends after {@code sinceNanos}, or is still open. */
    long longestPauseNanos(long sinceNanos) {
        long longest = System.nanoTime() - lastAckNanos();
        for (int i = ackTimes.size() - 1; i > 0 && ackTimes.get(i) > sinceNanos; i--) {
            longest = Math.max(longest, ackTimes.get(i) - ackTimes.get(i - 1));
        }
        return longest;
    }
}
