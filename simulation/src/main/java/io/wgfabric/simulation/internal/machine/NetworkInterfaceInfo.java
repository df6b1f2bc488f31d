package io.wgfabric.simulation.internal.machine;

import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The name and addresses of a network interface, excluding link-local addresses. */
public record NetworkInterfaceInfo(String name, List<Address> addresses) {

    public NetworkInterfaceInfo {
        addresses = List.copyOf(addresses);
    }

    /** Parses the output of {@code ip -j addr}. */
    public static List<NetworkInterfaceInfo> parse(String json) {
        List<NetworkInterfaceInfo> interfaces = new ArrayList<>();
        for (JsonNode link : Json.mapper().readTree(json)) {
            List<Address> addresses = new ArrayList<>();
            for (JsonNode info : link.path("addr_info")) {
                if (!info.path("scope").asString("").equals("link")) {
                    addresses.add(Address.parse(info.path("local").asString("")));
                }
            }
            interfaces.add(new NetworkInterfaceInfo(link.path("ifname").asString(""), addresses));
        }
        return interfaces;
    }
}
