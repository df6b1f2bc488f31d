package io.wgfabric.scale.docs;

import io.wgfabric.api.net.Address;
import io.wgfabric.scale.docs.MarkdownCommandParser.Entry;
import io.wgfabric.scale.docs.MarkdownCommandParser.Setup;
import io.wgfabric.scale.docs.TestHostShell.CommandOutput;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Runs the commands of a documentation transcript, with one network namespace per host. {@code TOKEN}, {@code PIN} and
 * IDs in a command are replaced with the values that were printed most recently. Requires root and the prerequisites of
 * {@code fabric lab}.
 */
final class ShellTranscriptRunner implements AutoCloseable {
    private static final Pattern DAEMON_COMMAND =
            Pattern.compile("fabric (server (init|join|run)|peer (join|run))\\b.*");

    private static final Pattern WAITING_LINE = Pattern.compile("[Ww]aiting for .*");

    /** Matches read-only commands. These are retried until the cluster has converged, except for a ping with a deadline, which must wait by itself as it does for a reader. */
    private static final Pattern READ_ONLY_COMMAND = Pattern.compile(
            "(fabric (\\w+ )?(list|show|status|doctor|routes \\S+)|ping(?!.* -w )|getent|dig|wg show)\\b(?!.*--approve).*");

    /** Matches a log line of a manager or agent. */
    private static final Pattern LOG_LINE = Pattern.compile("[0-9-]{10}T[0-9:.]+Z (DEBUG|INFO|WARN|ERROR) .*");

    /** The placeholders for unspecified command output in a document. {@code ?} means not yet recorded. */
    private static final Set<List<String>> UNSPECIFIED_OUTPUT = Set.of(List.of(), List.of("?"));

    private static final Pattern TOKEN = Pattern.compile("(server|peer) join --token (\\S{40,})");
    private static final Pattern PIN = Pattern.compile("--pin \\S{64,}");
    private static final Pattern ID = Pattern.compile("\\b(?:([a-z])-[0-9a-v]{13}|(join):[0-9a-f]{8,})\\b");

    /** How long to retry a command until its output matches. A CA rotation can take up to a minute. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(100);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

    private final NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.ROUTED);
    private final Map<String, TestHostShell> terminals = new LinkedHashMap<>();
    private final Map<String, String> tokens = new HashMap<>();
    private final Map<String, String> ids = new HashMap<>();
    private String pinOption = "--pin PIN";

    ShellTranscriptRunner(List<String> names) {
        try {
            prepare(names);
        } catch (IOException | RuntimeException e) {
            network.close();
            throw new TestClusterException("failed to create the test hosts: " + e.getMessage(), e);
        }
    }

    private void prepare(List<String> names) throws IOException {
        Path sharedDirectory = network.directory().resolve("site");
        Path bin = Files.createDirectories(sharedDirectory.resolve("bin"));
        Files.createDirectories(sharedDirectory.resolve("desk"));
        Path launcher = Files.writeString(bin.resolve("fabric"), "#!/bin/sh\n" + fabricCommand() + " \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        for (String name : names) {
            String address = "10.77.0." + (11 + terminals.size());
            terminals.put(name, new TestHostShell(name, network.add(name.replace("-", ""), address), sharedDirectory));
            hosts.append(address + " " + name + ".example.net\n");
        }
        Files.writeString(sharedDirectory.resolve("hosts"), hosts);
    }

    /** Returns the shell command that executes {@code fabric} with the caller's {@code FABRIC_JAVA_OPTS}. */
    private static String fabricCommand() {
        String launcher = System.getProperty(JavaCommandLineBuilder.LAUNCHER_PROPERTY);
        if (launcher != null) {
            return "exec env FABRIC_BUILD=never '" + launcher + "'";
        }
        List<String> java = new ArrayList<>(JavaCommandLineBuilder.fabric(JavaCommandLineBuilder.FAST_STARTUP));
        String mainClass = java.remove(java.size() - 1);
        return "exec '" + String.join("' '", java) + "' ${FABRIC_JAVA_OPTS-} " + mainClass;
    }

    private TestHostShell terminal(String name) {
        TestHostShell terminal = terminals.get(name);
        if (terminal == null) {
            throw new TestClusterException("host not found: " + name);
        }
        return terminal;
    }

    void crash(String name) {
        terminal(name).host().powerOff();
    }

    /** Changes a host's IP address from 10.77.x.y to 10.78.x.y. */
    void changeAddress(String name) {
        NamespaceTestHost host = terminal(name).host();
        network.changeAddress(host, Address.parse(host.address().toString().replace("10.77.", "10.78.")));
    }

    /**
     * The result of one shell command. {@code command} contains the actual IDs. In the output, join tokens are replaced
     * by {@code TOKEN}.
     */
    record StepResult(String command, List<String> lines, int status) {}

    /** Runs a command. A read-only command is retried until its output matches. */
    StepResult run(Entry entry) {
        return run(entry, READ_ONLY_COMMAND.matcher(entry.command()).matches());
    }

    /** Runs a command that a page hides, and throws if it fails. */
    void run(Setup setup) {
        StepResult result = run(setup.entry(), setup.repeated());
        if (result.status() != 0) {
            throw new TestClusterException(setup.host() + "$ " + result.command() + " exited with status "
                    + result.status() + ":\n" + String.join("\n", result.lines()));
        }
    }

    private StepResult run(Entry entry, boolean retried) {
        String command = ID.matcher(entry.command())
                .replaceAll(id -> Matcher.quoteReplacement(ids.getOrDefault(idType(id.group()), id.group())));
        TestHostShell terminal = terminal(entry.host());
        if (command.equals("^C")) {
            terminal.interrupt();
            return new StepResult(command, List.of(), 0);
        }
        String line = command.replace(
                        "TOKEN", tokens.getOrDefault(command.contains(" server ") ? "server" : "peer", "-"))
                .replace("--pin PIN", pinOption);
        CommandOutput output;
        if (DAEMON_COMMAND.matcher(command).matches()) {
            List<String> shown = entry.output();
            boolean endsWaiting = !shown.isEmpty()
                    && WAITING_LINE.matcher(shown.get(shown.size() - 1)).matches();
            output = terminal.startDaemon(line, endsWaiting);
        } else {
            output = terminal.run(line);
            long deadline = System.nanoTime() + RETRY_TIMEOUT.toNanos();
            while (retried && shouldRetry(entry, output) && System.nanoTime() < deadline) {
                Await.sleep(RETRY_INTERVAL);
                output = terminal.run(line);
            }
        }
        String text = output.lines().stream()
                .filter(each -> !LOG_LINE.matcher(each).matches())
                .collect(Collectors.joining("\n"));
        TOKEN.matcher(text).results().forEach(each -> tokens.put(each.group(1), each.group(2)));
        PIN.matcher(text).results().forEach(each -> pinOption = each.group());
        ID.matcher(text).results().forEach(each -> ids.put(idType(each.group()), each.group()));
        String shown = TOKEN.matcher(text).replaceAll("$1 join --token TOKEN").replaceAll("#code=\\S+", "#code=CODE");
        return new StepResult(command, shown.lines().toList(), output.status());
    }

    private static boolean shouldRetry(Entry entry, CommandOutput output) {
        return UNSPECIFIED_OUTPUT.contains(entry.output())
                ? entry.output().isEmpty() && output.status() != 0
                : !CommandOutputMatcher.matches(entry.output(), output.lines());
    }

    private static String idType(String id) {
        return id.startsWith("join:") ? "join" : id.substring(0, 1);
    }

    @Override
    public void close() {
        network.close();
    }
}
