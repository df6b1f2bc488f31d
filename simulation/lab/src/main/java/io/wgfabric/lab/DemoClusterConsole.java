package io.wgfabric.lab;

import io.wgfabric.simulation.internal.machine.Durations;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Prints the progress of the local demo cluster. Each step gets one line, and a terminal also gets a live status line.
 * Thread-safe. The rendering thread runs until the process exits.
 */
final class DemoClusterConsole {
    private static final String SPINNER = "|/-\\";
    private static final long FRAME_MILLIS = 120;
    private static final int STATUS_LINE_WIDTH = 78;
    private static final String ERASE_LINE = "\r\u001b[K";

    private final PrintStream out;
    private final boolean interactive;
    private final boolean color;
    private @Nullable String title;
    private String activity = "";
    private long stepStartNanos;
    private int frame;
    private boolean muted;

    /** The result of one step of the demo. */
    enum StepStatus {
        OK("ok", "\u001b[32m"),
        FAILED("FAILED", "\u001b[1;31m"),
        NOTE("note", "\u001b[33m");

        private final String text;
        private final String color;

        StepStatus(String text, String color) {
            this.text = text;
            this.color = color;
        }
    }

    DemoClusterConsole(PrintStream out, boolean interactive, boolean color) {
        this.out = out;
        this.interactive = interactive;
        this.color = color;
        if (interactive) {
            Thread.ofPlatform().daemon().name("lab-console").start(this::renderLoop);
        }
    }

    private void renderLoop() {
        synchronized (this) {
            while (true) {
                render();
                try {
                    wait(FRAME_MILLIS);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
        }
    }

    private void render() {
        if (title == null || muted) {
            return;
        }
        char spinner = SPINNER.charAt(frame++ % SPINNER.length());
        double seconds = Durations.since(stepStartNanos).toMillis() / 1000.0;
        String text = String.format(Locale.ROOT, "  %c      %s  %.1f s  %s", spinner, title, seconds, activity);
        out.print(ERASE_LINE + text.substring(0, Math.min(STATUS_LINE_WIDTH, text.length())));
        out.flush();
    }

    synchronized void beginStep(String step) {
        title = step;
        activity = "";
        stepStartNanos = System.nanoTime();
        if (interactive) {
            render();
        }
    }

    /** Sets the progress text of the current step. It is shown only on a terminal. */
    synchronized void setActivity(String text) {
        activity = text;
    }

    synchronized void endStep(StepStatus status, Duration elapsed, String detail) {
        String step = title == null ? "" : title;
        title = null;
        String line = String.format(
                Locale.ROOT, "  %s %-38s %9s  %s", formatStatus(status), step, Durations.format(elapsed), detail);
        println(line.stripTrailing());
    }

    private String formatStatus(StepStatus status) {
        String padded = String.format(Locale.ROOT, "%-6s", status.text);
        return color ? status.color + padded + "\u001b[0m" : padded;
    }

    synchronized void println(String text) {
        if (!muted) {
            printUnmuted(text);
        }
    }

    /** Suppresses console output during the demo cluster's shutdown. {@link #printUnmuted} still prints. */
    synchronized void mute() {
        muted = true;
    }

    synchronized void printUnmuted(String text) {
        out.println((interactive ? ERASE_LINE : "") + text);
        out.flush();
    }

    String bold(String text) {
        return color ? "\u001b[1m" + text + "\u001b[0m" : text;
    }

    String colorResult(boolean passed, String text) {
        return color ? (passed ? StepStatus.OK.color : StepStatus.FAILED.color) + text + "\u001b[0m" : text;
    }
}
