package io.wgfabric.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prepares {@code fabric} commands that run in a process of their own. */
public final class FabricCommandLine {
    private FabricCommandLine() {}

    /** Uses the launcher that {@code -Dfabric.launcher} names, or else the class path of this JVM. */
    public static ProcessBuilder of(String... arguments) {
        String launcher = System.getProperty("fabric.launcher");
        List<String> command = new ArrayList<>(
                launcher != null
                        ? List.of("env", "FABRIC_BUILD=never", launcher)
                        : List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java")
                                        .toString(),
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx128m",
                                "-cp",
                                System.getProperty("java.class.path"),
                                FabricMain.class.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command);
    }
}
