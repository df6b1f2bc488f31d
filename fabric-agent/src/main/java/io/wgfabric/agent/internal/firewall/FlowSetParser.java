package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.flows.FlowRecorder.Flow;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.PortRange.Protocol;
import io.wgfabric.api.net.Prefix;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the sets of {@link FlowRulesRenderer} from the numeric listing of their table. */
final class FlowSetParser {
    private static final Pattern CURRENT_WINDOW = Pattern.compile("comment \"buffer (\\d+) since (\\d+)\"");
    private static final Pattern SET =
            Pattern.compile("set (seen|counts|exceeded|overflow)_(allowed|denied)_ipv._(\\d+) \\{[^{}]*\\{([^}]*)}");
    private static final Map<String, Protocol> PROTOCOLS =
            Map.of("6", Protocol.TCP, "17", Protocol.UDP, "1", Protocol.ICMP, "58", Protocol.ICMP);

    private FlowSetParser() {}

    /** Returns the window that the listed rules add to, with its start. It is empty if they record no flows. */
    static Window parseCurrent(String listing, PacketFilter.Config config) {
        Matcher current = CURRENT_WINDOW.matcher(listing);
        if (!current.find()) {
            return Window.EMPTY;
        }
        Window found = parse(listing, Long.parseLong(current.group(1)), config);
        return new Window(
                found.flows(),
                found.overflows(),
                found.lost(),
                TimeUnit.MILLISECONDS.toNanos(Long.parseLong(current.group(2))));
    }

    static Window parse(String listing, long buffer, PacketFilter.Config config) {
        Matcher lost = Pattern.compile("counter lost_" + buffer + " \\{\\s*packets (\\d+)")
                .matcher(listing);
        if (!lost.find()) {
            return Window.LOST;
        }
        Map<String, Long> connections = new HashMap<>();
        SET.matcher(listing)
                .results()
                .filter(set -> Long.parseLong(set.group(3)) == buffer)
                .forEach(set -> {
                    for (String element : set.group(4).split(",", -1)) {
                        String[] parts = element.strip().split(" counter packets | bytes ", -1);
                        connections.merge(
                                set.group(2) + " . " + parts[0],
                                parts.length > 1 ? Long.parseLong(parts[1]) : 0,
                                Long::sum);
                    }
                });
        List<Flow> flows = new ArrayList<>();
        Map<Address, Long> overflows = new HashMap<>();
        connections.forEach((key, count) -> {
            String[] fields = key.split(" \\. ", -1);
            Protocol protocol = fields.length > 2 ? PROTOCOLS.get(fields[3]) : null;
            if (protocol == null) {
                overflows.merge(address(fields[1], config), Math.max(1, count), Long::sum);
            } else {
                flows.add(new Flow(
                        address(fields[1], config),
                        address(fields[2], config),
                        protocol,
                        Integer.parseInt(fields[4]),
                        fields[0].equals("allowed"),
                        count));
            }
        });
        return new Window(flows, overflows, Long.parseLong(lost.group(1)), null);
    }

    /** Replaces an address that all gateways share, and that therefore names no node, with this gateway's own. */
    private static Address address(String text, PacketFilter.Config config) {
        Address address = Address.parse(text);
        if (!config.gatewayAddresses().contains(address.toPrefix())) {
            return address;
        }
        return config.addresses().stream()
                .map(Prefix::address)
                .filter(own -> own.isV4() == address.isV4())
                .findFirst()
                .orElse(address);
    }
}
