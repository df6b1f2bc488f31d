package io.wgfabric.cli.output;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Prompts for confirmation before an irreversible action. The prompt is skipped without a terminal, as in scripts, and
 * with {@code --yes}.
 */
public final class ConfirmationPrompt {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-y", "--yes"},
            description = "Skip the confirmation prompt. There is no prompt without a terminal.")
    private boolean yes;

    public boolean isPreconfirmed() {
        return yes;
    }

    /**
     * Prompts the user to confirm, unless {@code --yes} was given or the terminal is not interactive.
     *
     * @throws IOException if the user was prompted and did not confirm
     */
    public void require(String question) throws IOException {
        Terminal terminal = Terminal.current();
        if (yes || !terminal.isInteractive()) {
            return;
        }
        if (spec == null) {
            throw new IllegalStateException("field was not injected by picocli");
        }
        PrintWriter err = spec.commandLine().getErr();
        err.print(question + " [y/N] ");
        err.flush();
        String reply = terminal.readLine().strip().toLowerCase(Locale.ROOT);
        if (!reply.equals("y") && !reply.equals("yes")) {
            throw new IOException("aborted; nothing was changed");
        }
    }
}
