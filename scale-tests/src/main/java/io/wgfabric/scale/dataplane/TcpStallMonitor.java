package io.wgfabric.scale.dataplane;

import io.wgfabric.simulation.cluster.FabricCluster;
import io.wgfabric.simulation.cluster.FabricNode;
import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.TestClusterException;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Measures TCP stalls between two nodes by running a {@link TcpStallProbeMain} on each. Not thread-safe. */
final class TcpStallMonitor implements AutoCloseable {
    private final Process receiver;
    private final Process sender;
    private final BufferedReader out;
    private final BufferedWriter in;

    private TcpStallMonitor(FabricCluster fabric, FabricNode from, FabricNode to) throws IOException {
        List<String> baseCommand = JavaCommandLineBuilder.forMainClass(TcpStallProbeMain.class);
        receiver = to.host().spawnPiped(baseCommand);
        out = receiver.inputReader(StandardCharsets.UTF_8);
        in = receiver.outputWriter(StandardCharsets.UTF_8);
        if (!"ready".equals(out.readLine())) {
            throw new IOException("TCP probe receiver failed to start");
        }
        List<String> command = new ArrayList<>(baseCommand);
        command.add(to.v4().toString());
        sender = from.host().spawn(Map.of(), fabric.logDirectory().resolve(from + "-stream.log"), command);
    }

    static TcpStallMonitor between(FabricCluster fabric, FabricNode from, FabricNode to) {
        try {
            return new TcpStallMonitor(fabric, from, to);
        } catch (IOException e) {
            throw new TestClusterException("cannot start the TCP probe: " + e.getMessage(), e);
        }
    }

    /** Discards the stalls observed so far. */
    void reset() {
        var unused = maxStallMillis();
    }

    /** Returns the longest stall since the previous call. */
    double maxStallMillis() {
        try {
            in.write("\n");
            in.flush();
            String line = out.readLine();
            if (line == null) {
                throw new IOException("TCP probe receiver exited unexpectedly");
            }
            return Double.parseDouble(line);
        } catch (IOException e) {
            throw new TestClusterException("cannot query the TCP probe: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        sender.destroyForcibly();
        receiver.destroyForcibly();
    }
}
