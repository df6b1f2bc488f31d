package io.wgfabric.cli.output;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The terminal of the user who ran a CLI command. The command itself may execute in another process. The launcher
 * script detects the terminal, because Java cannot test input and output separately.
 */
public class Terminal {
    private static final ThreadLocal<@Nullable Terminal> REMOTE = new ThreadLocal<>();

    public final boolean stdoutIsTty;

    public final boolean stdinIsTty;

    public final boolean colorEnabled;

    public Terminal(boolean stdoutIsTty, boolean stdinIsTty, boolean colorEnabled) {
        this.stdoutIsTty = stdoutIsTty;
        this.stdinIsTty = stdinIsTty;
        this.colorEnabled = colorEnabled;
    }

    public static Terminal current() {
        Terminal remote = REMOTE.get();
        if (remote != null) {
            return remote;
        }
        boolean stdoutIsTty = Boolean.getBoolean("fabric.terminal");
        return new Terminal(
                stdoutIsTty,
                Boolean.getBoolean("fabric.terminal.in"),
                AnsiColor.isEnabled(stdoutIsTty, System.getenv("NO_COLOR"), System.getenv("TERM")));
    }

    /** Makes all further console input and output of the calling thread use this terminal. */
    public void attach() {
        REMOTE.set(this);
    }

    /** Returns whether the current CLI command was forwarded from another process. This is per thread. */
    public static boolean isRemote() {
        return REMOTE.get() != null;
    }

    public static boolean isStdoutTty() {
        return current().stdoutIsTty;
    }

    boolean isInteractive() {
        return stdoutIsTty && stdinIsTty;
    }

    /** Reads a line of user input. Returns an empty string at end of input. */
    public String readLine() throws IOException {
        String line = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8)).readLine();
        return line == null ? "" : line;
    }
}
