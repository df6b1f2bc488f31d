package io.wgfabric.simulation.cluster;

import io.wgfabric.api.Address;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Machine;
import io.wgfabric.simulation.machine.Shell;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The times that a new node needed to join, counted from the start of its program. One clock on
 * its machine measures them, so what the engine and the test do in the meantime is no part of them. They are exact to
 * a tenth of a second, and after two seconds to a third.
 *
 * @param admitted the time until it had stored its certificate
 * @param handshake the time until its first handshake
 * @param answers the time until the first answer of each node that it asked over the overlay
 */
public record JoinTimes(Duration admitted, Duration handshake, Map<Address, Duration> answers) {
    private static final String INTERFACE = "wgf0";

    /**
     * The script that measures. It looks ten times a second, after two seconds three times a second, and for three
     * minutes at most; an event after that gets no time. Looking more often would take processor time that a hundred joining
     * nodes need themselves. A fping whose interface changes meanwhile may give up at once, so it is repeated, and says
     * again who answers.
     */
    private static final String WATCH = """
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
     * The index of the field with the process's start, in clock ticks since the machine's start (proc(5), field 22 of
     * stat).
     */
    private static final int START_FIELD = 21;

    private static final double TICKS_PER_SECOND = 100;

    public JoinTimes {
        answers = Map.copyOf(answers);
    }

    /** Returns the time until the first answer of any node. */
    public Duration ping() {
        return answers.values().stream().min(Duration::compareTo).orElseThrow();
    }

    /** Starts the measurement in a session of its own; returns the machine's file for {@link #parse}. */
    static String watch(Machine machine, Collection<Address> targets) {
        String file = machine.newFile();
        machine.run(Shell.words("setsid", "-f", "sh", "-c", WATCH, file, machine.pid(), targets));
        return file;
    }

    /** Reads the times; empty until all of them are there. */
    static Optional<JoinTimes> parse(String printed) {
        double start = -1;
        Map<String, Double> marks = new HashMap<>();
        for (String line : printed.lines().toList()) {
            String[] words = line.split(" ", -1);
            if (words[0].equals("process") && words.length > START_FIELD + 1) {
                start = Double.parseDouble(words[START_FIELD + 1]) / TICKS_PER_SECOND;
            } else if (words.length == 2) {
                marks.putIfAbsent(words[0], Double.valueOf(words[1]));
            }
        }
        Double admitted = marks.remove("admitted");
        Double handshake = marks.remove("handshake");
        if (marks.remove("end") == null || admitted == null || handshake == null || start < 0 || marks.isEmpty()) {
            return Optional.empty();
        }
        double began = start;
        Map<Address, Duration> answers = new HashMap<>();
        marks.forEach((address, at) -> answers.put(Address.parse(address), since(began, at)));
        return Optional.of(new JoinTimes(since(began, admitted), since(began, handshake), answers));
    }

    private static Duration since(double start, double at) {
        if (at < start) {
            throw new LabException("the machine's clock went back");
        }
        return Duration.ofMillis(Math.round((at - start) * 1_000));
    }
}
