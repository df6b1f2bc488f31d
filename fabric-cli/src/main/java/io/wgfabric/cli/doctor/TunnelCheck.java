package io.wgfabric.cli.doctor;

import io.wgfabric.agent.internal.host.PingProber;
import io.wgfabric.api.common.NodeId;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.netmap.Netmap.Member;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Tests whether the local node passes traffic, by pinging a few other nodes at their overlay addresses. */
final class TunnelCheck {
    private static final String CHECK = "tunnel";
    private static final int MAX_TARGETS = 5;

    private TunnelCheck() {}

    /**
     * Passes if any node answers. Returns empty if there is no node to ping.
     *
     * @param expected whether a node should answer; nodes for which that is unknown are absent
     * @param ping sends one ping and returns whether it was answered
     */
    static Optional<DiagnosticResult> run(
            Member self, List<Member> agents, Map<NodeId, Boolean> expected, Predicate<Address> ping) {
        List<Member> targets = agents.stream()
                .filter(member ->
                        !member.id().equals(self.id()) && !member.addresses().isEmpty())
                .filter(member -> expected.getOrDefault(member.id(), true))
                .sorted(Comparator.comparing((Member member) -> !expected.containsKey(member.id()))
                        .thenComparing(member -> member.name().text()))
                .limit(MAX_TARGETS)
                .toList();
        if (targets.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(firstToAnswer(targets, ping)
                .map(member -> DiagnosticResult.ok(CHECK, member.name() + " answers pings through the tunnel"))
                .orElseGet(() -> noAnswer(self, targets, expected)));
    }

    private static DiagnosticResult noAnswer(Member self, List<Member> targets, Map<NodeId, Boolean> expected) {
        String names = targets.stream().map(member -> member.name().text()).collect(Collectors.joining(", "));
        String message = "no node answers pings through the tunnel (tried " + names + ")";
        String remedy = "allow " + self.endpoints().mainPort() + "/udp and "
                + self.endpoints().sparePort() + "/udp on " + self.name()
                + " through firewalls, then check those nodes' firewalls";
        return targets.stream().anyMatch(member -> expected.containsKey(member.id()))
                ? DiagnosticResult.failed(CHECK, message, remedy)
                : DiagnosticResult.warning(CHECK, message, "if they are online, " + remedy);
    }

    private static Optional<Member> firstToAnswer(List<Member> targets, Predicate<Address> ping) {
        ExecutorService executor = Executors.newFixedThreadPool(targets.size());
        try {
            return Optional.of(executor.invokeAny(
                    targets.stream().map(member -> pingTask(member, ping)).toList()));
        } catch (ExecutionException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } finally {
            executor.shutdownNow();
        }
    }

    private static Callable<Member> pingTask(Member member, Predicate<Address> ping) {
        return () -> {
            if (IntStream.range(0, PingProber.ATTEMPTS)
                    .noneMatch(attempt -> ping.test(member.addresses().get(0)))) {
                throw new IOException(member.name() + " does not answer");
            }
            return member;
        };
    }
}
