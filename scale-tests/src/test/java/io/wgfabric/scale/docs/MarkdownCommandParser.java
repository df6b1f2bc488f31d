package io.wgfabric.scale.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A Markdown document parsed into shell commands and their expected output. An indented line such as {@code m1$ fabric
 * status} gives the host and the command. The lines below it are the output, which is omitted if it does not matter.
 */
final class MarkdownCommandParser {
    private static final Pattern PROMPT = Pattern.compile("( {4,})([a-z][a-z0-9-]*)\\$ (.+)");
    private static final Pattern HEADING = Pattern.compile("#+ (.+)");

    private final Path file;
    private final List<String> lines;
    private final List<Entry> entries = new ArrayList<>();
    private final List<String> orphanedLines = new ArrayList<>();

    /** One shell command in the document, with its zero-based line number, host and expected output. */
    record Entry(String section, int line, String indent, String host, String command, List<String> output) {
        Entry {
            output = List.copyOf(output);
        }

        Entry with(String newCommand, List<String> newOutput) {
            return new Entry(section, line, indent, host, newCommand, newOutput);
        }

        /** Parses a shell command line such as {@code m1$ fabric status}. The entry belongs to no document. */
        static Entry of(String line, String... output) {
            String[] parts = line.split("\\$ ", 2);
            return new Entry("", 0, "", parts[0], parts[1], List.of(output));
        }
    }

    private MarkdownCommandParser(Path file, List<String> lines) {
        this.file = file;
        this.lines = lines;
    }

    static MarkdownCommandParser read(Path file) throws IOException {
        MarkdownCommandParser transcript = new MarkdownCommandParser(file, Files.readAllLines(file));
        transcript.parse();
        return transcript;
    }

    private void parse() {
        String section = "";
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            Matcher heading = HEADING.matcher(line);
            Matcher prompt = PROMPT.matcher(line);
            if (heading.matches()) {
                section = heading.group(1);
            } else if (prompt.matches()) {
                List<String> output = readOutput(i + 1, prompt.group(1));
                entries.add(new Entry(section, i, prompt.group(1), prompt.group(2), prompt.group(3), output));
                i += output.size();
            } else if (line.startsWith("    ") || line.startsWith("```")) {
                orphanedLines.add(file.getFileName() + ":" + (i + 1) + ": " + line.strip());
            }
        }
    }

    /** Returns the output lines below a command, without trailing blank lines. */
    private List<String> readOutput(int from, String indent) {
        int end = from;
        for (int i = from; i < lines.size(); i++) {
            String line = lines.get(i);
            if (PROMPT.matcher(line).matches() || !(line.isBlank() || line.startsWith(indent))) {
                break;
            }
            end = line.isBlank() ? end : i + 1;
        }
        return lines.subList(from, end).stream()
                .map(line -> line.isBlank() ? "" : line.substring(indent.length()))
                .toList();
    }

    List<Entry> entries() {
        return List.copyOf(entries);
    }

    /** Returns the hostnames in order of first appearance. */
    List<String> hosts() {
        return entries.stream().map(Entry::host).distinct().toList();
    }

    /** Returns the code lines that are not part of any command and are therefore never run. */
    List<String> orphanedLines() {
        return List.copyOf(orphanedLines);
    }

    void rewrite(Map<Entry, Entry> replacements) throws IOException {
        if (replacements.isEmpty()) {
            return;
        }
        Map<Integer, Entry> byLine = new TreeMap<>();
        replacements.keySet().forEach(entry -> byLine.put(-entry.line(), entry));
        List<String> text = new ArrayList<>(lines);
        // Work backward, so that earlier line numbers stay valid.
        for (Entry original : byLine.values()) {
            Entry updated = replacements.getOrDefault(original, original);
            List<String> block = text.subList(
                    original.line(), original.line() + 1 + original.output().size());
            block.clear();
            block.add(original.indent() + original.host() + "$ " + updated.command());
            updated.output().forEach(line -> block.add((original.indent() + line).stripTrailing()));
        }
        Files.write(file, text);
    }
}
