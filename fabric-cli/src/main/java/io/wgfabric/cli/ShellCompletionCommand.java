package io.wgfabric.cli;

import io.wgfabric.cli.support.NodeNameCompleter;
import java.io.PrintWriter;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code fabric completion}, which prints a shell completion script. */
@Command(
        name = "completion",
        description = "Print a shell completion script for bash or zsh.",
        footer = {
            "  source <(fabric completion bash)",
            "  fabric completion bash > /etc/bash_completion.d/fabric",
            "  source <(fabric completion zsh)        add this line to ~/.zshrc",
        })
final class ShellCompletionCommand implements Callable<Integer> {

    enum Shell {
        BASH,
        ZSH;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(paramLabel = "bash|zsh", description = "Shell to generate the script for.")
    @SuppressWarnings("UnusedVariable") // the script detects the shell at run time
    private Shell shell = Shell.BASH;

    @Override
    public Integer call() {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        out.print(NodeNameCompleter.expandPlaceholders(AutoComplete.bash("fabric", RootCommand.commandLine())));
        out.flush();
        return 0;
    }
}
