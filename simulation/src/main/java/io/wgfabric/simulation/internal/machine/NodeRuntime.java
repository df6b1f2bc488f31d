package io.wgfabric.simulation.internal.machine;

import java.util.Optional;
import java.util.stream.Stream;

/** The kind of process that runs a node. */
public enum NodeRuntime {
    JVM("java", "JVM"),
    NATIVE("fabric-native", "native");

    private final String program;
    private final String label;

    NodeRuntime(String program, String label) {
        this.program = program;
        this.label = label;
    }

    /** Returns the runtime of a process with this name. Empty for any other program, such as wireguard-go. */
    public static Optional<NodeRuntime> ofProgram(String name) {
        return Stream.of(values())
                .filter(runtime -> runtime.program.equals(name))
                .findFirst();
    }

    /** Returns the name that reports use. */
    @Override
    public String toString() {
        return label;
    }
}
