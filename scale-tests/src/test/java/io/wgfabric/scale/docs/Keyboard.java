package io.wgfabric.scale.docs;

import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.TestFiles;
import io.wgfabric.simulation.netns.NamespaceHost;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * A machine as somebody at its terminal has it: its own name, its own disk, and one program that may be running there.
 */
final class Keyboard {
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /**
     * The shell command of a terminal. It gets the machine's name, its disk, the folder that all machines share, and
     * the line that was typed.
     */
    private static final String TERMINAL = "unset FABRIC_DATA; hostname \"$0\" && mount --bind \"$1/lib\" /var/lib"
            + " && { [ -e \"$1/hosts\" ] || cp \"$2/hosts\" \"$1/hosts\"; }"
            + " && mount --bind \"$1/hosts\" /etc/hosts && cd \"$2/desk\" && exec bash -c \"$3\" 2>&1";

    /** The end of what a manager or an agent prints before it serves. */
    private static final Pattern SERVES =
            Pattern.compile("(?m)^(.* rules the cluster|.* has a vote|.* serves again|Node .* starts again"
                    + "|Joined cluster .*(\\nIt waits for approval)?).*\\n");

    private static final Pattern WAITS = Pattern.compile("(?m)^waiting for .*\\n");

    private final String name;
    private final NamespaceHost host;
    private final Path disk;
    private final Path site;

    /**
     * @param site the folder that all machines see, with their names, the program, and what is carried from one to the
     *     other
     */
    Keyboard(String name, NamespaceHost host, Path site) {
        this.name = name;
        this.host = host;
        this.site = site;
        disk = host.disk();
        TestFiles.createDirectories(disk.resolve("lib"));
    }

    /** The output of a program, and its exit status; 0 for a program that goes on. */
    record Printed(List<String> lines, int status) {
        static Printed of(String text, int status) {
            return new Printed(text.stripTrailing().lines().toList(), status);
        }
    }

    private List<String> terminal(String line) {
        return List.of("unshare", "--uts", "sh", "-c", TERMINAL, name, disk.toString(), site.toString(), line);
    }

    private Map<String, String> environment() {
        return Map.of(
                "PATH",
                site.resolve("bin") + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
                "FABRIC_HOME",
                disk.resolve("contexts").toString());
    }

    Printed run(String line) {
        Shell.Result result = host.run(LIMIT, environment(), terminal(line));
        return Printed.of(result.out() + result.err(), result.status());
    }

    NamespaceHost host() {
        return host;
    }

    /**
     * Starts a program that goes on running, and returns once it serves, or has ended.
     *
     * @param waits whether it is enough that the program says for whom it waits
     */
    Printed serve(String line, boolean waits) {
        // An agent whose node was removed ends by itself.
        host.awaitExit();

        Map<String, String> watched = new HashMap<>(environment());
        watched.put("FABRIC_JAVA_OPTS", "-Dfabric.terminal=true");
        watched.put("NO_COLOR", "1");
        host.start(watched, terminal(line));
        return Await.value("'" + line + "' on " + name + " serves", () -> {
            OptionalInt ended = host.exitStatus();
            String text = host.output();
            return ended.isPresent()
                    ? Optional.of(Printed.of(text, ended.getAsInt()))
                    : (waits ? WAITS : SERVES)
                            .matcher(text)
                            .results()
                            .findFirst()
                            .map(end -> Printed.of(text.substring(0, end.end()), 0));
        });
    }

    /** Tells the running program to stop, and waits for its end. */
    void interrupt() {
        if (!host.isRunning()) {
            throw new LabException("nothing runs on " + name);
        }
        host.process().destroy();
        host.awaitExit();
    }
}
