package io.wgfabric.cli.userspace;

import java.util.ArrayList;
import java.util.List;

/** The stored values of the options that open ports. */
record ListenerSettings(List<String> socks5, List<String> httpProxy, List<String> forward, List<String> expose) {
    static final ListenerSettings NONE = new ListenerSettings(List.of(), List.of(), List.of(), List.of());

    /** @throws IllegalArgumentException if a value is malformed */
    List<ListenerSpec> parse() {
        List<ListenerSpec> specs = new ArrayList<>();
        socks5.forEach(text -> specs.add(ListenerSpec.parse(ListenerSpec.Kind.SOCKS5, text)));
        httpProxy.forEach(text -> specs.add(ListenerSpec.parse(ListenerSpec.Kind.HTTP_PROXY, text)));
        forward.forEach(text -> specs.add(ListenerSpec.parse(ListenerSpec.Kind.FORWARD, text)));
        expose.forEach(text -> specs.add(ListenerSpec.parse(ListenerSpec.Kind.EXPOSE, text)));
        return specs;
    }
}
