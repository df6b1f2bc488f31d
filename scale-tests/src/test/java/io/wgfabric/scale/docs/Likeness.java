package io.wgfabric.scale.docs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Tells whether something printed today is what a document shows, apart from what differs by nature: ids, keys, times,
 * sizes, and further lines of progress.
 */
final class Likeness {
    /** Stands for any number of lines that a document leaves out. */
    private static final String LEFT_OUT = "...";

    /** A line that a program prints only when something takes seconds, as it may on a busy machine. */
    private static final Pattern PROGRESS = Pattern.compile("(the state is here, )?waiting for .*");

    private static final Map<Pattern, String> DIFFERENT = different();

    private Likeness() {}

    private static Map<Pattern, String> different() {
        Map<Pattern, String> different = new LinkedHashMap<>();
        // WireGuard may be in the kernel, or a program that needs more of the machine.
        different.put(Pattern.compile("^(wireguard|tun|limits) +ok .*"), "");
        different.put(Pattern.compile("\\((wireguard-go|kernel)\\b[^)]*\\)"), "(WIREGUARD)");
        different.put(Pattern.compile("\\b[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z"), "TIME");
        different.put(Pattern.compile("\\b([a-z])-[0-9a-v]{13}\\b"), "$1-ID");
        different.put(Pattern.compile("\\bjoin:[0-9a-f]+"), "join:ID");
        different.put(Pattern.compile("\\bfd[0-9a-f]{2}:[0-9a-f]{1,4}:[0-9a-f]{1,4}::"), "fd::");
        different.put(Pattern.compile("\\b[0-9a-f]{12,}\\b"), "HEX");
        different.put(
                Pattern.compile("\\b([0-9]+(\\.[0-9]+)?(ms|[smhdBKMG]|[KMG]i?B| bytes| MiB| s)\\b ?)+"), "QUANTITY ");
        different.put(Pattern.compile("\\b[0-9.]+[KMG]?/[0-9.]+[KMG]?\\b(?!/)"), "TRAFFIC");
        different.put(Pattern.compile("(?i)\\b(revision|number) +[0-9]+"), "$1 N");
        // A link leads to the manager that was asked.
        different.put(Pattern.compile("https://\\S+/ui/"), "PAGE");
        // The leader may have changed while a machine was busy.
        different.put(Pattern.compile("^Leader +\\S+"), "Leader M");
        different.put(Pattern.compile("\\b(leader|follower)\\b"), "MANAGER");
        different.put(Pattern.compile("\\s+"), " ");
        return different;
    }

    static boolean isPartial(List<String> shown) {
        return shown.contains(LEFT_OUT);
    }

    static boolean of(List<String> shown, List<String> printed) {
        List<String> expected =
                normal(shown.stream().filter(line -> !line.equals(LEFT_OUT)).toList());
        List<String> found = normal(printed);
        expected.removeIf(found::remove);
        found.removeAll(
                normal(printed.stream().filter(PROGRESS.asMatchPredicate()).toList()));
        return expected.isEmpty() && (isPartial(shown) || found.isEmpty());
    }

    /**
     * Returns lines in which the order of words does not matter: what a cluster has is sorted by ids, which are random.
     */
    private static List<String> normal(List<String> lines) {
        List<String> normal = new ArrayList<>();
        for (String line : lines) {
            String text = line;
            for (Map.Entry<Pattern, String> each : DIFFERENT.entrySet()) {
                text = each.getKey().matcher(text).replaceAll(each.getValue());
            }
            if (!text.isBlank()) {
                normal.add(Arrays.stream(text.strip().split("[ ,;()]+|[.:](?: |$)"))
                        .sorted()
                        .collect(Collectors.joining(" ")));
            }
        }
        return normal;
    }
}
