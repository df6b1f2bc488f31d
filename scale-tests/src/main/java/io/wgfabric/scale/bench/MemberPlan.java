package io.wgfabric.scale.bench;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The plan of a member, which its process gets as arguments.
 *
 * @param peers the address of each member, in the order of {@link #id}
 * @param number the place of this one among them
 * @param front the address at which clients reach it
 * @param keys the folder of the certificate authority
 */
record MemberPlan(List<InetSocketAddress> peers, int number, InetSocketAddress front, Path data, Path keys) {

    static String id(int number) {
        return String.valueOf((char) ('a' + number));
    }

    String id() {
        return id(number);
    }

    InetSocketAddress bind() {
        return peers.get(number);
    }

    List<String> arguments() {
        List<String> arguments =
                new ArrayList<>(List.of(Integer.toString(number), text(front), data.toString(), keys.toString()));
        peers.forEach(peer -> arguments.add(text(peer)));
        return arguments;
    }

    static MemberPlan parse(String[] arguments) {
        List<InetSocketAddress> peers = new ArrayList<>();
        for (int i = 4; i < arguments.length; i++) {
            peers.add(address(arguments[i]));
        }
        return new MemberPlan(
                List.copyOf(peers),
                Integer.parseInt(arguments[0]),
                address(arguments[1]),
                Path.of(arguments[2]),
                Path.of(arguments[3]));
    }

    static String text(InetSocketAddress address) {
        return address.getAddress().getHostAddress() + ":" + address.getPort();
    }

    static InetSocketAddress address(String text) {
        int colon = text.lastIndexOf(':');
        return new InetSocketAddress(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }
}
