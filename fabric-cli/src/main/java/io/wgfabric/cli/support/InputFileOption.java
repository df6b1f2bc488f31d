package io.wgfabric.cli.support;

import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The document that a command reads, given either as {@code -f FILE} or as {@code FILE}. */
public final class InputFileOption {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "File to read, or '-' for standard input.")
    private @Nullable Path option;

    @Parameters(arity = "0..1", paramLabel = "FILE", description = "Same as --file. One of the two is required.")
    private @Nullable Path argument;

    /** Returns the file, or throws {@link ParameterException} unless exactly one was given. */
    public InputFile file() {
        if ((option == null) == (argument == null)) {
            throw new ParameterException(
                    Objects.requireNonNull(spec).commandLine(),
                    "specify exactly one file: -f FILE, or '-f -' for standard input");
        }
        return new InputFile(Objects.requireNonNull(option == null ? argument : option));
    }
}
