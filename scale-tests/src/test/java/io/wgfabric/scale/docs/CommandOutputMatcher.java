package io.wgfabric.scale.docs;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Compares the actual output of a command with the output shown in a document. It ignores what varies between runs:
 * IDs, keys, times, sizes and extra progress lines.
 */
final class CommandOutputMatcher {
    /** The placeholder that stands for any number of output lines that the document omits. */
    private static final String ELLIPSIS = "...";

    /** Matches progress messages in command output. They appear only if a step takes seconds, as on a busy host. */
    private static final Pattern PROGRESS = Pattern.compile("[Ww]aiting for .*");

    /** Matches the rows of {@code fabric doctor} output that differ between kernel and userspace WireGuard. */
    private static final Pattern BACKEND_ROW = Pattern.compile("(?m)^(wireguard|tun|limits) +ok .*(\\n +\\S.*)*");

    private static final Map<Pattern, String> NORMALIZATIONS = normalizations();

    private CommandOutputMatcher() {}

    private static Map<Pattern, String> normalizations() {
        Map<Pattern, String> rules = new LinkedHashMap<>();
        // The last column of the node list is the host's operating system.
        rules.put(Pattern.compile("^(n-\\w+ +\\S+ +(?:manager|peer) .*) {3}\\S.*"), "$1 OS");
        rules.put(Pattern.compile("\\((wireguard-go|kernel)\\b[^)]*\\)"), "(WIREGUARD)");
        rules.put(Pattern.compile("\\b[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.]+Z"), "TIME");
        // The source of an audit entry for a command on the first manager. Only the JVM's CLI forwards commands to the
        // running manager, which sends them over loopback.
        rules.put(Pattern.compile("(TIME +operator:\\S+ +)(127\\.0\\.0\\.1|10\\.77\\.0\\.11) "), "$1FIRST-MANAGER ");
        rules.put(Pattern.compile("\\b([a-z])-[0-9a-v]{13}\\b"), "$1-ID");
        rules.put(Pattern.compile("\\bjoin:[0-9a-f]+"), "join:ID");
        rules.put(Pattern.compile("\\bfd[0-9a-f]{2}:[0-9a-f]{1,4}:[0-9a-f]{1,4}::"), "fd::");
        rules.put(Pattern.compile("\\b[0-9a-f]{12,}\\b"), "HEX");
        rules.put(Pattern.compile("\\b[0-9.]+[KMG]?/[0-9.]+[KMG]?\\b(?!/)"), "TRAFFIC");
        rules.put(Pattern.compile("\\b([0-9]+(\\.[0-9]+)?(ms|[smhdBKMG]|[KMG]i?B| bytes| MiB| s)\\b ?)+"), "QUANTITY ");
        rules.put(Pattern.compile("(?i)\\b(revision|number) +[0-9]+"), "$1 N");
        rules.put(Pattern.compile("^Log position: [0-9.]+"), "Log position: N");
        // A ping with a deadline sends packets until one is answered.
        rules.put(Pattern.compile("^[0-9]+ packets transmitted, [1-9][0-9]* received, .*"), "PING ANSWERED");
        // The link points to whichever manager handled the request.
        rules.put(Pattern.compile("https://\\S+/ui/"), "PAGE");
        // The leader can change while a host is busy.
        rules.put(Pattern.compile("^Leader +\\S+"), "Leader M");
        rules.put(Pattern.compile("\\b(leader|follower)\\b"), "MANAGER");
        rules.put(Pattern.compile("\\s+"), " ");
        return rules;
    }

    static boolean isPartial(List<String> documented) {
        return documented.contains(ELLIPSIS);
    }

    static boolean matches(List<String> documented, List<String> printed) {
        List<String> expected = normalize(
                documented.stream().filter(line -> !line.equals(ELLIPSIS)).toList());
        List<String> actual = normalize(printed);
        expected.removeIf(actual::remove);
        actual.removeAll(
                normalize(printed.stream().filter(PROGRESS.asMatchPredicate()).toList()));
        return expected.isEmpty() && (isPartial(documented) || actual.isEmpty());
    }

    /**
     * Normalizes command output for comparison. Masks values that vary between runs. Sorts each line's words, because
     * lists are ordered by random ID.
     */
    private static List<String> normalize(List<String> lines) {
        List<String> normalized = new ArrayList<>();
        String output = BACKEND_ROW.matcher(String.join("\n", lines)).replaceAll("");
        for (String line : output.lines().toList()) {
            String text = line;
            for (Map.Entry<Pattern, String> rule : NORMALIZATIONS.entrySet()) {
                text = rule.getKey().matcher(text).replaceAll(rule.getValue());
            }
            if (!text.isBlank()) {
                normalized.add(Arrays.stream(text.strip().split("[ ,;()]+|[.:](?: |$)"))
                        .sorted()
                        .collect(Collectors.joining(" ")));
            }
        }
        return normalized;
    }
}
