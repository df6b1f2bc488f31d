package io.wgfabric.scale.bench;

import java.util.List;

/**
 * Commits per second of three members: our log, jgroups-raft as published, etcd. All sync to disk before they
 * acknowledge and speak mutual TLS between members; the client is another process, connected to the leader over
 * plaintext loopback, with values of 128 bytes, 1 and 64 in flight.
 *
 * <p>The systems differ: the first two have the same small TCP front and keep a counter; etcd has gRPC, is asked
 * through jetcd, and keeps a multi-version store. The systems run side by side and are measured in turn, 2 s each, so
 * that what else the machine does hits all of them; the ratios are of the same round.
 */
public final class Commits {
    private static final String STOCK = "jgroups-raft";
    private static final String ETCD = "etcd";

    private Commits() {}

    /** All that was measured. */
    record Result(String machine, String etcd, int seconds, List<SideBySide.Figure> figures) {}

    /** {@code -Dbench.rounds=}, {@code -Dbench.seconds=} and {@code -Dbench.warmup=} (seconds) change the length. */
    public static void main(String[] arguments) throws Exception {
        int seconds = Run.number("seconds", 10);
        try (Run run = Run.begin("commits")) {
            try (Members ours = Members.of(run, Members.onLoopback(), OurMember.class);
                    Members stock = Members.of(run, Members.onLoopback(), StockMember.class);
                    Members etcd = Members.etcd(run, Members.onLoopback());
                    SideBySide systems = new SideBySide(run, List.of(1, 64))) {
                systems.connect("ours", "front", ours.leader());
                systems.connect(STOCK, "front", stock.leader());
                systems.connect(ETCD, "etcd", etcd.leader());
                systems.measure(Run.number("rounds", 5), seconds, Run.number("warmup", 10));
                run.show(systems.table("commits", List.of(STOCK, ETCD)));
                Run.say(
                        "Medians over rounds of %d s, in slices of 2 s taken in turn; the ratios are medians of the rounds'"
                                + " ratios. Synced to disk, mutual TLS between members, plaintext loopback to the client."
                                + " %s",
                        seconds, run.machine());
                run.write(new Result(run.machine(), Members.etcdVersion(), seconds, systems.figures()));
            }
        }
    }
}
