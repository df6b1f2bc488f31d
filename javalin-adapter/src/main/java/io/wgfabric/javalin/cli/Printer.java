package io.wgfabric.javalin.cli;

import io.wgfabric.core.codec.Json;
import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;

/** Prints the result of a command, for people or for programs. */
final class Printer {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description =
                    "${COMPLETION-CANDIDATES}; table if left out. A wide table has more columns, if there are more.",
            completionCandidates = Names.class)
    private Format format = Format.TABLE;

    /** The formats as users write them. */
    static final class Names implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("table", "wide", "json", "yaml").iterator();
        }
    }

    /** @param table the text for people; computed only if it is printed */
    void print(JsonNode value, Supplier<String> table) {
        PrintWriter out = out();
        out.print(text(value, table));
        out.flush();
    }

    /** Prints a value that is turned into JSON only if programs read it. */
    void printValue(Object value, Supplier<String> table) {
        PrintWriter out = out();
        out.print(isTable() ? table.get() : text(Json.mapper().valueToTree(value), table));
        out.flush();
    }

    String text(JsonNode value, Supplier<String> table) {
        return switch (format) {
            case TABLE, WIDE -> table.get();
            case JSON -> Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(value) + "\n";
            case YAML -> Yaml.of(value);
        };
    }

    /** Returns whether the output is a table, for people. */
    boolean isTable() {
        return format == Format.TABLE || format == Format.WIDE;
    }

    /** Says a line to people beside the output, which may go into a file. */
    void note(String line) {
        if (isTable()) {
            progress(line);
        }
    }

    /** Says a line on standard error that a person has to read, whatever the output is. */
    void progress(String line) {
        if (spec != null) {
            spec.commandLine().getErr().println(line);
            spec.commandLine().getErr().flush();
        }
    }

    /** Returns whether the table has the additional columns. */
    boolean isWide() {
        return format == Format.WIDE;
    }

    /** Returns whether the output is JSON. */
    boolean isJson() {
        return format == Format.JSON;
    }

    PrintWriter out() {
        if (spec == null) {
            throw new IllegalStateException("picocli fills this in");
        }
        return spec.commandLine().getOut();
    }
}
