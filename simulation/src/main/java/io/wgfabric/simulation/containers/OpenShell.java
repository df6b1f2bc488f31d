package io.wgfabric.simulation.containers;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.StreamType;
import io.wgfabric.simulation.machine.Shell;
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
 * A shell that stays open in a container and runs one command after the other, as root. Its own fork costs next to
 * nothing, while the engine takes some 0.1 s of a processor to begin a process there.
 *
 * <p>After each command it writes a mark and the exit status to both streams, since the engine keeps no order between
 * them.
 */
final class OpenShell extends ResultCallback.Adapter<Frame> {
    private static final int STATUS_DIGITS = 3;

    private final String mark = UUID.randomUUID().toString();
    private final Pipe input;

    private @Nullable CompletableFuture<Shell.Result> pending;
    private final Output out = new Output();
    private final Output err = new Output();
    private boolean ended;

    private OpenShell(Pipe input) {
        this.input = input;
    }

    /** @throws com.github.dockerjava.api.exception.DockerException if the container does not run */
    static OpenShell in(DockerClient engine, String container) throws IOException {
        String exec = engine.execCreateCmd(container)
                .withAttachStdin(true)
                .withAttachStdout(true)
                .withAttachStderr(true)
                .withUser("root")
                .withCmd("sh")
                .exec()
                .getId();
        OpenShell shell = new OpenShell(Pipe.open());
        return engine.execStartCmd(exec)
                .withStdIn(Channels.newInputStream(shell.input.source()))
                .exec(shell);
    }

    /** Begins a command; the one before must have ended. The answer fails if the shell ends first. */
    CompletableFuture<Shell.Result> run(List<String> command) throws IOException {
        CompletableFuture<Shell.Result> answer = new CompletableFuture<>();
        synchronized (this) {
            if (ended) {
                throw new IOException("its shell has ended");
            }
            // Output that a process in the background wrote meanwhile belongs to no command.
            out.clear();
            err.clear();
            pending = answer;
        }
        String words = command.stream().map(OpenShell::quoted).collect(Collectors.joining(" "));
        String end = "printf '" + mark + "%0" + STATUS_DIGITS + "d' \"$s\"";
        ByteBuffer line = StandardCharsets.UTF_8.encode(
                "( exec " + words + " ) </dev/null; s=$?; " + end + "; " + end + " >&2\n");
        while (line.hasRemaining()) {
            input.sink().write(line);
        }
        return answer;
    }

    private static String quoted(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }

    @Override
    public synchronized void onNext(Frame frame) {
        (frame.getStreamType() == StreamType.STDERR ? err : out).add(frame.getPayload());
        if (pending != null && out.isWhole() && err.isWhole()) {
            pending.complete(new Shell.Result(out.status(), out.text(), err.text()));
            pending = null;
        }
    }

    /** The output of one command on one stream, up to the mark. */
    private final class Output {
        /** Each character is one byte, so that a letter which two frames share is whole in the end. */
        private final StringBuilder bytes = new StringBuilder();

        private int end = -1;

        void clear() {
            bytes.setLength(0);
            end = -1;
        }

        void add(byte[] more) {
            int unread = Math.max(0, bytes.length() - mark.length());
            bytes.append(new String(more, StandardCharsets.ISO_8859_1));
            end = end < 0 ? bytes.indexOf(mark, unread) : end;
        }

        boolean isWhole() {
            return end >= 0 && bytes.length() >= end + mark.length() + STATUS_DIGITS;
        }

        int status() {
            int at = end + mark.length();
            return Integer.parseInt(bytes.substring(at, at + STATUS_DIGITS));
        }

        String text() {
            return new String(bytes.substring(0, end).getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        }
    }

    synchronized boolean isOpen() {
        return !ended;
    }

    /**
     * Closes the shell's input; also called when the shell ends. A command that still runs is not ended, and its result
     * is lost.
     */
    @Override
    public void close() throws IOException {
        synchronized (this) {
            ended = true;
            if (pending != null) {
                pending.completeExceptionally(new IOException("its shell has ended"));
                pending = null;
            }
        }
        input.sink().close();
        super.close();
    }
}
