package io.wgfabric.scale.bench;

import io.wgfabric.api.Role;
import io.wgfabric.simulation.cluster.FabricCluster;
import java.time.Duration;
import java.util.List;

/**
 * Whole joins per second beside etcd's puts: the token verified and its use counted, IPv4 and IPv6 addresses given, a
 * certificate issued, the configuration signed, all of it on the disks of a majority. Three members each, mutual TLS
 * between them, the client another process at the leader: over HTTPS with one connection kept, over HTTPS with a new
 * connection for each join, over HTTPS to embedded managers in the JDK's server, and through the library in the leader's process behind a plaintext front.
 *
 * <p>The topology is the hub's, in which the configuration of a peer does not grow with the peers that there are; in a
 * mesh ({@code -Dbench.topology=mesh}) it does.
 */
public final class Joins {
    private static final String ETCD = "etcd puts";

    private Joins() {}

    /** All that was measured. */
    record Result(String machine, String etcd, int seconds, List<SideBySide.Figure> figures) {}

    /** {@code -Dbench.rounds=}, {@code -Dbench.seconds=} and {@code -Dbench.warmup=} (seconds) change the length; {@code -Dbench.tier=4} gives managers Java's second compiler too. */
    public static void main(String[] arguments) throws Exception {
        int seconds = Run.number("seconds", 6);
        try (Run run = Run.begin("joins")) {
            try (FabricCluster managers = FabricCluster.of(3, 0)
                            .withEngine(FabricCluster.Engine.PROCESS)
                            .withJvmOptions(List.of(
                                    "-XX:+UseSerialGC",
                                    "-Xms512m",
                                    "-Xmx512m",
                                    "-XX:TieredStopAtLevel=" + Run.number("tier", 1)))
                            .start();
                    Members library = Members.of(run, Members.onLoopback(), JoinMember.class);
                    Members etcd = Members.etcd(run, Members.onLoopback());
                    SideBySide systems = new SideBySide(run, List.of(1, 64))) {
                managers.runCliJson("mesh", "set", "--topology", System.getProperty("bench.topology", "hub"));
                String leader = managers.leader().apiAddress();
                String token = managers.createToken(Role.PEER, 0).text();
                systems.connect("join, HTTPS kept", "https", leader, token);
                systems.connect("join, HTTPS new", "connect", leader, token);
                try (FrontClient front = new FrontClient(MemberPlan.address(library.leader()))) {
                    String own =
                            front.ask(Front.STATUS, "", Duration.ofSeconds(10)).split(" ", -1)[2];
                    systems.connect(
                            "join, embedded",
                            "https",
                            library.leader().replaceFirst(":\\d+$", ":" + JoinMember.PORT),
                            own);
                }
                systems.connect("join, library", "library", library.leader());
                systems.connect(ETCD, "etcd", etcd.leader());
                systems.measure(Run.number("rounds", 3), seconds, Run.number("warmup", 6));
                run.show(systems.table("done", List.of(ETCD)));
                Run.say(
                        "Medians over rounds of %d s, in slices of 2 s taken in turn. Synced to disk, mutual TLS between"
                                + " members. %s",
                        seconds, run.machine());
                run.write(new Result(run.machine(), Members.etcdVersion(), seconds, systems.figures()));
            }
        }
    }
}
