package io.wgfabric.simulation.internal.machine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The memory and CPU usage of a process, as reported by proc(5).
 *
 * @param name the program name, such as {@code java}
 * @param residentKib the resident set size in KiB, including shared file mappings
 * @param anonymousKib the anonymous part of the resident set: heap, stacks, compiled code and modified pages of mapped
 *     files
 * @param cpu the CPU time of the process and of its exited children, with 10 ms resolution
 */
public record ProcessResourceUsage(String name, long residentKib, long anonymousKib, Duration cpu) {
    /** A shell script that prints the {@code /proc} status and stat files of every process on a test machine. */
    private static final String SCRIPT = """
        for p in /proc/[0-9]*; do
          if [ $p/ns/net -ef /proc/self/ns/net ] || [ $1 = 1 ]; then files="${files-} $p/status $p/stat"; fi
        done
        cat $files 2>/dev/null || :
        """;

    private static final Pattern FIELD = Pattern.compile("(Name|Pid|VmRSS|RssAnon):\\s+(\\S+).*");

    /** Matches a line of {@code /proc/PID/stat}. It captures the PID, the name and the four CPU times. */
    private static final Pattern STAT = Pattern.compile("(\\d+) \\((.*)\\) \\S(?: -?\\d+){10}((?: \\d+){4}) .*");

    /** The length of a clock tick. USER_HZ is 100 on every Linux platform that runs Java. */
    private static final long TICK_MILLIS = 10;

    /** Returns whether this is a JVM or the native executable, rather than a program that a node starts. */
    public boolean isRuntime() {
        return NodeRuntime.ofProgram(name).isPresent();
    }

    public static List<ProcessResourceUsage> collect(TestHost machine) {
        return parse(machine.sh(SCRIPT, machine.pid()));
    }

    static List<ProcessResourceUsage> parse(String output) {
        Map<String, Map<String, String>> statusByPid = new HashMap<>();
        Map<String, String> fields = new HashMap<>();
        List<ProcessResourceUsage> usages = new ArrayList<>();
        for (String line : output.lines().toList()) {
            Matcher field = FIELD.matcher(line);
            Matcher stat = STAT.matcher(line);
            if (field.matches()) {
                if (field.group(1).equals("Name")) {
                    fields = new HashMap<>();
                } else if (field.group(1).equals("Pid")) {
                    statusByPid.put(field.group(2), fields);
                }
                fields.put(field.group(1), field.group(2));
            } else if (stat.matches() && statusByPid.containsKey(stat.group(1))) {
                Map<String, String> status = statusByPid.get(stat.group(1));
                long ticks = Stream.of(stat.group(3).strip().split(" ", -1))
                        .mapToLong(Long::parseLong)
                        .sum();
                usages.add(new ProcessResourceUsage(
                        stat.group(2),
                        Long.parseLong(status.getOrDefault("VmRSS", "0")),
                        Long.parseLong(status.getOrDefault("RssAnon", "0")),
                        Duration.ofMillis(ticks * TICK_MILLIS)));
            }
        }
        return usages;
    }
}
