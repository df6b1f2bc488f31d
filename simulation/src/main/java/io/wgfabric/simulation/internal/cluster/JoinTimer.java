package io.wgfabric.simulation.internal.cluster;

import io.wgfabric.api.net.Address;
import io.wgfabric.simulation.JoinTimings;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestHost;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Records the {@link JoinTimings} of a node on the node's own machine. */
final class JoinTimer {
    private static final String INTERFACE = "wgf0";

    /**
     * The shell script that times each stage of a node's join. It polls every 0.1 s for two seconds, then every 0.3 s
     * for up to three minutes; later events are not recorded. Faster polling would take CPU time from the joining
     * nodes. fping can exit early if the interface changes, so it is retried and may report a target more than once.
     */
    private static final String TIMING_SCRIPT = """
            exec >/dev/null 2>&1
            file=$0 pid=$1 tab=$(printf '\\t')
            shift
            mark() { read -r now idle </proc/uptime && echo "$1 $now" >>"$file"; }
            try() {
              n=0
              until "$@"; do
                [ "$n" -lt 600 ] || exit 1
                n=$((n + 1))
                if [ "$n" -le 20 ]; then sleep 0.1; else sleep 0.3; fi
              done
            }
            shaken() { case $(wg show all latest-handshakes 2>/dev/null) in *"$tab"[1-9]*) ;; *) return 1 ;; esac; }
            ready() { case $(ip -o -4 addr show dev %1$s up 2>/dev/null) in *inet*) ;; *) return 1 ;; esac; }
            ask() {
              n=0
              until fping -a -r 20 -B 1 -t 100 -i 1 -I %1$s "$@" 2>/dev/null || [ "$n" -ge 60 ]; do
                n=$((n + 1))
                sleep 0.05
              done
            }
            read -r process <"/proc/$pid/stat" && echo "process $process" >"$file"
            try [ -e "$FABRIC_DATA/node.json" ]
            mark admitted
            try ready
            { ask "$@" | while read -r address; do mark "$address"; done; } &
            try shaken
            mark handshake
            wait
            mark end
            """.formatted(INTERFACE);

    /**
     * The index of the start time field in {@code /proc/PID/stat}. The value is in clock ticks since boot (field 22 in
     * proc(5)).
     */
    private static final int START_FIELD = 21;

    private static final double TICKS_PER_SECOND = 100;

    private JoinTimer() {}

    /** Starts a background script that times a node's join, and returns the path of its output file. */
    static String startRecording(TestHost machine, Collection<Address> targets) {
        String file = machine.newTempPath();
        machine.run(
                ExternalCommandRunner.args("setsid", "-f", "sh", "-c", TIMING_SCRIPT, file, machine.pid(), targets));
        return file;
    }

    /** Parses timestamps recorded while a node joins. Returns empty until the output is complete. */
    static Optional<JoinTimings> parse(String output) {
        double start = -1;
        Map<String, Double> timestamps = new HashMap<>();
        for (String line : output.lines().toList()) {
            String[] fields = line.split(" ", -1);
            if (fields[0].equals("process") && fields.length > START_FIELD + 1) {
                start = Double.parseDouble(fields[START_FIELD + 1]) / TICKS_PER_SECOND;
            } else if (fields.length == 2) {
                timestamps.putIfAbsent(fields[0], Double.valueOf(fields[1]));
            }
        }
        Double admitted = timestamps.remove("admitted");
        Double handshake = timestamps.remove("handshake");
        if (timestamps.remove("end") == null
                || admitted == null
                || handshake == null
                || start < 0
                || timestamps.isEmpty()) {
            return Optional.empty();
        }
        double startSeconds = start;
        Map<Address, Duration> firstReplies = new HashMap<>();
        timestamps.forEach(
                (address, timestamp) -> firstReplies.put(Address.parse(address), elapsed(startSeconds, timestamp)));
        return Optional.of(
                new JoinTimings(elapsed(startSeconds, admitted), elapsed(startSeconds, handshake), firstReplies));
    }

    private static Duration elapsed(double start, double timestamp) {
        if (timestamp < start) {
            throw new TestClusterException("clock of the test machine went backwards");
        }
        return Duration.ofMillis(Math.round((timestamp - start) * 1_000));
    }
}
