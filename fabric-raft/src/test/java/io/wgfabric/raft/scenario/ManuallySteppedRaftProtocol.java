package io.wgfabric.raft.scenario;

import java.util.concurrent.CountDownLatch;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.util.DefaultThreadFactory;
import org.jgroups.util.Runner;

/** The jgroups-raft RAFT protocol, changed only so that the test thread runs its processing loop. */
final class ManuallySteppedRaftProtocol extends RAFT {

    ManuallySteppedRaftProtocol() {
        setId(ClassConfigurator.getProtocolId(RAFT.class));
    }

    @Override
    public void init() throws Exception {
        super.init();
        runner =
                new Runner(new DefaultThreadFactory("parked", true), "parked", ManuallySteppedRaftProtocol::park, null);
    }

    private static void park() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs one iteration of the jgroups-raft event loop. It runs all queued work, or else the idle tasks. */
    void runOneIteration() {
        processQueue();
    }

    boolean hasWork() {
        return processingQueueSize() > 0;
    }

    void stopParked() {
        runner.stop();
    }
}
