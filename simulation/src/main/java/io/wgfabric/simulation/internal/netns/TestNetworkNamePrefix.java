package io.wgfabric.simulation.internal.netns;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A unique name prefix for the resources of one test network. It consists of the creator's PID and a sequence number.
 */
public record TestNetworkNamePrefix(long pid, int number) {
    private static final AtomicInteger NEXT = new AtomicInteger(1);
    private static final Pattern PATTERN = Pattern.compile("fab([0-9]{1,9})n([0-9]{1,6})");

    static TestNetworkNamePrefix next() {
        return new TestNetworkNamePrefix(ProcessHandle.current().pid(), NEXT.getAndIncrement());
    }

    static Optional<TestNetworkNamePrefix> parse(String text) {
        Matcher matcher = PATTERN.matcher(text);
        return matcher.matches()
                ? Optional.of(
                        new TestNetworkNamePrefix(Long.parseLong(matcher.group(1)), Integer.parseInt(matcher.group(2))))
                : Optional.empty();
    }

    /** Returns the ID of the test network that owns a network namespace, or empty if none does. */
    static Optional<TestNetworkNamePrefix> ofNamespace(String namespace) {
        int dash = namespace.indexOf('-');
        return dash < 0 ? Optional.empty() : parse(namespace.substring(0, dash));
    }

    String namespace(String name) {
        return this + "-" + name;
    }

    @Override
    public String toString() {
        return "fab" + pid + "n" + number;
    }
}
