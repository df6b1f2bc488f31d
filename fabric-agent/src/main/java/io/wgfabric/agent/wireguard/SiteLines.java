package io.wgfabric.agent.wireguard;

import io.wgfabric.api.Prefix;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Finds out whether a router still has a line to the networks behind it. */
public final class SiteLines {
    private static final Commands COMMANDS = new Commands(List.of());

    private SiteLines() {}

    /**
     * Returns the networks into which the main table has no route by a link with a carrier. The default route does not
     * count: it is still there when the cable to the site is pulled. Blocking, as {@link Tunnel}.
     */
    public static List<Prefix> unreachable(List<Prefix> networks) {
        return networks.stream().filter(network -> !isReached(network)).toList();
    }

    private static boolean isReached(Prefix network) {
        String questions = "route show root " + network + "\nroute show match " + network + "\n";
        return COMMANDS.run(
                        List.of("ip", network.isV4() ? "-4" : "-6", "-batch", "-"),
                        questions.getBytes(StandardCharsets.US_ASCII))
                .text()
                .lines()
                .anyMatch(route -> route.matches("[0-9a-f]*[.:].*") && !route.contains(" linkdown"));
    }
}
