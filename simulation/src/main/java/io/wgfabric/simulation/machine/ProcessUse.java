package io.wgfabric.simulation.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The memory and processor time that a process uses, as the kernel counts them (proc(5)).
 *
 * @param name the name of the program, such as {@code java}
 * @param residentKib the memory that is not swapped out, in KiB, with files that other processes have mapped as well
 * @param ownKib the part of it that no file backs: heap, stacks, compiled code, and what it changed of mapped files
 * @param cpu the processor time since it started, to 10 ms
 */
public record ProcessUse(String name, long residentKib, long ownKib, Duration cpu) {
    /** Prints two files of every process in the machine's network namespace, or in its container; a process may end meanwhile. */
    private static final String SCRIPT = """
        for p in /proc/[0-9]*; do
          if [ $p/ns/net -ef /proc/self/ns/net ] || [ $1 = 1 ]; then files="${files-} $p/status $p/stat"; fi
        done
        cat $files 2>/dev/null || :
        """;

    private static final Pattern FIELD = Pattern.compile("(Name|Pid|VmRSS|RssAnon):\\s+(\\S+).*");

    /** Process id, name, eleven fields, and the ticks in user and kernel mode. */
    private static final Pattern STAT = Pattern.compile("(\\d+) \\((.*)\\) \\S(?: -?\\d+){10} (\\d+) (\\d+) .*");

    /** USER_HZ, which is 100 wherever Java runs on Linux. */
    private static final long TICK_MILLIS = 10;

    /** Returns what the processes of a machine use. */
    public static List<ProcessUse> on(Machine machine) {
        return parse(machine.sh(SCRIPT, machine.pid()));
    }

    static List<ProcessUse> parse(String printed) {
        Map<String, Map<String, String>> memory = new HashMap<>();
        Map<String, String> fields = new HashMap<>();
        List<ProcessUse> found = new ArrayList<>();
        for (String line : printed.lines().toList()) {
            Matcher field = FIELD.matcher(line);
            Matcher stat = STAT.matcher(line);
            if (field.matches()) {
                if (field.group(1).equals("Name")) {
                    fields = new HashMap<>();
                } else if (field.group(1).equals("Pid")) {
                    memory.put(field.group(2), fields);
                }
                fields.put(field.group(1), field.group(2));
            } else if (stat.matches() && memory.containsKey(stat.group(1))) {
                Map<String, String> of = memory.get(stat.group(1));
                long ticks = Long.parseLong(stat.group(3)) + Long.parseLong(stat.group(4));
                found.add(new ProcessUse(
                        stat.group(2),
                        Long.parseLong(of.getOrDefault("VmRSS", "0")),
                        Long.parseLong(of.getOrDefault("RssAnon", "0")),
                        Duration.ofMillis(ticks * TICK_MILLIS)));
            }
        }
        return found;
    }
}
