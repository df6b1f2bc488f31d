package io.wgfabric.protocol.internal.crypto;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A bounded, growable byte buffer for secrets that zeroes every array it discards. Thread-safe. */
public final class SecretBuffer {
    private final int maxBytes;
    private byte[] bytes = new byte[4096];
    private int length;
    private boolean overflowed;

    /** Creates a buffer that drops input beyond {@code maxBytes}. */
    public SecretBuffer(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    public void append(byte[] chunk, int count) {
        append(chunk, 0, count);
    }

    public synchronized void append(byte[] chunk, int offset, int count) {
        if (overflowed || count > maxBytes - length) {
            overflowed = true;
            return;
        }
        if (length + count > bytes.length) {
            byte[] larger = Arrays.copyOf(bytes, Math.max(length + count, Math.min(maxBytes, 2 * bytes.length)));
            Arrays.fill(bytes, (byte) 0);
            bytes = larger;
        }
        System.arraycopy(chunk, offset, bytes, length, count);
        length += count;
    }

    /** Appends ASCII text. Do not pass a secret, because a string cannot be wiped. */
    public SecretBuffer append(String text) {
        byte[] ascii = text.getBytes(StandardCharsets.US_ASCII);
        append(ascii, ascii.length);
        return this;
    }

    /** Appends a secret and zeroes the source array. */
    public SecretBuffer appendAndWipe(byte[] secret) {
        append(secret, secret.length);
        Arrays.fill(secret, (byte) 0);
        return this;
    }

    public synchronized boolean isEmpty() {
        return length == 0;
    }

    public synchronized boolean endsWith(byte[] suffix) {
        return length >= suffix.length
                && Arrays.equals(bytes, length - suffix.length, length, suffix, 0, suffix.length);
    }

    public synchronized boolean hasOverflowed() {
        return overflowed;
    }

    /** Removes and returns the buffered bytes. The caller must zero them. Null if the buffer overflowed. */
    public synchronized byte @Nullable [] drain() {
        byte[] content = overflowed ? null : Arrays.copyOf(bytes, length);
        wipe();
        return content;
    }

    public synchronized void wipe() {
        Arrays.fill(bytes, (byte) 0);
        length = 0;
    }

    /** Removes and returns the buffer's content. The caller must zero it. Throws on an earlier overflow. */
    public byte[] drainOrThrow() {
        byte[] content = drain();
        if (content == null) {
            throw new IllegalStateException(
                    "secret data is too large for its buffer: content exceeds " + maxBytes + " bytes");
        }
        return content;
    }
}
