package io.wgfabric.scale.bench;

import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Controls a {@link LoadGeneratorMain} child process. Not thread-safe. */
final class LoadGeneratorProcess implements AutoCloseable {
    private final Process process;
    private final Writer out;
    private final BufferedReader in;

    private LoadGeneratorProcess(Process process) {
        this.process = process;
        this.out = process.outputWriter(StandardCharsets.UTF_8);
        this.in = process.inputReader(StandardCharsets.UTF_8);
    }

    static LoadGeneratorProcess start(Path log, List<String> arguments) throws IOException {
        List<String> command = JavaCommandLineBuilder.forMainClass(
                List.of("-Xms256m", "-Xmx256m"), LoadGeneratorMain.class, arguments);
        return new LoadGeneratorProcess(ExternalCommandRunner.startPiped(Map.of(), log, command));
    }

    LoadGeneratorMain.Measurement run(int inFlight, long durationMillis) throws IOException {
        out.write(inFlight + " " + durationMillis + "\n");
        out.flush();
        String line = in.readLine();
        if (line == null) {
            throw new IOException("load generator exited unexpectedly; see its log");
        }
        return LoadGeneratorMain.Measurement.parse(line);
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
