package io.wgfabric.cli.output;

import io.wgfabric.protocol.internal.codec.Json;
import java.io.PrintWriter;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;

/** Prints a command's result as a table, JSON or YAML, according to {@code --output}. */
public final class OutputPrinter {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: ${COMPLETION-CANDIDATES}. 'wide' adds"
                    + " columns where available. Default: table.",
            completionCandidates = FormatCandidates.class)
    private OutputFormat format = OutputFormat.TABLE;

    static final class FormatCandidates implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("table", "wide", "json", "yaml").iterator();
        }
    }

    /** Prints a JSON value in the selected format. {@code table} is called only for human-readable output. */
    public void print(JsonNode value, Supplier<String> table) {
        PrintWriter out = out();
        out.print(render(value, table));
        out.flush();
    }

    /** Prints a response. JSON and YAML show it as received, including fields that this version does not know. */
    public <T> void print(T response, Function<T, String> table) {
        print(ResponseJson.of(response), () -> table.apply(response));
    }

    /** Prints a value in the selected output format: a table, JSON or YAML. */
    public void printValue(Object value, Supplier<String> table) {
        PrintWriter out = out();
        out.print(isTable() ? table.get() : render(Json.mapper().valueToTree(value), table));
        out.flush();
    }

    String render(JsonNode value, Supplier<String> table) {
        return switch (format) {
            case TABLE, WIDE -> table.get();
            case JSON -> Json.mapper().writerWithDefaultPrettyPrinter().writeValueAsString(value) + "\n";
            case YAML -> YamlCodec.format(value);
        };
    }

    public boolean isTable() {
        return format == OutputFormat.TABLE || format == OutputFormat.WIDE;
    }

    /** Prints a hint for human readers to standard error, unless the output format is JSON or YAML. */
    public void note(String line) {
        if (isTable()) {
            progress(line);
        }
    }

    /** Prints a message to standard error in every output format. */
    public void progress(String line) {
        if (spec != null) {
            spec.commandLine().getErr().println(line);
            spec.commandLine().getErr().flush();
        }
    }

    public boolean isWide() {
        return format == OutputFormat.WIDE;
    }

    public boolean isJson() {
        return format == OutputFormat.JSON;
    }

    public PrintWriter out() {
        return Objects.requireNonNull(spec).commandLine().getOut();
    }
}
