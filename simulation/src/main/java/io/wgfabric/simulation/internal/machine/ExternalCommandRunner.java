package io.wgfabric.simulation.internal.machine;

import io.wgfabric.simulation.TestClusterException;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Runs external programs with a timeout. Methods block and are thread-safe. */
public final class ExternalCommandRunner {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(20);

    /** The maximum output captured per stream. Further output is discarded. */
    private static final int MAX_OUTPUT_BYTES = 16 << 20;

    /** How long to wait for output after a process exits. An orphaned child may keep the pipe open. */
    private static final long PIPE_GRACE_MILLIS = 1_000;

    /** The system directories that are always searched, even if the user's PATH omits them. */
    private static final String SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

    private ExternalCommandRunner() {}

    public record Result(int status, String out, String err) {
        public boolean ok() {
            return status == 0;
        }

        /** Returns the last line of standard error, or of standard output if standard error is blank. */
        public String reason() {
            String output = err.isBlank() ? out : err;
            return output.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty())
                    .reduce((first, second) -> second)
                    .orElse("exit status " + status);
        }
    }

    /** Returns whether a program, given by name or absolute path, is installed. */
    public static boolean isInstalled(String program) {
        return Arrays.stream(searchPath().split(":", -1))
                .filter(directory -> !directory.isEmpty())
                .anyMatch(directory -> Files.isExecutable(Path.of(directory).resolve(program)));
    }

    /** Returns the {@code PATH} for external programs, which includes the system directories. */
    public static String searchPath() {
        String path = System.getenv("PATH");
        return path == null ? SYSTEM_PATH : path + ":" + SYSTEM_PATH;
    }

    public static Result run(String... command) {
        return run(DEFAULT_TIMEOUT, Map.of(), List.of(command));
    }

    /**
     * Runs a command that must succeed. On failure, throws {@link TestClusterException} with the last line of output.
     */
    public static Result runChecked(String... command) {
        return runChecked(run(command), List.of(command));
    }

    static Result runChecked(Result result, List<String> command) {
        if (!result.ok()) {
            throw new TestClusterException("'" + String.join(" ", command) + "' failed: " + result.reason());
        }
        return result;
    }

    /** Runs a command with extra environment variables and waits for it. Throws if it is missing or times out. */
    public static Result run(Duration timeout, Map<String, String> environment, List<String> command) {
        return awaitResult(start(environment, command), timeout, command);
    }

    /** Starts a process whose output is collected by {@link #awaitResult}. */
    static Process start(Map<String, String> environment, List<String> command) {
        return launch(builder(environment, command), command);
    }

    static Result awaitResult(Process process, Duration timeout, List<String> command) {
        StreamDrainer out = new StreamDrainer(process.getInputStream());
        StreamDrainer err = new StreamDrainer(process.getErrorStream());
        out.start();
        err.start();
        try {
            process.getOutputStream().close();
            if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new TestClusterException("'" + String.join(" ", command) + "' timed out after "
                        + timeout.toSeconds() + " s: " + err.text());
            }
            return new Result(process.exitValue(), out.text(), err.text());
        } catch (IOException e) {
            throw new TestClusterException("I/O error while running '" + command.get(0) + "': " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TestClusterException("interrupted", e);
        } finally {
            process.destroyForcibly();
        }
    }

    /** Starts a background process and appends its output to the log file. */
    public static Process start(Map<String, String> environment, Path log, List<String> command) {
        ProcessBuilder builder = builder(environment, command)
                .redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log.toFile()))
                .redirectInput(new File("/dev/null"));
        return launch(builder, command);
    }

    /** Waits uninterruptibly for a process to exit. */
    static void awaitExit(Process process) {
        // onExit() waits by PID, which may have been reused if the process exited long ago.
        if (process.isAlive()) {
            process.onExit().join();
        }
    }

    /** Starts a process whose standard input and output are piped to the caller. */
    public static Process startPiped(Map<String, String> environment, Path errorLog, List<String> command) {
        return launch(builder(environment, command).redirectError(Redirect.appendTo(errorLog.toFile())), command);
    }

    private static ProcessBuilder builder(Map<String, String> environment, List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(new ArrayList<>(command));
        // The user's own FABRIC_* settings must not affect the test cluster, except for the runtime to test.
        builder.environment().keySet().removeIf(name -> name.startsWith("FABRIC_") && !name.equals("FABRIC_RUNTIME"));
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("PATH", searchPath());
        builder.environment().putAll(environment);
        return builder;
    }

    private static Process launch(ProcessBuilder builder, List<String> command) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new TestClusterException("cannot start '" + command.get(0) + "': " + e.getMessage(), e);
        }
    }

    /** Reads one output stream of a process until EOF. */
    private static final class StreamDrainer extends Thread {
        private final InputStream stream;
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        StreamDrainer(InputStream stream) {
            super("lab-output");
            setDaemon(true);
            this.stream = stream;
        }

        @Override
        public void run() {
            byte[] chunk = new byte[8192];
            try {
                for (int count = stream.read(chunk); count >= 0; count = stream.read(chunk)) {
                    append(chunk, count);
                }
            } catch (IOException e) {
                // The process was killed. Keep the output read so far.
            }
        }

        private synchronized void append(byte[] chunk, int count) {
            if (bytes.size() < MAX_OUTPUT_BYTES) {
                bytes.write(chunk, 0, count);
            }
        }

        String text() throws InterruptedException {
            join(PIPE_GRACE_MILLIS);
            synchronized (this) {
                return bytes.toString(StandardCharsets.UTF_8);
            }
        }
    }

    /** Builds an argument list from the values, flattening collections. */
    public static List<String> args(Object... values) {
        return Stream.of(values)
                .flatMap(value -> value instanceof Collection<?> collection ? collection.stream() : Stream.of(value))
                .map(Object::toString)
                .toList();
    }
}
