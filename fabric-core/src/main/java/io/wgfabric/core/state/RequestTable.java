package io.wgfabric.core.state;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Limits;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RequestId;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * The request table remembers the answer to each request id, so that a repeat gets the first answer. Immutable.
 *
 * <p>An answer makes room only when {@link Limits#MIN_RETAINED_OUTCOMES} newer ones are there and it is older than {@link
 * Limits#OUTCOME_RETENTION}, by the running time, which no clock that is set can stop or hurry. So a repeat within that
 * time is never applied twice, at whatever rate: where the table cannot grow any more ({@link
 * Limits#MAX_RETAINED_OUTCOMES}, 5,000 commands a second for a minute) new commands are refused instead. A repeat that
 * comes later than that may find its answer gone and is a new command; its own preconditions, such as a name that is
 * taken, are all that meets it then. The rule is by the time of the answer and not of the envelope, since every attempt
 * is an envelope of its own.
 *
 * @param order the requests by the revision of the answer
 * @param running the {@linkplain State#running running time} of the newest command; null below level 3, where answers
 *     age by the state's time
 */
public record RequestTable(
        TreePMap<Asked, Answer> answers,
        TreePMap<Long, Asked> order,
        @Nullable Instant running) {

    /** A request id and who used it: nobody can use up the id of another. */
    public record Asked(Actor.Kind kind, String actor, RequestId request) implements Comparable<Asked> {
        static Asked of(Envelope envelope) {
            return new Asked(envelope.actor().kind(), envelope.actor().id(), envelope.request());
        }

        @Override
        public int compareTo(Asked other) {
            int byKind = kind.compareTo(other.kind);
            int byActor = byKind != 0 ? byKind : actor.compareTo(other.actor);
            return byActor != 0 ? byActor : request.compareTo(other.request);
        }
    }

    /**
     * @param fingerprint SHA-256 of who asked and of the command, to tell a repeat from a reused id
     * @param time the running time when the answer was given
     */
    public record Answer(Bytes fingerprint, Outcome outcome, Instant time) {}

    static RequestTable empty() {
        return new RequestTable(TreePMap.empty(), TreePMap.empty(), null);
    }

    public @Nullable Answer find(Asked asked) {
        return answers.get(asked);
    }

    /** Whether there is no room for one more answer at this time. */
    boolean isFull(Instant time) {
        return order.size() >= Limits.MAX_RETAINED_OUTCOMES && !mayForget(order.firstEntry(), time);
    }

    RequestTable plus(Asked asked, Bytes fingerprint, Outcome outcome, Instant time) {
        RequestTable table = new RequestTable(
                answers.plus(asked, new Answer(fingerprint, outcome, time)),
                order.plus(outcome.revision().number(), asked),
                running);
        // Two old answers go for each new one, so that a table that has grown shrinks again, at a bounded cost for each
        // command.
        for (int i = 0; i < 2; i++) {
            Map.Entry<Long, Asked> oldest = table.order.firstEntry();
            if (oldest == null
                    || table.order.size() <= Limits.MIN_RETAINED_OUTCOMES
                    || !table.mayForget(oldest, time)) {
                break;
            }
            table = new RequestTable(
                    table.answers.minus(oldest.getValue()), table.order.minus(oldest.getKey()), running);
        }
        return table;
    }

    RequestTable at(Instant newRunning) {
        return new RequestTable(answers, order, newRunning);
    }

    private boolean mayForget(Map.@Nullable Entry<Long, Asked> oldest, Instant time) {
        Answer answer = oldest == null ? null : answers.get(oldest.getValue());
        return answer == null || !answer.time().plus(Limits.OUTCOME_RETENTION).isAfter(time);
    }
}
