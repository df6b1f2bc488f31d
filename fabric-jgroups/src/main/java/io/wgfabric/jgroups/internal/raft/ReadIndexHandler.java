package io.wgfabric.jgroups.internal.raft;

import io.wgfabric.jgroups.internal.membership.Generation;
import io.wgfabric.jgroups.internal.raft.ControlMessage.ReadIndexRequest;
import io.wgfabric.jgroups.internal.raft.ControlMessage.ReadIndexResponse;
import io.wgfabric.jgroups.internal.raft.ControlMessage.TermCheck;
import io.wgfabric.jgroups.internal.raft.ControlMessage.TermConfirmation;
import io.wgfabric.jgroups.internal.raft.PendingRequests.Request;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jgroups.Address;

/**
 * Linearizable reads without a disk write (ReadIndex, Raft dissertation section 6.4). The read-only requests of
 * jgroups-raft cannot be used, because they commit pending entries without a quorum.
 *
 * <p>A member asks the leader for its commit index. The leader answers once a majority has confirmed, after the request
 * arrived, that it is still in the leader's term. The read completes when the member has applied that index. Reads that
 * arrive while a request is in flight share the next one.
 */
final class ReadIndexHandler {
    private record ConfirmedRead(Request request, long index) {}

    /** A member's request on the leader. It needs confirmations of this round or a later one. */
    private record Query(long id, long round) {}

    private final HardenedRaft raft;
    private final StateMachineAdapter machine;
    private final RaftTiming timing;

    // As the reader.
    private final List<Request> waiting = new ArrayList<>();
    private final List<Request> inFlight = new ArrayList<>();
    private final List<ConfirmedRead> confirmed = new ArrayList<>();
    private long requestId = new SecureRandom().nextLong();
    private long requestTerm;
    private long retryDeadline;

    // As the leader. Rounds keep increasing across terms.
    private final Map<Address, Query> queries = new HashMap<>();
    private final Map<Address, Long> confirmedRounds = new HashMap<>();
    private long round;
    private long roundTerm;
    private boolean needsRound;

    ReadIndexHandler(HardenedRaft raft, StateMachineAdapter machine, RaftTiming timing) {
        this.raft = raft;
        this.machine = machine;
        this.timing = timing;
    }

    void read(Request request) {
        waiting.add(request);
    }

    void onResponse(ReadIndexResponse response) {
        if (response.id() == requestId) {
            inFlight.forEach(request -> confirmed.add(new ConfirmedRead(request, response.index())));
            inFlight.clear();
        }
    }

    /** A repeated request keeps its round, or a link that is slower than the retries would never complete one. */
    void onRequest(Address reader, ReadIndexRequest request) {
        if (raft.isLeader()) {
            forgetEarlierTerm();
            Query previous = queries.get(reader);
            if (previous == null || previous.id() != request.id()) {
                queries.put(reader, new Query(request.id(), round + 1));
            }
            needsRound = true;
        }
    }

    void onCheck(Address leader, TermCheck check) {
        if (check.term() == raft.currentTerm()) {
            raft.down(new TermConfirmation(check.term(), check.round()).toMessage(leader));
        }
    }

    void onConfirmation(Address voter, TermConfirmation confirmation) {
        if (confirmation.term() == roundTerm
                && machine.generation().voter(voter).isPresent()) {
            confirmedRounds.merge(voter, confirmation.round(), Math::max);
        }
    }

    void tick() {
        requestIndex();
        answerQueries();
        for (ConfirmedRead read : confirmed) {
            if (read.index() <= raft.commitIndex()) {
                read.request().complete(new byte[0]);
            }
        }
        confirmed.removeIf(read -> read.request().isDone());
    }

    private void requestIndex() {
        waiting.removeIf(Request::isDone);
        inFlight.removeIf(Request::isDone);
        Address leader = raft.leader();
        boolean isNew = inFlight.isEmpty();
        if (leader == null || (isNew && waiting.isEmpty())) {
            return;
        }
        if (isNew) {
            inFlight.addAll(waiting);
            waiting.clear();
            requestId++;
        }
        if (isNew || requestTerm != raft.currentTerm() || timing.pollDeadline(retryDeadline)) {
            requestTerm = raft.currentTerm();
            retryDeadline = timing.scheduleIn(timing.electionTimeout() / 2);
            raft.down(new ReadIndexRequest(requestId).toMessage(leader));
        }
    }

    private void forgetEarlierTerm() {
        if (roundTerm != raft.currentTerm() || !raft.isLeader()) {
            roundTerm = raft.currentTerm();
            queries.clear();
            confirmedRounds.clear();
        }
    }

    private void answerQueries() {
        forgetEarlierTerm();
        if (queries.isEmpty() || !raft.isEstablishedLeader()) {
            return;
        }
        if (needsRound) {
            needsRound = false;
            raft.down(new TermCheck(roundTerm, ++round).toMessage(null));
        }
        Generation generation = machine.generation();
        Map.copyOf(queries).forEach((reader, query) -> {
            long confirmations = confirmedRounds.values().stream()
                    .filter(confirmedRound -> confirmedRound >= query.round())
                    .count();
            if (confirmations + 1 >= generation.majority()) {
                queries.remove(reader);
                raft.down(new ReadIndexResponse(query.id(), raft.commitIndex()).toMessage(reader));
            }
        });
    }
}
