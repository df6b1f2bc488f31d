package io.wgfabric.scale.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The links that a network partition cuts in both directions. Member 0 is the leader, and the others are followers. */
record PartitionPattern(List<Link> cut) {
    /** The link between two members, of which {@code low} has the lower number. */
    record Link(int low, int high) {
        Link renumber(List<Integer> numbers) {
            int first = numbers.get(low);
            int second = numbers.get(high);
            return new Link(Math.min(first, second), Math.max(first, second));
        }
    }

    /**
     * Returns every partition in which some member still reaches a majority, counting itself, and could therefore lead.
     * Followers are interchangeable, so patterns that differ only in their numbering appear once.
     */
    static List<PartitionPattern> all(int members) {
        List<Link> links = IntStream.range(0, members)
                .boxed()
                .flatMap(high -> IntStream.range(0, high).mapToObj(low -> new Link(low, high)))
                .toList();
        List<List<Integer>> numberings = followerNumberings(members);
        List<PartitionPattern> patterns = new ArrayList<>();
        for (int subset = 1; subset < 1 << links.size(); subset++) {
            int bits = subset;
            var pattern = new PartitionPattern(links.stream()
                    .filter(link -> (bits >> links.indexOf(link) & 1) == 1)
                    .toList());
            boolean isFirstOfItsKind = numberings.stream().allMatch(numbers -> pattern.bits(links, numbers) >= bits);
            if (isFirstOfItsKind && pattern.leavesMajority(members)) {
                patterns.add(pattern);
            }
        }
        return patterns;
    }

    /** Returns the permutations of the member numbers that leave the leader in its place. */
    private static List<List<Integer>> followerNumberings(int members) {
        if (members == 1) {
            return List.of(List.of(0));
        }
        List<List<Integer>> numberings = new ArrayList<>();
        for (List<Integer> shorter : followerNumberings(members - 1)) {
            for (int position = 1; position < members; position++) {
                List<Integer> numbering = new ArrayList<>(shorter);
                numbering.add(position, members - 1);
                numberings.add(numbering);
            }
        }
        return List.copyOf(numberings);
    }

    private int bits(List<Link> links, List<Integer> numbers) {
        return cut.stream()
                .mapToInt(link -> 1 << links.indexOf(link.renumber(numbers)))
                .sum();
    }

    private boolean leavesMajority(int members) {
        return IntStream.range(0, members).anyMatch(member -> 2 * (members - lostLinks(member)) > members);
    }

    private long lostLinks(int member) {
        return cut.stream()
                .filter(link -> link.low() == member || link.high() == member)
                .count();
    }

    /** Returns the links as in {@code L-1 1-2}, where {@code L} is the leader. */
    @Override
    public String toString() {
        return cut.stream()
                .map(link -> (link.low() == 0 ? "L" : link.low()) + "-" + link.high())
                .collect(Collectors.joining(" "));
    }
}
