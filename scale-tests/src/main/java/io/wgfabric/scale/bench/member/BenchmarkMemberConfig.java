package io.wgfabric.scale.bench.member;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The configuration of one benchmark cluster member, passed to its process as arguments.
 *
 * @param peers the addresses of all members, in {@link #id} order
 * @param index this member's position in {@code peers}
 * @param clientAddress the address on which it serves clients
 * @param keyDirectory the directory of the CA
 */
public record BenchmarkMemberConfig(
        List<InetSocketAddress> peers,
        int index,
        InetSocketAddress clientAddress,
        Path dataDirectory,
        Path keyDirectory) {

    public static String id(int index) {
        return String.valueOf((char) ('a' + index));
    }

    public String id() {
        return id(index);
    }

    InetSocketAddress bindAddress() {
        return peers.get(index);
    }

    public List<String> toArguments() {
        List<String> arguments = new ArrayList<>(List.of(
                Integer.toString(index),
                formatAddress(clientAddress),
                dataDirectory.toString(),
                keyDirectory.toString()));
        peers.forEach(peer -> arguments.add(formatAddress(peer)));
        return arguments;
    }

    public static BenchmarkMemberConfig parse(String[] arguments) {
        List<InetSocketAddress> peers = new ArrayList<>();
        for (int i = 4; i < arguments.length; i++) {
            peers.add(parseAddress(arguments[i]));
        }
        return new BenchmarkMemberConfig(
                List.copyOf(peers),
                Integer.parseInt(arguments[0]),
                parseAddress(arguments[1]),
                Path.of(arguments[2]),
                Path.of(arguments[3]));
    }

    public static String formatAddress(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }

    public static InetSocketAddress parseAddress(String text) {
        int colon = text.lastIndexOf(':');
        return new InetSocketAddress(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }
}
