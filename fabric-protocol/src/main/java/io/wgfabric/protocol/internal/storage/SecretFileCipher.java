package io.wgfabric.protocol.internal.storage;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.protocol.internal.crypto.CryptoException;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import io.wgfabric.protocol.internal.local.LocalApiConnection;
import io.wgfabric.protocol.internal.local.LocalApiMethod;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;

/**
 * Reads and writes the files that hold private keys and credentials. They are encrypted on a manager that has a
 * passphrase, and plaintext elsewhere. Thread-safe.
 */
public final class SecretFileCipher {
    /** The start of an encrypted file. The ciphertext follows in Base64. */
    private static final String HEADER = "wgfabric encrypted file\n";

    private static final String PURPOSE = "secret file";
    private static final Duration KEY_TIMEOUT = Duration.ofSeconds(10);

    private interface FileFunction<T> {
        T apply(Path file) throws IOException;
    }

    private final FileFunction<SecretCipher> cipher;
    private final FileFunction<Boolean> shouldEncrypt;

    private SecretFileCipher(FileFunction<SecretCipher> cipher, FileFunction<Boolean> shouldEncrypt) {
        this.cipher = cipher;
        this.shouldEncrypt = shouldEncrypt;
    }

    /** Returns a cipher that reads both forms, and writes the encrypted form if {@code encrypt} is set. */
    public static SecretFileCipher withKey(byte[] key, boolean encrypt) {
        SecretCipher cipher = new SecretCipher(key);
        return new SecretFileCipher(file -> cipher, file -> encrypt);
    }

    /**
     * Returns a cipher that preserves the form of each file. For an encrypted file, it requests the key from the
     * manager that is running on the node directory.
     */
    public static SecretFileCipher withoutKey(Path nodeDirectory) {
        return new SecretFileCipher(file -> requestKey(nodeDirectory, file), SecretFileCipher::isEncrypted);
    }

    /** Supplies the key to the commands that use {@link #withoutKey}. */
    public static void serveKey(LocalApiServer server, byte[] key) {
        server.register(
                LocalApiMethod.GET_FILE_KEY,
                (argument, connection) -> Optional.of(Base64.getEncoder().encodeToString(key)));
    }

    private static SecretCipher requestKey(Path nodeDirectory, Path file) throws IOException {
        try {
            String key = LocalApiConnection.call(
                            NodeDataFileName.API_SOCKET.in(nodeDirectory), LocalApiMethod.GET_FILE_KEY, "", KEY_TIMEOUT)
                    .orElseThrow(() -> new IOException("the manager is not running"));
            return new SecretCipher(Base64.getDecoder().decode(key));
        } catch (IOException e) {
            throw new IOException(
                    file + " is encrypted and works only in the data directory of its running manager;"
                            + " start that manager, or use --context with a credential from 'fabric operator create'",
                    e);
        }
    }

    public static boolean isEncrypted(Path file) throws IOException {
        return Files.exists(file) && hasHeader(Files.readAllBytes(file));
    }

    private static boolean hasHeader(byte[] bytes) {
        return HEADER.equals(new String(bytes, 0, Math.min(bytes.length, HEADER.length()), StandardCharsets.US_ASCII));
    }

    public byte[] read(Path file) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        if (!hasHeader(bytes)) {
            return bytes;
        }
        try {
            byte[] sealed = Base64.getDecoder().decode(Arrays.copyOfRange(bytes, HEADER.length(), bytes.length));
            return cipher.apply(file).unseal(PURPOSE, Bytes.of(sealed));
        } catch (CryptoException | IllegalArgumentException e) {
            throw new IOException("cannot decrypt " + file + "; put this manager's own sealing.key back", e);
        }
    }

    /** Writes a file atomically, readable only by its owner. */
    public void write(Path file, byte[] bytes) throws IOException {
        AtomicFiles.write(file, shouldEncrypt.apply(file) ? encrypt(file, bytes) : bytes, file);
    }

    private byte[] encrypt(Path file, byte[] bytes) throws IOException {
        byte[] sealed = cipher.apply(file).seal(PURPOSE, bytes).toArray();
        return (HEADER + Base64.getEncoder().encodeToString(sealed)).getBytes(StandardCharsets.US_ASCII);
    }

    /** Converts a file to the form that this cipher writes, and deletes what an interrupted write left behind. */
    public void convert(Path file) throws IOException {
        Files.deleteIfExists(AtomicFiles.tempFile(file));
        if (Files.exists(file) && isEncrypted(file) != shouldEncrypt.apply(file)) {
            write(file, read(file));
        }
    }
}
