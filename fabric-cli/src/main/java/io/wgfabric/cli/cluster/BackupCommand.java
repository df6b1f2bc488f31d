package io.wgfabric.cli.cluster;

import io.wgfabric.cli.support.ApiClientOptions;
import io.wgfabric.cli.support.OutputFiles;
import io.wgfabric.core.internal.cluster.Backup;
import io.wgfabric.protocol.internal.storage.AtomicFiles;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code fabric backup}, which downloads an encrypted copy of the cluster state. */
@Command(
        name = "backup",
        description = "Write an encrypted backup of the cluster state to a file. The cluster stays online."
                + " Requires the role backup or admin.",
        footer = "  fabric backup fabric-$(date +%%F).backup")
public final class BackupCommand implements Callable<Integer> {
    private static final Duration DOWNLOAD_TIMEOUT = Duration.ofMinutes(5);

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ApiClientOptions client = new ApiClientOptions();

    @Parameters(paramLabel = "FILE", description = "Output file. Must not exist.")
    private Path file = Path.of("");

    @Override
    public Integer call() throws IOException {
        OutputFiles.requireCreatable(file);
        byte[] bytes;
        try (InputStream in = client.api().cluster().backup()) {
            bytes = readWithTimeout(in);
        }
        Backup.Header header = Backup.parse(bytes).header();
        AtomicFiles.write(file, bytes);
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        out.println("Saved a backup of cluster " + header.cluster() + " to " + file + " (" + bytes.length
                + " bytes, revision " + header.revision() + ").");
        out.println("State digest  " + header.digest().hex());
        out.println("Sealing key   fingerprint " + header.sealingKeyFingerprint());
        out.println();
        out.println("To restore this backup, you also need sealing.key from a manager's data directory."
                + " Store the two files separately.");
        out.flush();
        return 0;
    }

    private static byte[] readWithTimeout(InputStream in) throws IOException {
        CompletableFuture<byte[]> download = CompletableFuture.supplyAsync(() -> {
            try {
                return in.readNBytes(Backup.MAX_BYTES);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        try {
            return download.get(DOWNLOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            throw new IOException("backup download failed or timed out; nothing was written, try again", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("backup download was interrupted; nothing was written", e);
        }
    }
}
