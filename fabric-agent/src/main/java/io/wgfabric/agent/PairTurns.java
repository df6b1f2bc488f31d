package io.wgfabric.agent;

import io.wgfabric.api.NodeId;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.PairReport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Chooses the pairs that a heartbeat reports, so that it stays short: those that have changed, and all in their turn,
 * for a manager that has missed something. Managers let the ages of handshakes grow by themselves. Confined to one thread.
 */
final class PairTurns {
    /** The heartbeats in which all pairs have their turn, unless they are too many. */
    static final int ROUND = 4;

    private Map<NodeId, PairReport> told = new HashMap<>();
    private int at;

    /**
     * @param all in an order that stays
     * @param rested whether heartbeats were left out before this one; it then stands for a whole round
     */
    List<PairReport> next(List<PairReport> all, boolean rested) {
        int size = all.size();
        int from = size == 0 ? 0 : at % size;
        List<PairReport> inTurn = new ArrayList<>(all);
        Collections.rotate(inTurn, -from);
        int turn = rested ? size : (size + ROUND - 1) / ROUND;
        List<PairReport> next = new ArrayList<>(inTurn.subList(0, turn));
        inTurn.subList(turn, size).stream().filter(this::isNews).forEach(next::add);
        if (next.size() > Heartbeat.MAX_PAIRS) {
            // With so much to tell, the turns alone see to it that no pair is left out for ever.
            turn = Heartbeat.MAX_PAIRS;
            next = inTurn.subList(0, turn);
        }
        at = from + turn;
        Map<NodeId, PairReport> known = new HashMap<>();
        all.stream().filter(pair -> !isNews(pair)).forEach(pair -> known.put(pair.other(), pair));
        next.forEach(pair -> known.put(pair.other(), pair));
        told = known;
        return next;
    }

    /** Whether a pair has another path than managers were told, or has shaken hands since. */
    private boolean isNews(PairReport now) {
        PairReport before = told.get(now.other());
        if (before == null) {
            return true;
        }
        Long old = before.handshakeSeconds();
        Long age = now.handshakeSeconds();
        return !Objects.equals(before.via(), now.via()) || (old == null ? age != null : age == null || age < old);
    }
}
