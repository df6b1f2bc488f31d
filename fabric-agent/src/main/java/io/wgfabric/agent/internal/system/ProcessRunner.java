package io.wgfabric.agent.internal.system;

import io.wgfabric.protocol.internal.crypto.SecretBuffer;
import io.wgfabric.protocol.internal.system.NetworkConfigException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs subprocesses with a timeout and bounded output. Secrets must be passed on standard input, never as arguments,
 * which other processes can see.
 */
public final class ProcessRunner {
    public static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** The maximum output size of a subprocess, enough for a dump of about 50,000 peers. */
    private static final int MAX_OUTPUT_BYTES = 16 << 20;

    /** The soft memory limit ({@code GOMEMLIMIT}) for subprocesses written in Go, such as wireguard-go. */
    private static final String GO_MEMORY_LIMIT = "96MiB";

    /**
     * The garbage that they may accumulate ({@code GOGC}), relative to their live heap. That of wireguard-go consists of
     * packet buffers that are mostly untouched, so the default of 100 would multiply its resident memory.
     */
    private static final String GO_GARBAGE_PERCENT = "10";

    private static final int MAX_ERROR_BYTES = 64 << 10;
    private static final byte[] NO_INPUT = new byte[0];

    /** Directories that are always searched for executables, even if the service's PATH omits them. */
    private static final List<String> SYSTEM_DIRECTORIES =
            List.of("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin");

    /** A cache of executable paths. The agent looks some up in every reconcile pass. */
    private static final Map<String, Path> PATH_CACHE = new ConcurrentHashMap<>();

    /** Prints one byte, and then runs its arguments. Without that byte, the command has not started. */
    private static final List<String> CONFIRM_START = List.of("sh", "-c", "echo; exec \"$@\"", "-");

    private static final int MAX_START_ATTEMPTS = 5;

    private final List<String> prefix;
    private final boolean confirmsStart;

    /** Creates a runner that prepends a prefix such as {@code ip netns exec NAME} to every command. */
    public ProcessRunner(List<String> prefix) {
        this(prefix, false);
    }

    ProcessRunner(List<String> prefix, boolean confirmsStart) {
        this.prefix = List.copyOf(prefix);
        this.confirmsStart = confirmsStart;
    }

    /**
     * Returns a runner whose commands survive Ctrl-C and a closing terminal, provided that {@code setsid} is installed.
     * Each command gets its own session. Until it has one, such a signal still kills it, so it is then started again.
     */
    public static ProcessRunner detached() {
        return locate("setsid") == null ? new ProcessRunner(List.of()) : new ProcessRunner(List.of("setsid"), true);
    }

    /** The exit status and output of a subprocess. */
    public static final class Result {
        private final int exitCode;
        private final byte[] stdout;
        private final String stderr;

        Result(int exitCode, byte[] stdout, String stderr) {
            this.exitCode = exitCode;
            this.stdout = stdout;
            this.stderr = stderr;
        }

        /** Returns standard output without copying it. The caller must zero any secrets in it. */
        public byte[] stdout() {
            return stdout;
        }

        public String stderr() {
            return stderr;
        }

        public boolean isSuccess() {
            return exitCode == 0;
        }

        public String text() {
            return new String(stdout, StandardCharsets.UTF_8);
        }

