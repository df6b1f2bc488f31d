package io.wgfabric.raft.partition;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A test network of hosts connected to one router, each in an anonymous network namespace (network_namespaces(7)). A
 * namespace lives as long as its process, and each process exits when its standard input is closed, so nothing leaks if
 * the test dies. Not thread-safe.
 *
 * <p>A link is cut with a {@code blackhole} routing rule (ip-rule(8)): the sender gets no error, its segments stay
 * unacknowledged, and its socket buffer fills up.
 */
final class NamespaceTestNetwork implements AutoCloseable {
    private static final String PREFIX = "10.77.";

    /** The startup script of a simulated host. It waits for the veth interface, configures it and runs the program. */
    private static final String HOST_SCRIPT = "echo && read go && ip link set lo up && ip link set eth0 up"
            + " && ip addr add $0/30 dev eth0 && ip route add default via $1 && shift && exec \"$@\"";

    record HostProcess(Process process, BufferedReader output) {}

    private final Process router;
    private final BufferedReader routerOutput;
    private final Writer routerInput;

    NamespaceTestNetwork() throws IOException {
        router = new ProcessBuilder("unshare", "--net", "sh")
                .redirectErrorStream(true)
                .start();
        routerOutput = router.inputReader(StandardCharsets.UTF_8);
        routerInput = router.outputWriter(StandardCharsets.UTF_8);
        runOnRouter("echo 1 > /proc/sys/net/ipv4/ip_forward");
    }

    /** Returns why network namespaces are unavailable on this machine, or empty if they work. */
    static Optional<String> missingPrerequisite() {
        try (NamespaceTestNetwork network = new NamespaceTestNetwork()) {
            network.runOnRouter("ip rule add from " + address(1) + " to " + address(2) + " blackhole");
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("requires Linux, root, unshare and ip: " + e.getMessage());
        }
    }

    /** Returns the IP address of a host, numbered from 1 to 250. */
    static String address(int host) {
        return PREFIX + host + ".2";
    }

    private static String gateway(int host) {
        return PREFIX + host + ".1";
    }

    /** Runs a program on a new simulated host and appends its standard error to a file. */
    HostProcess start(int host, List<String> program, Path errorLog) throws IOException {
        List<String> command = new ArrayList<>(List.of("unshare", "--net", "sh", "-c", HOST_SCRIPT));
        command.addAll(List.of(address(host), gateway(host)));
        command.addAll(program);
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.appendTo(errorLog.toFile()))
                .start();
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
        if (output.readLine() == null) {
            throw new IOException("host process failed to start; see " + errorLog);
        }
        String link = "line" + host;
        runOnRouter("ip link add " + link + " type veth peer name eth0 netns " + process.pid());
        runOnRouter("ip addr add " + gateway(host) + "/30 dev " + link);
        runOnRouter("ip link set " + link + " up");
        process.outputWriter(StandardCharsets.UTF_8).append('\n').flush();
        return new HostProcess(process, output);
    }

    /** Drops all traffic between two hosts, in both directions. */
    void cut(int a, int b) throws IOException {
        rule("add", a, b);
        rule("add", b, a);
    }

    void heal(int a, int b) throws IOException {
        rule("del", a, b);
        rule("del", b, a);
    }

    private void rule(String action, int from, int to) throws IOException {
        runOnRouter("ip rule " + action + " from " + address(from) + " to " + address(to) + " blackhole");
    }

    private void runOnRouter(String command) throws IOException {
        routerInput.write("if said=$( { " + command + "; } 2>&1 ); then echo ok; else echo failed: $said; fi\n");
        routerInput.flush();
        String result = routerOutput.readLine();
        if (!"ok".equals(result)) {
            throw new IOException(command + ": " + result);
        }
    }

    @Override
    public void close() {
        router.destroy();
    }
}
