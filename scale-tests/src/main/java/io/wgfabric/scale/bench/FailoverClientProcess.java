package io.wgfabric.scale.bench;

import io.wgfabric.simulation.cluster.JavaCommandLineBuilder;
import io.wgfabric.simulation.machine.ExternalCommandRunner;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Controls a {@link FailoverClientMain} child process and records when each request was acknowledged. */
final class FailoverClientProcess implements AutoCloseable {
    private final Process process;
    private final Writer out;
    private final List<Long> ackTimes = new ArrayList<>();

    private FailoverClientProcess(Process process) {
        this.process = process;
        this.out = process.outputWriter(StandardCharsets.UTF_8);
        Thread readerThread = new Thread(this::readAcks, "acknowledgements");
        readerThread.setDaemon(true);
        readerThread.start();
    }

    static FailoverClientProcess start(Path log, List<String> arguments) throws IOException {
        List<String> command = JavaCommandLineBuilder.forMainClass(
                List.of("-Xms128m", "-Xmx256m"), FailoverClientMain.class, arguments);
        return new FailoverClientProcess(ExternalCommandRunner.startPiped(Map.of(), log, command));
    }

    private void readAcks() {
        try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                recordAck(Long.parseLong(line));
            }
        } catch (IOException e) {
            // The client process was killed.
        }
    }

    private synchronized void recordAck(long ackNanos) {
        ackTimes.add(ackNanos);
    }

    void sendCommand(String command) throws IOException {
        out.write(command + "\n");
        out.flush();
    }

    synchronized void clear() {
        ackTimes.clear();
    }

    synchronized int ackCount() {
        return ackTimes.size();
    }

    synchronized long ackCountSince(long sinceNanos) {
        return ackTimes.stream().filter(ackNanos -> ackNanos - sinceNanos > 0).count();
    }

    /**
     * Returns the longest pause between two acknowledged writes. Only pauses that ended after {@code sinceNanos} count.
     */
    synchronized double maxGapMillis(long sinceNanos) {
        long maxGap = 0;
        for (int i = 1; i < ackTimes.size(); i++) {
            if (ackTimes.get(i) - sinceNanos > 0) {
                maxGap = Math.max(maxGap, ackTimes.get(i) - ackTimes.get(i - 1));
            }
        }
        return maxGap / 1e6;
    }

    synchronized double medianGapMillis() {
        List<Long> gaps = new ArrayList<>();
        for (int i = 1; i < ackTimes.size(); i++) {
            gaps.add(ackTimes.get(i) - ackTimes.get(i - 1));
        }
        return BenchmarkRun.median(gaps) / 1e6;
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }
}
