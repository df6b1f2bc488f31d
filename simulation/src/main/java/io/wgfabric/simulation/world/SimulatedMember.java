package io.wgfabric.simulation.world;

import io.wgfabric.jgroups.raft.PersistentState;
import io.wgfabric.jgroups.raft.RaftEffects;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A member of the world: a disk, and at times a process. */
final class SimulatedMember {

    /** Work that a process does; the process may end by it. */
    interface Work {
        void run(SimulatedProcess process) throws IOException;
    }

    /**
     * The speeds of the members' clocks, in eighths. Most are right; a slow one lets its member lead on while others
     * have long elected another.
     */
    private static final int[] PACES = {1, 2, 4, 8, 8, 8, 8, 8};

    private final String id;
    private final World world;
    private final boolean founder;
    private final Fuse fuse = new Fuse();
    private final long seed;

    private SimulatedDisk disk;
    /** The speed of its clock, in eighths. Nothing that must be safe may rest on clocks. */
    private int pace;
    /** The time that its clock showed when it got this speed, and then the world's time at that moment. */
    private long paceShown;

    private long paceSince;

    /** The difference between its wall clock and the right time; negative if it is behind. */
    private Duration wallError = Duration.ZERO;

    private Holding holding = new Holding();
    /** The data on disks that it lost: it was there in its time, and was counted. */
    private final List<Holding> former = new ArrayList<>();
    /** The name under which it votes: another one with each disk. */
    private String voter;

    private @Nullable SimulatedProcess process;
    private @Nullable RaftEffects unfinished;
    private boolean wasStarted;
    private boolean lost;
    private int starts;

    SimulatedMember(String id, World world, boolean founder, long seed) {
        this.id = id;
        this.world = world;
        this.founder = founder;
        this.seed = seed;
        pace = PACES[(int) (seed & 7)];
        disk = new SimulatedDisk(id, fuse, world.trace());
        voter = id;
    }

    String id() {
        return id;
    }

    /** Returns the time that its clock shows, in milliseconds. */
    long now() {
        return paceShown + (world.now() - paceSince) * pace / 8;
    }

    /** Makes its clock go right from now on, or at its own speed again. */
    void keepTime(boolean right) {
        paceShown = now();
        paceSince = world.now();
        pace = right ? 8 : PACES[(int) (seed & 7)];
    }

    /** Returns how far its wall clock is ahead of the world's; negative where it is behind. */
    Duration wallError() {
        return wallError;
    }

    void setWallError(Duration error) {
        wallError = error;
    }

    long nanos() {
        return now() * 1_000_000;
    }

    /** Returns the name under which it votes. With its disk it lost its votes, and may vote anew. */
    String voter() {
        return voter;
    }

    boolean isFounder() {
        return founder && !wasStarted && former.isEmpty();
    }

    SimulatedDisk disk() {
        return disk;
    }

    Fuse fuse() {
        return fuse;
    }

    Holding holding() {
        return holding;
    }

    /** Returns whether this entry is or was on a disk of its own. */
    boolean had(long index, long term) {
        return holding.holds(index, term) || former.stream().anyMatch(lost -> lost.holds(index, term));
    }

    boolean isUp() {
        return process != null;
    }

    /** Notes the effects that are being carried out; null once that is done. */
    void begin(@Nullable RaftEffects effects) {
        unfinished = effects;
    }

    @Nullable RaftEffects unfinished() {
        return unfinished;
    }

    /** Returns whether its disk is gone for good. */
    boolean isLost() {
        return lost;
    }

    /** Returns whether it has its disk, and on it all that it ever said and that still counts. */
    boolean isIntact() {
        return !lost && !holding.isOnProbation();
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    int starts() {
        return starts;
    }

    /** Compares what a start found with what must be there; the first start is taken as it is. */
    void found(PersistentState restored) {
        if (wasStarted) {
            holding = holding.found(id, restored, unfinished);
        } else {
            holding.vote(new RaftEffects.HardState(restored.term(), restored.vote(), restored.probation()));
            holding.append(restored.entries());
        }
        wasStarted = true;
        unfinished = null;
    }

    /** Starts the process; it may end at once, before its n-th write, sync or message. */
    void start(int fuseLength, SplittableRandom random) {
        if (process != null || lost) {
            return;
        }
        starts++;
        fuse.set(fuseLength);
        try {
            process = new SimulatedProcess(this, world, seed + starts);
        } catch (Crash | DiskError | SimulatedProcess.Halted ended) {
            world.trace().add("no start");
            if (random.nextBoolean()) {
                disk.losePower(random);
            }
        } catch (IOException e) {
            throw new Violation(id + " cannot start: " + e.getMessage(), e);
        } finally {
            fuse.set(0);
        }
    }

    /** Lets the process do something. If it ends by that, the power may fail as well. */
    void run(int fuseLength, SplittableRandom random, Work work) {
        SimulatedProcess running = process;
        if (running == null) {
            return;
        }
        fuse.set(fuseLength);
        try {
            work.run(running);
        } catch (Crash | DiskError ended) {
            end(random.nextBoolean(), random);
        } catch (SimulatedProcess.Halted ended) {
            if (!(ended.getCause() instanceof DiskError)) {
                throw new Violation(id + " halts: " + ended.getCause(), ended);
            }
            end(random.nextBoolean(), random);
        } catch (IOException e) {
            throw new Violation(id + " halts: " + e, e);
        } finally {
            fuse.set(0);
        }
    }

    /** Ends the process, if it runs, and on request with a power failure. */
    void end(boolean power, SplittableRandom random) {
        SimulatedProcess running = process;
        if (running != null) {
            process = null;
            world.ended(this);
        }
        if (power) {
            disk.losePower(random);
        }
    }

    /** Removes the disk for good. What it held still counts as held, or nothing could be lost. */
    void lose(SplittableRandom random) {
        end(false, random);
        lost = true;
    }

    /** Puts an empty disk in place of the old one. */
    void wipe(SplittableRandom random) {
        end(false, random);
        former.add(holding);
        holding = new Holding();
        wasStarted = false;
        voter += "'";
        disk = new SimulatedDisk(id, fuse, world.trace());
    }
}
