package io.wgfabric.scale.bench.member;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The command-line configuration of one benchmark cluster member. {@code index} is its position in {@code peers}, which
 * lists all members.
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
        return new BenchmarkMemberConfig(
                Stream.of(arguments)
                        .skip(4)
                        .map(BenchmarkMemberConfig::parseAddress)
                        .toList(),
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
