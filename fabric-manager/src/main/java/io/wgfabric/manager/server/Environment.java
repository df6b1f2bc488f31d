package io.wgfabric.manager.server;

import io.wgfabric.core.crypto.CertificateAuthority;
import io.wgfabric.core.state.FeatureLevels;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Consumer;

/**
 * The parts of a manager that come from outside.
 *
 * @param mesh used only if the settings want a tunnel
 * @param progress receives, in one line, what a long start is waiting for
 * @param level the highest cluster level that this software knows
 * @param passphrase gives the passphrase of the file with the sealing key
 * @param certificateLife how long the certificates that this manager issues to nodes are valid
 */
public record Environment(
        Front front,
        LogOpener replication,
        Mesh mesh,
        InstantSource clock,
        Consumer<String> progress,
        int level,
        Passphrase passphrase,
        Duration certificateLife) {

    public Environment(Front front, LogOpener replication, Mesh mesh, InstantSource clock, Consumer<String> progress) {
        this(
                front,
                replication,
                mesh,
                clock,
                progress,
                FeatureLevels.LATEST,
                Passphrase.NONE,
                CertificateAuthority.NODE_CERT_LIFETIME);
    }

    /** Returns this environment as older software would have it. */
    Environment withLevel(int other) {
        return new Environment(front, replication, mesh, clock, progress, other, passphrase, certificateLife);
    }

    /** Returns this environment with another passphrase. */
    public Environment withPassphrase(Passphrase other) {
        return new Environment(front, replication, mesh, clock, progress, level, other, certificateLife);
    }

    /** Returns this environment with another life of certificates. */
    Environment withCertificateLife(Duration other) {
        return new Environment(front, replication, mesh, clock, progress, level, passphrase, other);
    }
}
