package io.wgfabric.agent.internal.firewall;

import io.wgfabric.agent.internal.flows.FlowRecorder.Flow;
import io.wgfabric.agent.internal.flows.FlowRecorder.Window;
import io.wgfabric.agent.internal.system.JsonOutput;
import io.wgfabric.agent.internal.system.NftablesListing;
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
import org.jspecify.annotations.Nullable;

/** Reads the sets of {@link FlowRulesRenderer} from the listing of their table. */
final class FlowSetParser {
    private static final Pattern CURRENT_WINDOW = Pattern.compile("buffer (\\d{1,18}) since (\\d{1,18})");
    private static final Pattern SET_NAME =
            Pattern.compile("(?:seen|counts|exceeded|overflow)_(allowed|denied)_ipv._(\\d+)");
    private static final Map<String, Protocol> PROTOCOLS =
            Map.of("6", Protocol.TCP, "17", Protocol.UDP, "1", Protocol.ICMP, "58", Protocol.ICMP);

    private FlowSetParser() {}

    /** Returns the window that the listed rules add to, with its start. It is empty if they record no flows. */
    static Window parseCurrent(NftablesListing listing, PacketFilter.Config config) {
        Matcher current = listing.objects("rule")
                .map(rule -> CURRENT_WINDOW.matcher(JsonOutput.text(rule, "comment")))
                .filter(Matcher::matches)
                .findFirst()
                .orElse(null);
        if (current == null) {
            return Window.EMPTY;
        }
        Window found = parse(listing, Long.parseLong(current.group(1)), config);
        return new Window(
                found.flows(),
                found.overflows(),
                found.lost(),
                TimeUnit.MILLISECONDS.toNanos(Long.parseLong(current.group(2))));
    }

    static Window parse(NftablesListing listing, long buffer, PacketFilter.Config config) {
        Long lost = listing.counters().get("lost_" + buffer);
        if (lost == null) {
            return Window.LOST;
        }
        Map<Key, Long> connections = new HashMap<>();
        listing.objects("set").forEach(set -> {
            Matcher name = SET_NAME.matcher(JsonOutput.text(set, "name"));
            if (name.matches() && name.group(2).equals(Long.toString(buffer))) {
                boolean allowed = name.group(1).equals("allowed");
                NftablesListing.elements(
                                set, element -> Map.entry(Key.of(allowed, element.fields()), element.packets()))
                        .forEach(entry -> connections.merge(entry.getKey(), entry.getValue(), Long::sum));
            }
        });
        List<Flow> flows = new ArrayList<>();
        Map<Address, Long> overflows = new HashMap<>();
        connections.forEach((key, count) -> {
            Address destination = key.destination();
            Protocol protocol = PROTOCOLS.get(key.protocol());
            if (destination == null || protocol == null) {
                overflows.merge(address(key.source(), config), Math.max(1, count), Long::sum);
            } else {
                flows.add(new Flow(
                        address(key.source(), config),
                        address(destination, config),
                        protocol,
                        key.port(),
                        key.allowed(),
                        count));
            }
        });
        return new Window(flows, overflows, lost, null);
    }

    /** The element of a set. It has only a source if that source has exceeded its share of flows. */
    private record Key(
            boolean allowed, Address source, @Nullable Address destination, String protocol, int port) {
        static Key of(boolean allowed, List<String> fields) {
            return switch (fields.size()) {
                case 1 -> new Key(allowed, Address.parse(fields.get(0)), null, "", 0);
                case 4 ->
                    new Key(
                            allowed,
                            Address.parse(fields.get(0)),
                            Address.parse(fields.get(1)),
                            fields.get(2),
                            Integer.parseInt(fields.get(3)));
                default -> throw new IllegalArgumentException("unexpected number of fields");
            };
        }
    }

    /** Replaces an address that all gateways share, and that therefore names no node, with this gateway's own. */
    private static Address address(Address address, PacketFilter.Config config) {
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
