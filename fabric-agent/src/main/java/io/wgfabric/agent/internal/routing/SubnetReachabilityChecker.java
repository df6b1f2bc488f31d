package io.wgfabric.agent.internal.routing;

import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.util.List;

/** Checks whether a subnet router can still reach the subnets that it advertises. */
public final class SubnetReachabilityChecker {
    private static final ProcessRunner RUNNER = new ProcessRunner(List.of());

    private SubnetReachabilityChecker() {}

    /**
     * Returns the subnets that this host cannot reach. For these, the kernel's main routing table has no route, or only
     * routes whose link is down. The default route is ignored, because it remains when the subnet's cable is unplugged.
     * Blocks like {@code WireGuardBackend}.
     */
    public static List<Prefix> unreachable(List<Prefix> subnets) {
        return subnets.stream().filter(subnet -> !isReachable(subnet)).toList();
    }

    private static boolean isReachable(Prefix subnet) {
        List<String> queries = List.of("route show root " + subnet, "route show match " + subnet);
        String output = Iproute2Client.runJsonBatch(RUNNER, List.of(subnet.isV4() ? "-4" : "-6"), queries)
                .text();
        return HostRoute.list(JsonOutput.entries(output), subnet.isV4()).stream()
                .anyMatch(route -> route.isUnicast() && route.destination().length() > 0 && !route.isLinkDown());
    }
}
