package io.wgfabric.scale.bench;

import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Shell;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** A {@link LoadClient} as its parent process sees it. Used by one thread. */
final class Load implements AutoCloseable {
    private final Process child;
    private final Writer out;
    private final BufferedReader in;

    private Load(Process child) {
        this.child = child;
        this.out = new OutputStreamWriter(child.getOutputStream(), StandardCharsets.UTF_8);
        this.in = new BufferedReader(new InputStreamReader(child.getInputStream(), StandardCharsets.UTF_8));
    }

    /** @param client see {@link LoadClient#main} */
    static Load start(Path log, List<String> client) throws IOException {
        return new Load(Shell.startPiped(
                Map.of(), log, JvmCommands.forMainClass(List.of("-Xms256m", "-Xmx256m"), LoadClient.class, client)));
    }

    LoadClient.Measured run(int inFlight, long millis) throws IOException {
        out.write(inFlight + " " + millis + "\n");
        out.flush();
        String line = in.readLine();
        if (line == null) {
            throw new IOException("the client ended; see its log");
        }
        return LoadClient.Measured.parse(line);
    }

    @Override
    public void close() {
        child.destroyForcibly();
    }
}
