package io.wgfabric.jgroups.lines;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes go on when machines are pulled from the network without a word. The limit is far above what a quiet machine
 * needs, and below what is lost if a dead connection holds up a living one, which is all the time; {@link PartitionSweepTest}
 * measures.
 */
@Tag("partitions")
class LostLinesTest {
    private static final Duration LIMIT = Duration.ofSeconds(8);

    /**
     * A time that is longer than JGroups waits before it changes its view: what a changed view closes must hold up
     * nobody either.
     */
    private static final Duration LONG = Duration.ofSeconds(14);

    @BeforeEach
    void namespaces() {
        assertEquals(Optional.empty(), Lines.whyNot());
    }

    private static void passed(Round... rounds) {
        assertEquals(
                List.of(), Stream.of(rounds).filter(round -> !round.passed()).toList());
    }

    @Test
    void pulledMachinesHoldUpNobody_andCountAgainOnceTheyAreBack(@TempDir Path directory) throws Exception {
        try (Site site = Site.open(directory, 3)) {
            Round follower = site.lose(Line.of(Round.FOLLOWER, 3), LONG, LIMIT);
            Duration back = site.heal();
            // The two that are left need the lines that were dead just now.
            Round leader = site.lose(Line.of(Round.LEADER, 3), LONG, LIMIT);
            passed(follower, leader);
            assertTrue(back.compareTo(LIMIT) < 0, "a healed line was used again after " + back);
        }
    }

    /** The other three reach each other, and the coordinator still reaches one of them. */
    @Test
    void coordinatorOfJGroupsIsNoMoreThanAnyFollower(@TempDir Path directory) throws Exception {
        try (Site site = Site.open(directory, 4)) {
            passed(site.lose(List.of(new Line(1, 2), new Line(2, 3)), LONG, LIMIT));
        }
    }
}
