package io.wgfabric.javalin.cli;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The terminal of whoever typed a command. It is this process's own, except on a thread of the {@link CommandServer}.
 * The launcher finds out whether there is one, since Java tells only of input and output together.
 */
class Terminal {
    private static final ThreadLocal<@Nullable Terminal> OF_CALLER = new ThreadLocal<>();

    /** Whether standard output is a terminal. */
    final boolean out;

    /** Whether standard input is a terminal. */
    final boolean in;

    /** Whether colours are wanted in what is printed. */
    final boolean colours;

    Terminal(boolean out, boolean in, boolean colours) {
        this.out = out;
        this.in = in;
        this.colours = colours;
    }

    static Terminal current() {
        Terminal ofCaller = OF_CALLER.get();
        if (ofCaller != null) {
            return ofCaller;
        }
        boolean out = Boolean.getBoolean("fabric.terminal");
        return new Terminal(
                out,
                Boolean.getBoolean("fabric.terminal.in"),
                Colour.isOn(out, System.getenv("NO_COLOR"), System.getenv("TERM")));
    }

    /** Makes this the terminal of the calling thread, for the rest of its life. */
    void attach() {
        OF_CALLER.set(this);
    }

    /** Returns whether this thread runs a command for another process. */
    static boolean isRemote() {
        return OF_CALLER.get() != null;
    }

    /** Returns whether standard output is a terminal. */
    static boolean out() {
        return current().out;
    }

    /** Returns whether somebody can answer a question, which needs a terminal for both input and output. */
    boolean canAsk() {
        return out && in;
    }

    /** Returns the line that somebody types; empty at the end of the input. */
    String readLine() throws IOException {
        String line = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return line == null ? "" : line;
    }
}
