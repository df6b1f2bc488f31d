package io.wgfabric.agent.internal.system;

import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A subprocess, such as {@code ip monitor}, that prints one line per system event. It terminates when this process
 * does, even after a crash. Not thread-safe.
 */
public final class SystemEventMonitor {
    private static final Logger LOGGER = System.getLogger(SystemEventMonitor.class.getName());

    /**
     * Shell code that kills the monitoring command when standard input closes, which happens when the JVM exits. The shell
     * closes its own output, so that the reader notices if the command dies. Warnings are discarded, because they would
     * fill an unread pipe and then block the command.
     */
    private static final String KILL_ON_STDIN_EOF =
            " 2>/dev/null & monitor=$!; exec >&- 2>&-; read -r _; kill \"$monitor\"";

    private static final Duration MIN_RESTART_DELAY = Duration.ofMillis(500);
    private static final Duration MAX_RESTART_DELAY = Duration.ofMinutes(1);

    private final ProcessRunner runner;
    private final String command;
    private final Consumer<String> listener;
    private @Nullable Process process;
    private boolean wasStarted;
    private long startedNanos;
    private Duration restartDelay = MIN_RESTART_DELAY;

    /**
     * Creates a monitor for a shell command's output. Once started, it passes each line to the listener on a dedicated
     * thread.
     */
    public SystemEventMonitor(ProcessRunner runner, String command, Consumer<String> listener) {
        this.runner = runner;
        this.command = command;
        this.listener = listener;
    }

    /** Returns the monitoring subprocess, or null if it is not running. It is a wrapper shell. */
    public @Nullable Process running() {
        Process current = process;
        return current != null && current.isAlive() ? current : null;
    }

    /** Starts the event monitoring subprocess. Restarts are limited by exponential backoff. */
    public void start() {
        long now = System.nanoTime();
        long elapsed = now - startedNanos;
        if (wasStarted && elapsed < restartDelay.toNanos()) {
            return;
        }
        Duration doubled = restartDelay.multipliedBy(2);
        boolean resetBackoff = !wasStarted || elapsed > MAX_RESTART_DELAY.toNanos();
        restartDelay = resetBackoff
                ? MIN_RESTART_DELAY
                : doubled.compareTo(MAX_RESTART_DELAY) < 0 ? doubled : MAX_RESTART_DELAY;
        wasStarted = true;
        startedNanos = now;
        try {
            Process started = runner.start(List.of("sh", "-c", command + KILL_ON_STDIN_EOF));
            process = started;
            Thread.ofPlatform().daemon().name("fabric-monitor").start(() -> read(started));
        } catch (NetworkConfigException e) {
            LOGGER.log(Level.DEBUG, "Cannot start monitor ''{0}'': {1}", command, e.getMessage());
        }
    }

    private void read(Process shell) {
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(shell.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                dispatch(line);
            }
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Cannot read system events from command ''{0}'': {1}", command, e.getMessage());
        }
        shell.destroy();
    }

    private void dispatch(String line) {
        try {
            listener.accept(line);
        } catch (IllegalArgumentException e) {
            LOGGER.log(Level.DEBUG, "Skipping an unreadable event of ''{0}'': {1}", command, e.getMessage());
        }
    }

    public void stop() {
        Process current = process;
        process = null;
        wasStarted = false;
        if (current != null) {
            try {
                current.getOutputStream().close();
            } catch (IOException e) {
                current.destroy();
            }
        }
    }
}
