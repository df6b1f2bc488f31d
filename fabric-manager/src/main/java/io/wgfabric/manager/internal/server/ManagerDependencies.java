package io.wgfabric.manager.internal.server;

import io.soabase.recordbuilder.core.RecordBuilder;
import io.wgfabric.api.internal.remedy.RemedyWording;
import io.wgfabric.manager.internal.storage.PassphraseProvider;
import io.wgfabric.protocol.internal.FeatureLevels;
import io.wgfabric.protocol.internal.crypto.CertificateAuthority;
import io.wgfabric.protocol.internal.node.AgentLauncher;
import java.time.Duration;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The injected dependencies of a manager.
 *
 * @param agentLauncher called only if the manager has or had a tunnel
 * @param progress receives one-line progress messages during a slow startup
 * @param wording words the remedies in those messages
 * @param featureLevel the highest feature level that this build supports
 * @param passphrase supplies the passphrase of the sealing key file
 * @param certificateLifetime the validity period of the node certificates that this manager issues
 */
@RecordBuilder
public record ManagerDependencies(
        ManagerHttpServer frontend,
        ReplicatedLogFactory logFactory,
        Supplier<AgentLauncher> agentLauncher,
        InstantSource clock,
        Consumer<String> progress,
        RemedyWording wording,
        int featureLevel,
        PassphraseProvider passphrase,
        Duration certificateLifetime)
        implements ManagerDependenciesBuilder.With {

    public ManagerDependencies(
            ManagerHttpServer frontend,
            ReplicatedLogFactory logFactory,
            Supplier<AgentLauncher> agentLauncher,
            InstantSource clock,
            Consumer<String> progress) {
        this(
                frontend,
                logFactory,
                agentLauncher,
                clock,
                progress,
                RemedyWording.NONE,
                FeatureLevels.LATEST,
                PassphraseProvider.NONE,
                CertificateAuthority.NODE_CERT_LIFETIME);
    }
}
