package io.wgfabric.raft.scenario;

import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.election.BaseElection;
import org.jspecify.annotations.Nullable;

/** A jgroups-raft ELECTION protocol whose voting rounds are triggered by the test. It has no voting thread. */
final class ManuallySteppedElectionProtocol extends ELECTION {
    private boolean voting;
    private boolean stopRequested;
    private Runnable onVotesRequested = () -> {};

    ManuallySteppedElectionProtocol() {
        setId(ClassConfigurator.getProtocolId(ELECTION.class));
    }

    @Override
    public synchronized boolean isVotingThreadRunning() {
        return voting;
    }

    @Override
    public synchronized BaseElection startVotingThread() {
        if (!voting) {
            voting = true;
            stopRequested = false;
        }
        return this;
    }

    @Override
    public synchronized BaseElection stopVotingThread() {
        stopRequested = voting;
        return this;
    }

    /** Runs one round of voting. Calls the hook while votes are in flight. Does nothing if voting is inactive. */
    void runRound(Runnable hook) {
        if (voting && stopRequested && (!isMajorityAvailable() || raft.leader() != null)) {
            voting = false; // mirrors the check at the start of runVotingProcess()
        }
        if (!voting) {
            return;
        }
        onVotesRequested = hook;
        runVotingProcess();
        onVotesRequested = () -> {};
        boolean elected = raft.leader() != null && view.containsMember(raft.leader());
        if (elected || !isMajorityAvailable()) {
            voting = false; // runVotingProcess() would have stopped the thread
        }
    }

    @Nullable View currentView() {
        return view;
    }

    boolean hasMajorityInView() {
        return isMajorityAvailable();
    }

    @Override
    protected void sendVoteRequest(long term) {
        super.sendVoteRequest(term);
        Runnable hook = onVotesRequested;
        onVotesRequested = () -> {};
        hook.run();
    }
}
