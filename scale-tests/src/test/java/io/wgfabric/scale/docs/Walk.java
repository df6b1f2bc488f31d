package io.wgfabric.scale.docs;

import io.wgfabric.api.Address;
import io.wgfabric.scale.docs.Keyboard.Printed;
import io.wgfabric.scale.docs.Transcript.Entry;
import io.wgfabric.simulation.cluster.JvmCommands;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.netns.NamespaceHost;
import io.wgfabric.simulation.netns.NamespaceNetwork;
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
 * Somebody who does what a document says, on machines of his own, each a network namespace. Where the document has
 * {@code TOKEN} or an id, he takes what was printed last. Needs root and what {@code fabric lab} needs.
 */
final class Walk implements AutoCloseable {
    private static final Pattern SERVES = Pattern.compile("fabric (server (init|join|run)|peer (join|run))\\b.*");

    private static final Pattern WAITS = Pattern.compile("waiting for .*");

    /** Commands that change nothing, and may be asked again: some things take their time. */
    private static final Pattern ASKS =
            Pattern.compile("(fabric (\\w+ )?(list|show|status|doctor|routes \\S+)|ping|wg show)\\b(?!.*--approve).*");

    /** The lines that a manager or an agent logs beside what it prints. */
    private static final Pattern LOGGED = Pattern.compile("[0-9-]{10}T[0-9:.]+Z (DEBUG|INFO|WARN|ERROR) .*");

    /** Outputs that nobody can wait for: nothing, and the mark of an output that is to be written. */
    private static final Set<List<String>> UNWRITTEN = Set.of(List.of(), List.of("?"));

    private static final Pattern TOKEN = Pattern.compile("(server|peer) join --token (\\S{40,})");
    private static final Pattern ID = Pattern.compile("\\b(?:([a-z])-[0-9a-v]{13}|(join):[0-9a-f]{8,})\\b");

    /**
     * The time that something may take until it is as a document says; nodes get certificates of a new authority in a
     * minute.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(100);

    private final NamespaceNetwork network = NamespaceNetwork.open(NamespaceNetwork.Topology.ROUTED);
    private final Map<String, Keyboard> machines = new LinkedHashMap<>();
    private final Map<String, String> tokens = new HashMap<>();
    private final Map<String, String> ids = new HashMap<>();

    Walk(List<String> names) {
        try {
            prepare(names);
        } catch (IOException | RuntimeException e) {
            network.close();
            throw new LabException("no machines could be made: " + e.getMessage(), e);
        }
    }

    private void prepare(List<String> names) throws IOException {
        Path site = network.directory().resolve("site");
        Path bin = Files.createDirectories(site.resolve("bin"));
        Files.createDirectories(site.resolve("desk"));
        List<String> program = new ArrayList<>(JvmCommands.fabric(JvmCommands.FAST_STARTUP));
        String main = program.remove(program.size() - 1);
        Path fabric = Files.writeString(
                bin.resolve("fabric"),
                "#!/bin/sh\nexec '" + String.join("' '", program) + "' ${FABRIC_JAVA_OPTS-} " + main + " \"$@\"\n");
        Files.setPosixFilePermissions(fabric, PosixFilePermissions.fromString("rwxr-xr-x"));
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost\n");
        for (String name : names) {
            String address = "10.77.0." + (11 + machines.size());
            machines.put(name, new Keyboard(name, network.add(name.replace("-", ""), address), site));
            hosts.append(address + " " + name + " " + name + ".example.net\n");
        }
        Files.writeString(site.resolve("hosts"), hosts);
    }

    private Keyboard machine(String name) {
        Keyboard machine = machines.get(name);
        if (machine == null) {
            throw new LabException("there is no machine " + name);
        }
        return machine;
    }

    void crash(String name) {
        machine(name).host().powerOff();
    }

    /** Gives a machine the same address in 10.78.0.0/16 instead of the one that it had. */
    void move(String name) {
        NamespaceHost host = machine(name).host();
        network.changeAddress(host, Address.parse(host.address().toString().replace("10.77.", "10.78.")));
    }

    /** A command as it was typed, with today's ids, and its output, with {@code TOKEN} for whatever admits. */
    record Done(String command, List<String> lines, int status) {}

    Done type(Entry entry) {
        String command = ID.matcher(entry.command())
                .replaceAll(id -> Matcher.quoteReplacement(ids.getOrDefault(kind(id.group()), id.group())));
        Keyboard machine = machine(entry.machine());
        if (command.equals("^C")) {
            machine.interrupt();
            return new Done(command, List.of(), 0);
        }
        String line =
                command.replace("TOKEN", tokens.getOrDefault(command.contains(" server ") ? "server" : "peer", "-"));
        Printed printed;
        if (SERVES.matcher(command).matches()) {
            List<String> shown = entry.output();
            printed = machine.serve(
                    line,
                    !shown.isEmpty()
                            && WAITS.matcher(shown.get(shown.size() - 1)).matches());
        } else {
            printed = machine.run(line);
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (ASKS.matcher(command).matches() && isUnlike(entry, printed) && System.nanoTime() < deadline) {
                Await.sleep(Duration.ofMillis(500));
                printed = machine.run(line);
            }
        }
        String text = printed.lines().stream()
                .filter(each -> !LOGGED.matcher(each).matches())
                .collect(Collectors.joining("\n"));
        TOKEN.matcher(text).results().forEach(each -> tokens.put(each.group(1), each.group(2)));
        ID.matcher(text).results().forEach(each -> ids.put(kind(each.group()), each.group()));
        String shown = TOKEN.matcher(text).replaceAll("$1 join --token TOKEN").replaceAll("#code=\\S+", "#code=CODE");
        return new Done(command, shown.lines().toList(), printed.status());
    }

    private static boolean isUnlike(Entry entry, Printed printed) {
        return UNWRITTEN.contains(entry.output())
                ? entry.output().isEmpty() && printed.status() != 0
                : !Likeness.of(entry.output(), printed.lines());
    }

    private static String kind(String id) {
        return id.startsWith("join:") ? "join" : id.substring(0, 1);
    }

    @Override
    public void close() {
        network.close();
    }
}
