package io.wgfabric.javalin.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * Asks for a confirmation before something is lost for good. Only a person at a terminal is asked. A script goes on
 * without a question, since nobody could answer it, and {@code --yes} answers it beforehand.
 */
final class Confirmation {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-y", "--yes"},
            description = "Do not ask. Nobody is asked either where there is no terminal.")
    private boolean yes;

    boolean isGiven() {
        return yes;
    }

    /** @throws IOException if somebody was asked, and did not say yes */
    void require(String question) throws IOException {
        Terminal terminal = Terminal.current();
        if (yes || !terminal.canAsk()) {
            return;
        }
        if (spec == null) {
            throw new IllegalStateException("picocli fills this in");
        }
        PrintWriter err = spec.commandLine().getErr();
        err.print(question + " [y/N] ");
        err.flush();
        String answer = terminal.readLine().strip().toLowerCase(Locale.ROOT);
        if (!answer.equals("y") && !answer.equals("yes")) {
            throw new IOException("nothing was changed");
        }
    }
}
