package io.wgfabric.simulation.simulator;

import io.wgfabric.jgroups.raft.PersistentRaftState;
import io.wgfabric.jgroups.raft.RaftEffects;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A member of the simulated Raft cluster, with a disk and, while it is up, a process. */
final class SimulatedRaftMember {

    /** A task that runs inside a simulated process and may crash it. */
    interface ProcessTask {
        void run(SimulatedProcess process) throws IOException;
    }

    /**
     * The possible speeds of a member's clock, where 8 is the speed of real time. Most are accurate. A slow clock keeps
     * a deposed leader active long after a new election.
     */
    private static final int[] CLOCK_RATES = {1, 2, 4, 8, 8, 8, 8, 8};

    private final String id;
    private final SimulatedCluster cluster;
    private final boolean initialVoter;
    private final CrashTrigger crashTrigger = new CrashTrigger();
    private final long seed;

    private SimulatedDisk disk;
    /** The speed of this member's clock, where 8 is the speed of real time. Safety must not depend on clocks. */
    private int clockRate;
    /** The member's local time when its clock speed last changed. */
    private long localBaseMillis;

    private long globalBaseMillis;

    /** The offset of the wall clock from the true time; negative if it is behind. */
    private Duration clockSkew = Duration.ZERO;

    private DurabilityChecker durable = new DurabilityChecker();
    /** The records of what this member's erased disks held, which still counts toward earlier commits. */
    private final List<DurabilityChecker> wipedDisks = new ArrayList<>();
    /** The ID under which the one-vote-per-term check tracks this member. It changes with each new disk. */
    private String voterId;

    private @Nullable SimulatedProcess process;
    private @Nullable RaftEffects inFlightEffects;
    private boolean wasStarted;
    private boolean lost;
    private int startCount;

    SimulatedRaftMember(String id, SimulatedCluster cluster, boolean initialVoter, long seed) {
        this.id = id;
        this.cluster = cluster;
        this.initialVoter = initialVoter;
        this.seed = seed;
        clockRate = CLOCK_RATES[(int) (seed & 7)];
        disk = new SimulatedDisk(id, crashTrigger, cluster.trace());
        voterId = id;
    }

    String id() {
        return id;
    }

    /** Returns the member's local monotonic time in milliseconds. */
    long now() {
        return localBaseMillis + (cluster.now() - globalBaseMillis) * clockRate / 8;
    }

    /** Sets whether the clock runs at the true rate or at the member's own rate. */
    void setClockAccurate(boolean accurate) {
        localBaseMillis = now();
        globalBaseMillis = cluster.now();
        clockRate = accurate ? 8 : CLOCK_RATES[(int) (seed & 7)];
    }

    /** Returns the offset of the wall clock from the true time; negative if it is behind. */
    Duration clockSkew() {
        return clockSkew;
    }

    void setClockSkew(Duration skew) {
        clockSkew = skew;
    }

    long nanos() {
        return now() * 1_000_000;
    }

    /**
     * Returns the ID under which the one-vote-per-term check tracks this member. A member with a wiped disk has
     * forgotten its votes and may vote again.
     */
    String voterId() {
        return voterId;
    }

    boolean shouldBootstrap() {
        return initialVoter && !wasStarted && wipedDisks.isEmpty();
    }

    SimulatedDisk disk() {
        return disk;
    }

    CrashTrigger crashTrigger() {
        return crashTrigger;
    }

    DurabilityChecker durable() {
        return durable;
    }

    /** Returns whether the entry is on this member's disk or was on one that has been wiped. */
    boolean everStored(long index, long term) {
        return durable.contains(index, term) || wipedDisks.stream().anyMatch(wiped -> wiped.contains(index, term));
    }

    boolean isUp() {
        return process != null;
    }

    /** Records the Raft core's output (writes and messages) that is being executed, or null once it is done. */
    void setInFlightEffects(@Nullable RaftEffects effects) {
        inFlightEffects = effects;
    }

    @Nullable RaftEffects inFlightEffects() {
        return inFlightEffects;
    }

    /** Returns whether the member's disk is permanently lost. */
    boolean isLost() {
        return lost;
    }

    /** Returns whether the member's disk still holds all acknowledged state that the cluster relies on. */
    boolean isIntact() {
        return !lost && !durable.isOnProbation();
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    int startCount() {
        return startCount;
    }

    /** Checks the recovered state against the acknowledged state. The first start is accepted as the baseline. */
    void verifyRestored(PersistentRaftState restored) {
        if (wasStarted) {
            durable = durable.verifyRestored(id, restored, inFlightEffects);
        } else {
            durable.recordHardState(new RaftEffects.HardState(restored.term(), restored.vote(), restored.probation()));
            durable.append(restored.entries());
        }
        wasStarted = true;
        inFlightEffects = null;
    }

    /** Starts the process. It may crash during startup, before its n-th write, sync or message send. */
    void start(int crashPoint, SplittableRandom random) {
        if (process != null || lost) {
            return;
        }
        startCount++;
        crashTrigger.arm(crashPoint);
        try {
            process = new SimulatedProcess(this, cluster, seed + startCount);
        } catch (SimulatedCrashError | SimulatedDiskException | SimulatedProcess.HaltedException e) {
            cluster.trace().add("no start");
            if (random.nextBoolean()) {
                disk.losePower(random);
            }
        } catch (IOException e) {
            throw new InvariantViolationException(id + " failed to start: " + e.getMessage(), e);
        } finally {
            crashTrigger.arm(0);
        }
    }

    /** Runs a task in the process. If the process crashes, a power failure may follow. */
    void run(int crashPoint, SplittableRandom random, ProcessTask task) {
        SimulatedProcess running = process;
        if (running == null) {
            return;
        }
        crashTrigger.arm(crashPoint);
        try {
            task.run(running);
        } catch (SimulatedCrashError | SimulatedDiskException e) {
            crash(random.nextBoolean(), random);
        } catch (SimulatedProcess.HaltedException e) {
            if (!(e.getCause() instanceof SimulatedDiskException)) {
                throw new InvariantViolationException(id + " halted unexpectedly: " + e.getCause(), e);
            }
            crash(random.nextBoolean(), random);
        } catch (IOException e) {
            throw new InvariantViolationException(id + " halted unexpectedly: " + e, e);
        } finally {
            crashTrigger.arm(0);
        }
    }

    /** Crashes the process if it is running, and optionally simulates a power failure. */
    void crash(boolean powerFailure, SplittableRandom random) {
        SimulatedProcess running = process;
        if (running != null) {
            process = null;
            cluster.onCrash(this);
        }
        if (powerFailure) {
            disk.losePower(random);
        }
    }

    /**
     * Destroys the disk permanently. Its entries still count as stored; otherwise any disk loss would be a violation.
     */
    void destroyDisk(SplittableRandom random) {
        crash(false, random);
        lost = true;
    }

    /** Replaces the disk with an empty one. */
    void wipe(SplittableRandom random) {
        crash(false, random);
        wipedDisks.add(durable);
        durable = new DurabilityChecker();
        wasStarted = false;
        voterId += "'";
        disk = new SimulatedDisk(id, crashTrigger, cluster.trace());
    }
}
