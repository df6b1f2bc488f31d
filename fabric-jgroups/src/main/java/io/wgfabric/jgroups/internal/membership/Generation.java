package io.wgfabric.jgroups.internal.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.jgroups.Address;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group with a fixed list of voters. The membership changes of jgroups-raft can lose committed entries, so the
 * voters never change within a group. Instead, the group commits a <em>stop entry</em> that describes the next
 * generation, and nothing after that entry is applied (Lamport, Malkhi and Zhou, "Stoppable Paxos", 2008).
 *
 * <p>The next generation continues the same log at the index after the stop entry. Each generation has its own range of
 * terms, so the term of a message or entry identifies its generation, and jgroups-raft treats every message of an
 * earlier generation as outdated.
 *
 * @param number starts at 1 in a new cluster
 * @param voters the first voter leads the first term without an election. That is safe because a member takes part in
 *     a generation only after it has applied the stop entry, so all voters start with the same log
 */
public record Generation(long number, List<MemberId> voters) {
    /** The generation of a member that has not received any state. */
    public static final Generation NONE = new Generation(0, List.of());

    private static final int TERM_BITS = 32;

    public Generation {
        voters = List.copyOf(voters);
    }

    /** Returns the number of the generation to which a term belongs. */
    public static long numberOf(long term) {
        return term >>> TERM_BITS;
    }

    /** Returns the position of a term within its generation, starting at 1. */
    public static long positionOf(long term) {
        return term & ((1L << TERM_BITS) - 1);
    }

    public long firstTerm() {
        return (number << TERM_BITS) + 1;
    }

    public int majority() {
        return voters.size() / 2 + 1;
    }

    public Optional<MemberId> voter(@Nullable Address address) {
        return voters.stream().filter(voter -> voter.address().equals(address)).findAny();
    }

    public boolean hasVoterNamed(String name) {
        return voters.stream().anyMatch(voter -> voter.name().equals(name));
    }

    public SortedSet<String> voterNames() {
        return Collections.unmodifiableSortedSet(
                new TreeSet<>(voters.stream().map(MemberId::name).toList()));
    }

    /** Returns the next generation, with one more voter. It replaces an earlier disk of the same member. */
    public Generation with(MemberId voter) {
        List<MemberId> next = new ArrayList<>(without(voter.name()).voters);
        next.add(voter);
        return new Generation(number + 1, next);
    }

    /** Returns the next generation, without the voter of this name. */
    public Generation without(String name) {
        return new Generation(
                number + 1,
                voters.stream().filter(voter -> !voter.name().equals(name)).toList());
    }

    /** Returns this generation with one of its voters as the first leader. */
    public Generation ledBy(MemberId leader) {
        List<MemberId> reordered = new ArrayList<>(voters);
        Collections.swap(reordered, 0, reordered.indexOf(leader));
        return new Generation(number, reordered);
    }

    /** Returns the number and the Raft IDs of the voters as text, separated by spaces. */
    public byte[] encode() {
        return voters.stream()
                .map(MemberId::raftId)
                .collect(Collectors.joining(" ", number + " ", ""))
                .getBytes(UTF_8);
    }

    public static Generation decode(byte[] bytes) {
        String[] words = new String(bytes, UTF_8).strip().split(" ", -1);
        return new Generation(
                Long.parseLong(words[0]),
                Arrays.stream(words).skip(1).map(MemberId::parse).toList());
    }
}