        /**
         * Returns the process's error message. That is the last line of standard error, or of standard output if
         * standard error is empty.
         */
        public String errorMessage() {
            String message = stderr.isBlank() ? text() : stderr;
            return message.lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && line.charAt(0) < 0x2500 && !line.startsWith("Command failed"))
                    .reduce((first, second) -> second)
                    .orElse("exit status " + exitCode);
        }
    }

    /** Returns the path of an executable, or null if it is not installed. */
    public static @Nullable Path locate(String program) {
        if (program.indexOf('/') >= 0) {
            return Files.isExecutable(Path.of(program)) ? Path.of(program) : null;
        }
        Path cached = PATH_CACHE.get(program);
        if (cached != null && Files.isExecutable(cached)) {
            return cached;
        }
        List<String> directories = new ArrayList<>();
        String searchPath = System.getenv("PATH");
        if (searchPath != null) {
            directories.addAll(Arrays.asList(searchPath.split(":", -1)));
        }
        directories.addAll(SYSTEM_DIRECTORIES);
        for (String directory : directories) {
            Path candidate = Path.of(directory, program);
            if (!directory.isEmpty() && Files.isExecutable(candidate)) {
                PATH_CACHE.put(program, candidate);
                return candidate;
            }
        }
        return null;
    }

    public Result run(String... command) {
        return run(Arrays.asList(command), NO_INPUT);
    }

    /**
     * Runs a command and waits for it to exit.
     *
     * @throws NetworkConfigException if it is not installed, exceeds {@link #TIMEOUT}, or writes more than 16 MiB
     */
    public Result run(List<String> command, byte[] input) {
        return run(command, input, null);
    }

    /**
     * Runs a command whose output may be too large to keep, and passes each line to the consumer on this thread.
     *
     * @return the result, without standard output
     * @throws NetworkConfigException if it is not installed, or exceeds {@link #TIMEOUT}
     */
    public Result forEachLine(List<String> command, Consumer<String> consumer) {
        return run(command, NO_INPUT, consumer);
    }

    private Result run(List<String> command, byte[] input, @Nullable Consumer<String> lines) {
        Process process = start(command);
        CompletableFuture<?> watchdog = startWatchdog(process);
        OutputCollector stdout = new OutputCollector(
                lines == null ? process.getInputStream() : InputStream.nullInputStream(), MAX_OUTPUT_BYTES);
        OutputCollector stderr = new OutputCollector(process.getErrorStream(), MAX_ERROR_BYTES);
        stdout.start();
        stderr.start();
        try {
            writeInput(process, input);
            if (lines != null) {
                process.inputReader(StandardCharsets.UTF_8).lines().forEach(lines);
            }
            if (!process.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS) || watchdog.isDone()) {
                throw new NetworkConfigException("'" + String.join(" ", command) + "' timed out after "
                        + TIMEOUT.toSeconds() + " s: the system is overloaded or unresponsive");
            }
            byte[] output = stdout.awaitOutput(command);
            String errors = new String(stderr.awaitOutput(command), StandardCharsets.UTF_8);
            return new Result(process.exitValue(), output, errors);
        } catch (UncheckedIOException e) {
            throw new NetworkConfigException("cannot read the output of '" + String.join(" ", command) + "'", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new NetworkConfigException("interrupted while running '" + String.join(" ", command) + "'", e);
        } finally {
            watchdog.cancel(false);
            process.destroyForcibly();
        }
    }

    /** Starts a long-running process, which the caller must stop. Throws if the program is not installed. */
    public Process start(List<String> command) {
        return confirmsStart ? startConfirmed(command) : spawn(command);
    }

    private Process startConfirmed(List<String> command) {
        List<String> confirming = new ArrayList<>(CONFIRM_START);
        confirming.addAll(command);
        String reason = "it was killed";
        for (int attempt = 0; attempt < MAX_START_ATTEMPTS; attempt++) {
            try {
                Process process = spawn(confirming);
                if (process.getInputStream().read() >= 0) {
                    return process;
                }
            } catch (IOException | NetworkConfigException e) {
                reason = String.valueOf(e.getMessage());
            }
        }
        throw new NetworkConfigException("cannot start '" + command.get(0) + "': " + reason);
    }

    private Process spawn(List<String> command) {
        List<String> argv = new ArrayList<>(prefix);
        argv.addAll(command);
        Path program = locate(argv.get(0));
        if (program == null) {
            throw new NetworkConfigException("program '" + argv.get(0) + "' is not installed");
        }
        argv.set(0, program.toString());
        ProcessBuilder builder = new ProcessBuilder(argv);
        Map<String, String> environment = builder.environment();
        environment.put("LC_ALL", "C");
        String searchPath = environment.get("PATH");
        String directories = String.join(":", SYSTEM_DIRECTORIES);
        environment.put("PATH", searchPath == null ? directories : searchPath + ":" + directories);
        // With these variables set, wireguard-go keeps our pipes open or stays in the foreground.
        environment.remove("LOG_LEVEL");
        environment.remove("WG_PROCESS_FOREGROUND");
        // Without a memory limit, the heap of wireguard-go grows to twice what a bulk transfer needs.
        environment.putIfAbsent("GOMEMLIMIT", GO_MEMORY_LIMIT);
        environment.putIfAbsent("GOGC", GO_GARBAGE_PERCENT);
        // Do not leak a join token, passphrase or proxy password to subprocesses, some of which run for years.
        environment.keySet().removeIf(name -> name.startsWith("FABRIC_") || name.equalsIgnoreCase("HTTPS_PROXY"));
        try {
            return builder.start();
        } catch (IOException e) {
            throw new NetworkConfigException("cannot start '" + program + "': " + e.getMessage(), e);
        }
    }

    /** Kills the process after the timeout, even if the calling thread is blocked writing to it. */
    private static CompletableFuture<?> startWatchdog(Process process) {
        // Cancelling this future also cancels its timer.
        CompletableFuture<?> timeout =
                new CompletableFuture<>().completeOnTimeout(process, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        var unused = timeout.thenRun(process::destroyForcibly);
        return timeout;
    }

    private static void writeInput(Process process, byte[] input) {
        try (OutputStream stdin = process.getOutputStream()) {
            stdin.write(input);
        } catch (IOException e) {
            // The process exited before reading all input; its exit status and stderr report the cause.
        }
    }

    /** A thread that reads one output stream of a process into a bounded buffer. */
    private static final class OutputCollector extends Thread {
        private final InputStream stream;
        private final SecretBuffer buffer;

        OutputCollector(InputStream stream, int maxBytes) {
            super("wireguard-command-output");
            setDaemon(true);
            this.stream = stream;
            this.buffer = new SecretBuffer(maxBytes);
        }

        @Override
        public void run() {
            byte[] chunk = new byte[8192];
            try {
                for (int count = stream.read(chunk); count >= 0; count = stream.read(chunk)) {
                    buffer.append(chunk, count);
                    Arrays.fill(chunk, (byte) 0);
                }
            } catch (IOException e) {
                // The process was killed; the buffer holds its output so far.
            }
        }

        /**
         * Returns the collected output. The wait is bounded because a daemonized child may keep the pipe open. It is
         * long because, on a busy host, this thread may not have read the output of a process that has exited.
         */
        byte[] awaitOutput(List<String> command) throws InterruptedException {
            join(TIMEOUT.toMillis());
            byte[] bytes = buffer.drain();
            if (bytes == null) {
                throw new NetworkConfigException(
                        "output of '" + String.join(" ", command) + "' exceeds the size limit");
            }
            return bytes;
        }
    }
}
