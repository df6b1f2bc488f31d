package io.wgfabric.agent.internal.routing;

import io.wgfabric.agent.internal.system.ProcessRunner;
import io.wgfabric.api.net.Prefix;
import java.nio.charset.StandardCharsets;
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
        String queries = "route show root " + subnet + "\nroute show match " + subnet + "\n";
        List<String> command = List.of("ip", subnet.isV4() ? "-4" : "-6", "-batch", "-");
        String routes =
                RUNNER.run(command, queries.getBytes(StandardCharsets.US_ASCII)).text();
        return routes.lines().anyMatch(route -> route.matches("[0-9a-f]*[.:].*") && !route.contains(" linkdown"));
    }
}
