package io.wgfabric.scale.report;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A matrix of the failed connections between nodes. Each row holds the nodes that one node could not reach. Immutable.
 */
public record ReachabilityMatrix(List<String> names, List<BitSet> unreachable) {

    /** Builds a matrix in which every pair is reachable unless marked otherwise. */
    public static final class Builder {
        private final Map<String, Integer> index = new LinkedHashMap<>();
        private final List<BitSet> unreachable = new ArrayList<>();

        private Builder(List<String> names) {
            for (String name : names) {
                if (index.put(name, unreachable.size()) != null) {
                    throw new IllegalArgumentException("node names must be unique");
                }
                unreachable.add(new BitSet(names.size()));
            }
        }

        public Builder addUnreachable(String from, String to) {
            int source = indexOf(from);
            int target = indexOf(to);
            if (source == target) {
                throw new IllegalArgumentException("source and destination must be different nodes");
            }
            unreachable.get(source).set(target);
            return this;
        }

        private int indexOf(String name) {
            Integer position = index.get(name);
            if (position == null) {
                throw new IllegalArgumentException("node not found in the reachability matrix");
            }
            return position;
        }

        public ReachabilityMatrix build() {
            return new ReachabilityMatrix(List.copyOf(index.keySet()), unreachable);
        }
    }

    public ReachabilityMatrix {
        names = List.copyOf(names);
        unreachable = unreachable.stream().map(row -> (BitSet) row.clone()).toList();
    }

    public static Builder builder(List<String> names) {
        return new Builder(names);
    }

    public int pairCount() {
        return names.size() * Math.max(0, names.size() - 1);
    }

    public int failureCount() {
        return unreachable.stream().mapToInt(BitSet::cardinality).sum();
    }
}
