package io.wgfabric.simulation.lab;

import io.wgfabric.api.Address;
import io.wgfabric.core.codec.Json;
import io.wgfabric.simulation.netns.LabException;
import io.wgfabric.simulation.netns.LabHost;
import io.wgfabric.simulation.netns.Shell;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Programs look for the fabric's names on a peer's machine, in the end while no manager runs. Needs what {@code fabric lab} needs,
 * and curl, dig and systemd-resolved.
 */
public final class NamesLab extends StoryLab {
    private static final int REFUSED = 7;
    private static final int REST = 7443;
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** Answers from the machine's file of names to whoever asks by DNS. */
    private static final String RESOLVED = """
            mkdir -p /run/systemd/resolve
            chown systemd-resolve: /run/systemd/resolve
            echo 'nameserver 127.0.0.53' >/etc/resolv.conf
            "$0" >/run/resolved.log 2>&1 &
            until dig +short +tries=1 +time=1 @127.0.0.53 localhost; do :; done
            """;

    private final LabNode peer;
    private final LabNode other;
    private final List<String> records = new ArrayList<>();
    private final TextTable table = new TextTable("PROGRAM", "MANAGERS", "NAMES", "FOUND", "EACH TAKES");
    private boolean dead;

    private NamesLab(StoryFabric fabric) {
        super(fabric);
        LabHost host = fabric.network().add("a", Address.parse("198.51.100.1"));
        host.copySettings("resolv.conf");
        peer = fabric.join(host);
        other = fabric.join(fabric.network().add("b", Address.parse("198.51.100.2")));
    }

    /**
     * Starts two managers and two peers.
     *
     * @throws LabException if this machine cannot have a lab
     */
    public static NamesLab start() {
        return StoryFabric.start(2, NamesLab::new);
    }

    /** Starts systemd-resolved on the peer's machine. */
    public void startResolver(String program) {
        Shell.Result result = peer.host().run(LIMIT, Map.of(), List.of("sh", "-c", RESOLVED, program));
        if (!result.ok()) {
            throw new LabException("systemd-resolved does not start: " + result.reason());
        }
    }

    /** Adds records, one request each, and waits until the peer knows the last one. */
    public void add(int count) {
        LabNode manager = fabric.manager();
        StringBuilder requests = new StringBuilder();
        for (int number = 0; number < count; number++) {
            String name = "record-" + number;
            records.add(name);
            requests.append("next\nurl = \"https://")
                    .append(manager.host().address())
                    .append(':')
                    .append(REST)
                    .append(
                            "/v1/dns/records\"\ninsecure\nsilent\nfail\noutput = /dev/null\nheader = \"Authorization: Bearer ")
                    .append(credential(manager))
                    .append("\"\nheader = \"Content-Type: application/json\"\ndata = \"{\\\"name\\\":\\\"")
                    .append(name)
                    .append("\\\",\\\"target\\\":\\\"b\\\"}\"\n");
        }
        Path file = fabric.write("requests", requests.substring("next\n".length()));
        Shell.Result result = manager.host().run(LIMIT, Map.of(), List.of("curl", "--config", file.toString()));
        if (!result.ok() || !StoryFabric.await(() -> StoryFabric.knows(peer, records.get(records.size() - 1)), LIMIT)) {
            throw new LabException("the records do not reach the peer: " + result.reason());
        }
    }

    private static String credential(LabNode manager) {
        try {
            return Json.mapper()
                    .readTree(Files.readAllBytes(manager.data().resolve("operator.json")))
                    .path("credential")
                    .asString();
        } catch (IOException e) {
            throw new LabException("cannot read the operator's file: " + e.getMessage(), e);
        }
    }

    public void killManagers() {
        fabric.fleet().managers().forEach(manager -> manager.process().destroyForcibly());
        StoryFabric.await(() -> fabric.fleet().managers().stream().noneMatch(LabNode::isAlive));
        dead = true;
    }

    /** Looks for all names by the C library, as nearly all programs do. */
    public boolean getent() {
        return row(
                "getent",
                all(),
                Stream.concat(Stream.of("getent", "ahostsv4"), all().stream()).toList());
    }

    /** Looks for all names by DNS. */
    public boolean dig() {
        List<String> whole =
                all().stream().map(name -> name + ".fabric.internal").toList();
        return row(
                "dig",
                all(),
                Stream.concat(Stream.of("dig", "+short", "A"), whole.stream()).toList());
    }

    /** Looks for all names by Java's own class, in one program. */
    public boolean java() {
        String classPath = System.getProperty("java.class.path");
        List<String> command = List.of("java", "-cp", classPath, Lookups.class.getName());
        return row(
                "Java", all(), Stream.concat(command.stream(), all().stream()).toList());
    }

    /** Connects to a name, at a port where nobody listens. */
    public boolean curl() {
        long start = System.nanoTime();
        boolean found = peer.host().run("curl", "-s", "http://b:9/").status() == REFUSED;
        return row("curl", 1, found ? 1 : 0, Times.since(start));
    }

    private List<String> all() {
        return Stream.concat(Stream.of("a", "b", "m1"), records.stream()).toList();
    }

    private boolean row(String program, List<String> names, List<String> command) {
        long start = System.nanoTime();
        Shell.Result result = peer.host().run(LIMIT, Map.of(), command);
        Duration took = Times.since(start);
        String expected = StoryFabric.overlay(other, true).toString();
        long found =
                result.out().lines().filter(line -> line.startsWith(expected)).count();
        // The C library gives each address once for each type of socket.
        return row(program, names.size(), program.equals("getent") ? found / 3 : found, took);
    }

    /** @param found of the names that mean the other peer: its own and those of the records */
    private boolean row(String program, int names, long found, Duration took) {
        table.row(
                program,
                dead ? "dead" : "alive",
                String.valueOf(names),
                String.valueOf(found),
                String.format(Locale.ROOT, "%.2f ms", took.toNanos() / 1e6 / names));
        return found == records.size() + 1 || names == 1;
    }

    @Override
    public List<String> table() {
        return table.lines();
    }

    /** Prints the address of each name. */
    public static final class Lookups {
        private Lookups() {}

        @SuppressWarnings("SystemOut") // a program of its own
        public static void main(String[] names) throws IOException {
            for (String name : names) {
                System.out.println(InetAddress.getByName(name).getHostAddress());
            }
        }
    }
}
