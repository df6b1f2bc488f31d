package io.wgfabric.cli.support;

import io.wgfabric.core.internal.crypto.PassphraseCipher;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Reads the passphrase that protects a manager's key file. The source is a file, the environment or a prompt, never a
 * command-line argument.
 */
public final class PassphraseOptions implements PassphraseProvider {
    private static final String ENV_VARIABLE = "FABRIC_PASSPHRASE";

    @Option(
            names = "--passphrase-file",
            paramLabel = "FILE",
            description = "File whose first line is the passphrase for sealing.key. Default: $" + ENV_VARIABLE
                    + ", or a prompt.")
    private @Nullable Path file;

    @Override
    public byte @Nullable [] read(boolean required) throws IOException {
        if (file != null) {
            return readFile(file);
        }
        String text = System.getenv(ENV_VARIABLE);
        if (text != null && !text.isEmpty()) {
            return text.getBytes(StandardCharsets.UTF_8);
        }
        return required ? prompt() : null;
    }

    /** Returns the first line of a file. The caller must zero the array after use. */
    public static byte[] readFile(Path file) throws IOException {
        // Leave room for the line terminator, plus one byte to detect an overlong line.
        byte[] buffer = new byte[PassphraseCipher.MAX_PASSPHRASE_BYTES + 3];
        try (InputStream in = Files.newInputStream(file)) {
            int length = in.readNBytes(buffer, 0, buffer.length);
            int end = 0;
            while (end < length && buffer[end] != '\n' && buffer[end] != '\r') {
                end++;
            }
            if (end == 0 || end > PassphraseCipher.MAX_PASSPHRASE_BYTES) {
                throw new IOException("the first line of " + file + " must be a passphrase of 1 to "
                        + PassphraseCipher.MAX_PASSPHRASE_BYTES + " bytes");
            }
            return Arrays.copyOf(buffer, end);
        } catch (NoSuchFileException e) {
            throw new IOException("passphrase file " + file + " not found", e);
        } catch (AccessDeniedException e) {
            throw new IOException("cannot read " + file + ": permission denied; run as its owner", e);
        } finally {
            Arrays.fill(buffer, (byte) 0);
        }
    }

    @SuppressWarnings({"SystemConsoleNull", "ByteBufferBackingArray"}) // There may be no console; the buffer is new
    private static byte @Nullable [] prompt() {
        Console console = System.console();
        if (console == null || !console.isTerminal()) {
            return null;
        }
        char[] chars = console.readPassword("Sealing key passphrase: ");
        if (chars == null || chars.length == 0) {
            return null;
        }
        ByteBuffer utf8 = StandardCharsets.UTF_8.encode(CharBuffer.wrap(chars));
        byte[] bytes = new byte[utf8.remaining()];
        utf8.get(bytes);
        Arrays.fill(chars, '\0');
        Arrays.fill(utf8.array(), (byte) 0);
        return bytes;
    }
}
