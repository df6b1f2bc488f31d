package io.wgfabric.raft.partition;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** A network link between two Raft members. {@code low} and {@code high} are their member numbers. */
record PartitionableLink(int low, int high) {

    PartitionableLink {
        if (low >= high) {
            throw new IllegalArgumentException("link endpoints must be in ascending order: " + low + ", " + high);
        }
    }

    static PartitionableLink between(int a, int b) {
        return new PartitionableLink(Math.min(a, b), Math.max(a, b));
    }

    static List<PartitionableLink> allOf(int member, int members) {
        return IntStream.rangeClosed(1, members)
                .filter(peer -> peer != member)
                .mapToObj(peer -> between(member, peer))
                .toList();
    }

    /**
     * Returns all combinations of link failures that leave a fully connected quorum. Position 1 is the leader. The
     * followers are interchangeable, so patterns that differ only by their order appear once.
     */
    static List<List<PartitionableLink>> partitionPatterns(int members) {
        List<PartitionableLink> all = new ArrayList<>();
        for (int high = 2; high <= members; high++) {
            for (int low = 1; low < high; low++) {
                all.add(new PartitionableLink(low, high));
            }
        }
        List<int[]> permutations = permutations(members);
        List<List<PartitionableLink>> patterns = new ArrayList<>();
        for (int mask = 1; mask < 1 << all.size(); mask++) {
            int candidateMask = mask;
            List<PartitionableLink> cut = IntStream.range(0, all.size())
                    .filter(i -> (candidateMask >> i & 1) == 1)
                    .mapToObj(all::get)
                    .toList();
            if (leavesQuorum(cut, members)
                    && permutations.stream().allMatch(permutation -> mask(cut, permutation, all) >= candidateMask)) {
                patterns.add(cut);
            }
        }
        return patterns;
    }

    private static boolean leavesQuorum(List<PartitionableLink> cut, int members) {
        return IntStream.range(0, 1 << members)
                .filter(group -> 2 * Integer.bitCount(group) > members)
                .anyMatch(group -> cut.stream()
                        .noneMatch(link -> (group >> (link.low - 1) & 1) == 1 && (group >> (link.high - 1) & 1) == 1));
    }

    private static int mask(List<PartitionableLink> cut, int[] permutation, List<PartitionableLink> all) {
        return cut.stream()
                .mapToInt(link -> 1 << all.indexOf(between(permutation[link.low], permutation[link.high])))
                .sum();
    }

    /** Returns the permutations of the member numbers. Member 1, the leader, stays fixed. */
    private static List<int[]> permutations(int members) {
        List<int[]> permutations =
                new ArrayList<>(List.of(IntStream.rangeClosed(0, members).toArray()));
        for (int position = 2; position < members; position++) {
            for (int[] permutation : List.copyOf(permutations)) {
                for (int swapWith = position + 1; swapWith <= members; swapWith++) {
                    int[] next = permutation.clone();
                    next[position] = permutation[swapWith];
                    next[swapWith] = permutation[position];
                    permutations.add(next);
                }
            }
        }
        return permutations;
    }
}
