package io.wgfabric.raft;

import io.wgfabric.core.log.contract.CommandRecordingReplica;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs a Raft member in a child process that can be killed or paused. It exits when its input is closed. */
public final class RaftMemberProcess implements AutoCloseable {
    private final Process process;

    private RaftMemberProcess(Process process) {
        this.process = process;
    }

    public static RaftMemberProcess start(
            String cluster,
            String id,
            InetSocketAddress bind,
            Path directory,
            boolean bootstrap,
            List<InetSocketAddress> addresses)
            throws IOException {
        List<String> command = javaCommand(RaftMemberProcess.class);
        command.addAll(List.of(
                cluster, id, Integer.toString(bind.getPort()), directory.toString(), Boolean.toString(bootstrap)));
        addresses.forEach(address -> command.add(Integer.toString(address.getPort())));
        File log = directory.resolveSibling(id + ".log").toFile();
        return new RaftMemberProcess(new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log)
                .start());
    }

    /** Returns a modifiable command line that runs a class in a small JVM. */
    public static List<String> javaCommand(Class<?> mainClass) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(
                List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Djava.net.preferIPv4Stack=true"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), mainClass.getName()));
        return command;
    }

    public void kill() {
        process.destroyForcibly();
    }

    void pause() throws IOException, InterruptedException {
        signal("-STOP");
    }

    void resume() throws IOException, InterruptedException {
        signal("-CONT");
    }

    private void signal(String signal) throws IOException, InterruptedException {
        new ProcessBuilder("kill", signal, Long.toString(process.pid())).start().waitFor();
    }

    @Override
    public void close() {
        process.destroyForcibly();
    }

    public static void main(String[] args) throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        List<InetSocketAddress> addresses = new ArrayList<>();
        for (int i = 5; i < args.length; i++) {
            addresses.add(new InetSocketAddress(loopback, Integer.parseInt(args[i])));
        }
        InetSocketAddress bind = new InetSocketAddress(loopback, Integer.parseInt(args[2]));
        RaftReplicatedLog.Builder builder =
                LoopbackRaftClusterConfig.builder(args[0], args[1], bind, Path.of(args[3]), addresses);
        if (Boolean.parseBoolean(args[4])) {
            builder.bootstrap();
        }
        try (RaftReplicatedLog log = builder.build()) {
            log.start(new CommandRecordingReplica());
            while (System.in.read() >= 0) {
                // block until the parent exits
            }
        }
    }
}
