package io.wgfabric.cli.nativeimage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the executable that this module has built. */
final class NativeExecutable {
    static final Path FILE = Path.of("target", "fabric-native");

    private NativeExecutable() {}

    /** Returns the output of a command, which must succeed. */
    static String run(String input, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(FILE.toString()));
        command.addAll(List.of(arguments));
        return run(command, input, 0);
    }

    /** Returns the standard output and error of a command that must exit with the given status. */
    static String run(List<String> command, String input, int status) throws IOException, InterruptedException {
        Path in = Files.writeString(Files.createTempFile(FILE.getParent(), "input", ""), input);
        Path out = Files.createTempFile(FILE.getParent(), "output", "");
        Process process = new ProcessBuilder(command)
                .redirectInput(in.toFile())
                .redirectOutput(out.toFile())
                .redirectErrorStream(true)
                .start();
        try {
            assertTrue(process.waitFor(2, TimeUnit.MINUTES), command + " did not end");
            String output = Files.readString(out);
            assertEquals(status, process.exitValue(), output);
            return output;
        } finally {
            process.destroyForcibly();
            Files.delete(in);
            Files.delete(out);
        }
    }
}
