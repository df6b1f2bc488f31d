package io.wgfabric.manager.server;

import io.wgfabric.agent.AtomicFiles;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ClusterId;
import io.wgfabric.core.codec.Json;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.core.JacksonException;

/**
 * The file that an operator's commands need: where the managers are, how to verify them, and his credential. Whoever
 * can read the file has the credential, so only its owner may read it.
 *
 * @param managers {@code HOST:PORT} of REST interfaces
 * @param authority the cluster's authority, DER: its own certificate, or the one from the authority before it
 */
public record OperatorFile(ClusterId cluster, List<String> managers, Bytes authority, String credential) {

    /** @throws IOException if the file cannot be read; the message says what to do */
    public static OperatorFile read(Path file) throws IOException {
        try {
            return Json.mapper().readValue(Files.readAllBytes(file), OperatorFile.class);
        } catch (NoSuchFileException e) {
            throw new IOException("there is no file " + file + "; name another with --context", e);
        } catch (AccessDeniedException e) {
            throw new IOException("no right to read " + file + "; run as its owner, or name another --context", e);
        } catch (JacksonException e) {
            throw new IOException(file + " is no operator's file, or is damaged", e);
        }
    }

    /** Returns this file with the authority that follows. */
    OperatorFile withAuthority(Bytes next) {
        return new OperatorFile(cluster, managers, next, credential);
    }

    /** Returns this file with the places of the managers now. */
    OperatorFile withManagers(List<String> now) {
        return new OperatorFile(cluster, now, authority, credential);
    }

    /**
     * Writes the file in one step, readable for its owner alone; if it is a link, the file behind the link is written.
     */
    void write(Path file) throws IOException {
        AtomicFiles.write(file.toRealPath(), Json.mapper().writeValueAsBytes(this));
    }

    @Override
    public String toString() {
        return "OperatorFile[" + cluster + "]";
    }
}
