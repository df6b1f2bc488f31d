package io.wgfabric.simulation.internal.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.StreamType;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A long-lived root shell in a container. It runs commands sequentially. Forking from the shell is almost free, whereas
 * each {@code docker exec} costs about 0.1 s of CPU time.
 *
 * <p>After each command, the shell writes a marker and the exit status to both stdout and stderr, because Docker does
 * not preserve ordering between the streams.
 */
final class PersistentShell extends ResultCallback.Adapter<Frame> {
    private static final int STATUS_DIGITS = 3;

    private final String marker = UUID.randomUUID().toString();
    private final Pipe input;

    private @Nullable CompletableFuture<ExternalCommandRunner.Result> pending;
    private final StreamBuffer out = new StreamBuffer();
    private final StreamBuffer err = new StreamBuffer();
    private boolean closed;

    private PersistentShell(Pipe input) {
        this.input = input;
    }

    static PersistentShell open(DockerClient client, String container) throws IOException {
        String execId = client.execCreateCmd(container)
                .withAttachStdin(true)
                .withAttachStdout(true)
                .withAttachStderr(true)
                .withUser("root")
                .withCmd("sh")
                .exec()
                .getId();
        PersistentShell shell = new PersistentShell(Pipe.open());
        return client.execStartCmd(execId)
                .withStdIn(Channels.newInputStream(shell.input.source()))
                .exec(shell);
    }

    /** Starts a command. The previous command must have finished. The future fails if the shell exits first. */
    CompletableFuture<ExternalCommandRunner.Result> run(List<String> command) throws IOException {
        CompletableFuture<ExternalCommandRunner.Result> result = new CompletableFuture<>();
        synchronized (this) {
            if (closed) {
                throw new IOException("container shell has exited");
            }
            // Discard output that background processes wrote between commands.
            out.clear();
            err.clear();
            pending = result;
        }
        String commandLine = command.stream().map(PersistentShell::quote).collect(Collectors.joining(" "));
        String printMarker = "printf '" + marker + "%0" + STATUS_DIGITS + "d' \"$s\"";
        ByteBuffer line = StandardCharsets.UTF_8.encode(
                "( exec " + commandLine + " ) </dev/null; s=$?; " + printMarker + "; " + printMarker + " >&2\n");
        while (line.hasRemaining()) {
            input.sink().write(line);
        }
        return result;
    }

    private static String quote(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }

    @Override
    public synchronized void onNext(Frame frame) {
        (frame.getStreamType() == StreamType.STDERR ? err : out).add(frame.getPayload());
        if (pending != null && out.isComplete() && err.isComplete()) {
            pending.complete(new ExternalCommandRunner.Result(out.status(), out.text(), err.text()));
            pending = null;
        }
    }

    /** Buffers a command's standard output or standard error until the end-of-command marker arrives. */
    private final class StreamBuffer {
        /**
         * The buffered output as undecoded bytes. Each char holds one byte, so that a UTF-8 sequence split across
         * frames decodes correctly.
         */
        private final StringBuilder bytes = new StringBuilder();

        private int markerIndex = -1;

        void clear() {
            bytes.setLength(0);
            markerIndex = -1;
        }

        void add(byte[] chunk) {
            int searchFrom = Math.max(0, bytes.length() - marker.length());
            bytes.append(new String(chunk, StandardCharsets.ISO_8859_1));
            markerIndex = markerIndex < 0 ? bytes.indexOf(marker, searchFrom) : markerIndex;
        }

        boolean isComplete() {
            return markerIndex >= 0 && bytes.length() >= markerIndex + marker.length() + STATUS_DIGITS;
        }

        int status() {
            int offset = markerIndex + marker.length();
            return Integer.parseInt(bytes.substring(offset, offset + STATUS_DIGITS));
        }

        String text() {
            return new String(
                    bytes.substring(0, markerIndex).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        }
    }

    synchronized boolean isOpen() {
        return !closed;
    }

    /**
     * Closes the shell's standard input. Also called when the shell exits. A running command continues, but its result
     * is lost.
     */
    @Override
    public void close() throws IOException {
        synchronized (this) {
            closed = true;
            if (pending != null) {
                pending.completeExceptionally(new IOException("container shell has exited"));
                pending = null;
            }
        }
        input.sink().close();
        super.close();
    }
}
