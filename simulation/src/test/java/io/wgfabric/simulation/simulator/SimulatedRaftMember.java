package io.wgfabric.simulation.simulator;

import io.wgfabric.raft.consensus.PersistentRaftState;
import io.wgfabric.raft.consensus.RaftStepOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** A member of the simulated Raft cluster. It always has a disk, but has a process only while running. */
final class SimulatedRaftMember {

    interface ProcessTask {
        void run(SimulatedProcess process) throws IOException;
    }

    /**
     * The possible speeds of a simulated clock. 8 is normal speed and 4 is half speed. A slow clock keeps a deposed
     * leader active for longer.
     */
    private static final int[] CLOCK_RATES = {1, 2, 4, 8, 8, 8, 8, 8};

    private final String id;
    private final SimulatedCluster cluster;
    private final boolean initialVoter;
    final CrashTrigger crashTrigger = new CrashTrigger();
    private final long seed;

    private SimulatedDisk disk;
    private int clockRate;
    private long localBaseMillis;

    private long globalBaseMillis;

    /** The offset of the wall clock from the true time; negative if it is behind. */
    private Duration clockSkew = Duration.ZERO;

    private DurabilityChecker durable = new DurabilityChecker();
    /** This member's stored state before each disk wipe. Used to check that committed entries once reached a quorum. */
    private final List<DurabilityChecker> wipedDisks = new ArrayList<>();
    /**
     * The ID under which the simulator records this member's Raft votes. The simulator checks that each ID votes once
     * per term. The ID changes when a disk wipe erases the member's votes.
     */
    private String voterId;

    private @Nullable SimulatedProcess process;
    private @Nullable RaftStepOutput inFlightEffects;
    private boolean wasStarted;
    private boolean lost;
    private int startCount;

    SimulatedRaftMember(String id, SimulatedCluster cluster, boolean initialVoter, long seed) {
        this.id = id;
        this.cluster = cluster;
        this.initialVoter = initialVoter;
        this.seed = seed;
        clockRate = CLOCK_RATES[(int) (seed & 7)];
        disk = new SimulatedDisk(id, crashTrigger, cluster.trace);
        voterId = id;
    }

    String id() {
        return id;
    }

    long now() {
        return localBaseMillis + (cluster.now() - globalBaseMillis) * clockRate / 8;
    }

    void setClockAccurate(boolean accurate) {
        localBaseMillis = now();
        globalBaseMillis = cluster.now();
        clockRate = accurate ? 8 : CLOCK_RATES[(int) (seed & 7)];
    }

    Duration clockSkew() {
        return clockSkew;
    }

    void setClockSkew(Duration skew) {
        clockSkew = skew;
    }

    long nanos() {
        return now() * 1_000_000;
    }

    String voterId() {
        return voterId;
    }

    boolean shouldBootstrap() {
        return initialVoter && !wasStarted && wipedDisks.isEmpty();
    }

    SimulatedDisk disk() {
        return disk;
    }

    DurabilityChecker durable() {
        return durable;
    }

    boolean everStored(long index, long term) {
        return durable.contains(index, term) || wipedDisks.stream().anyMatch(wiped -> wiped.contains(index, term));
    }

    boolean isUp() {
        return process != null;
    }

    void setInFlightEffects(@Nullable RaftStepOutput effects) {
        inFlightEffects = effects;
    }

    @Nullable RaftStepOutput inFlightEffects() {
        return inFlightEffects;
    }

    boolean isLost() {
        return lost;
    }

    boolean isIntact() {
        return !lost && !durable.isOnProbation();
    }

    @Nullable SimulatedProcess process() {
        return process;
    }

    /** Checks that a restart lost no acknowledged Raft state. {@code restored} was read from disk. */
    void verifyRestored(PersistentRaftState restored) {
        if (wasStarted) {
            durable = durable.verifyRestored(id, restored, inFlightEffects);
        } else {
            durable.recordHardState(
                    new RaftStepOutput.HardState(restored.term(), restored.vote(), restored.probation()));
            durable.append(restored.entries());
        }
        wasStarted = true;
        inFlightEffects = null;
    }

    /** Starts this simulated Raft member. It may crash before write, sync or send number {@code crashPoint}. */
    void start(int crashPoint, SplittableRandom random) {
        if (process != null || lost) {
            return;
        }
        startCount++;
        crashTrigger.arm(crashPoint);
        try {
            process = new SimulatedProcess(this, cluster, seed + startCount);
        } catch (SimulatedCrashError | SimulatedDiskException | SimulatedProcess.HaltedException e) {
            cluster.trace.add("no start");
            if (random.nextBoolean()) {
                disk.losePower(random);
            }
        } catch (IOException e) {
            throw new InvariantViolationException(id + " failed to start: " + e.getMessage(), e);
        } finally {
            crashTrigger.arm(0);
        }
    }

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

    void crash(boolean powerFailure, SplittableRandom random) {
        if (process != null) {
            process = null;
            cluster.onCrash(this);
        }
        if (powerFailure) {
            disk.losePower(random);
        }
    }

    /** Destroys the disk permanently. Its entries still count as stored, or any disk loss would be a violation. */
    void destroyDisk(SplittableRandom random) {
        crash(false, random);
        lost = true;
    }

    void wipe(SplittableRandom random) {
        crash(false, random);
        wipedDisks.add(durable);
        durable = new DurabilityChecker();
        wasStarted = false;
        voterId += "'";
        disk = new SimulatedDisk(id, crashTrigger, cluster.trace);
    }
}
