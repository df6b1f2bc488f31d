package io.wgfabric.core.internal.keys;

import static io.wgfabric.core.internal.state.CommandHandlerResult.accepted;
import static io.wgfabric.core.internal.state.CommandHandlerResult.rejected;

import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.api.internal.state.SigningKeyVersions;
import io.wgfabric.api.internal.state.Token;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.keys.KeyCommands.ActivateSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RetireSigningKey;
import io.wgfabric.core.internal.keys.KeyCommands.RotateSigningKey;
import io.wgfabric.core.internal.state.CommandHandlerResult;
import io.wgfabric.core.internal.state.StateTransaction;
import io.wgfabric.protocol.internal.SigningKeyNames;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Handles the three steps of signing key rotation: publish the new key, activate it, and retire the old key. A manager
 * that has applied the previous step trusts what any other manager signs.
 */
public final class SigningKeyHandler {
    private static final int MAX_BYTES = 8192;

    private SigningKeyHandler() {}

    /**
     * Returns the storage name of a netmap signing certificate. A CA rotation stores the certificate from the new CA
     * under this name.
     */
    private static String signerCertificateName(int generation) {
        return "ca-signer-" + generation;
    }

    static CommandHandlerResult rotate(StateTransaction tx, RotateSigningKey command) {
        String subject = SigningKeyNames.keyName(command.key(), command.generation());
        SigningKeyVersions generations = generationsOf(tx, command.key());
        if (!generations.isStable()) {
            return rejected(
                    subject,
                    ProblemType.SIGNING_KEY_OUTDATED,
                    MessageCode.SIGNING_ROTATION_IN_PROGRESS,
                    generations.oldest());
        }
        if (command.generation() != generations.newest() + 1) {
            return outdated(subject, generations);
        }
        if (!hasNoConflictingRotation(tx, command.key())) {
            return rejected(subject, ProblemType.SIGNING_KEY_OUTDATED, MessageCode.SIGNING_ROTATIONS_CONFLICT);
        }
        if (command.sealingGeneration() != tx.sealing.generation()) {
            return rejected(subject, ProblemType.SEALING_OUTDATED, MessageCode.SEALING_KEY_OUTDATED);
        }
        if (!hasValidLength(command.secret()) || !hasValidLength(command.publicKey())) {
            return rejected(subject, ProblemType.INVALID, MessageCode.SIGNING_KEY_LENGTH_INVALID, MAX_BYTES);
        }
        boolean isCa = command.key() == SigningKeyType.CA;
        Bytes cross = command.crossCertificate();
        Bytes signer = command.signerCertificate();
        if (isCa
                ? !hasValidLength(cross) || !hasValidLength(signer)
                : cross != null || signer != null || command.signerGeneration() != 0) {
            return rejected(subject, ProblemType.INVALID, MessageCode.SIGNING_CERTIFICATES_INVALID);
        }
        int signerGeneration = generationsOf(tx, SigningKeyType.NETMAP).active();
        if (isCa && command.signerGeneration() != signerGeneration) {
            return rejected(subject, ProblemType.SIGNING_KEY_OUTDATED, MessageCode.NETMAP_KEY_CHANGED_CONCURRENTLY);
        }
        if (cross != null && signer != null) {
            tx.publicKeys = tx.publicKeys
                    .plus(SigningKeyNames.crossCertificateName(command.generation()), cross)
                    .plus(signerCertificateName(command.generation()), signer);
        }
        String name = SigningKeyNames.keyName(command.key(), command.generation());
        tx.secrets = tx.secrets.plus(name, command.secret());
        tx.publicKeys = tx.publicKeys.plus(name, command.publicKey());
        return updateGenerations(
                tx,
                command.key(),
                generations.withNextPublished(tx.time),
                subject,
                MessageCode.SIGNING_KEY_PUBLISHED.with());
    }

    static CommandHandlerResult activate(StateTransaction tx, ActivateSigningKey command) {
        String subject = SigningKeyNames.keyName(command.key(), command.generation());
        SigningKeyVersions generations = generationsOf(tx, command.key());
        if (command.generation() != generations.newest() || generations.active() == generations.newest()) {
            return outdated(subject, generations);
        }
        tx.secrets = tx.secrets.minus(SigningKeyNames.keyName(command.key(), generations.active()));
        if (command.key() == SigningKeyType.CA) {
            int signerGeneration = generationsOf(tx, SigningKeyType.NETMAP).active();
            String signer = SigningKeyNames.keyName(SigningKeyType.NETMAP, signerGeneration);
            tx.publicKeys = tx.publicKeys
                    .plus(signer, requirePublicKey(tx, signerCertificateName(generations.newest())))
                    .minus(signerCertificateName(generations.newest()));
        }
        return updateGenerations(
                tx,
                command.key(),
                generations.withNextActive(tx.time),
                subject,
                MessageCode.SIGNING_KEY_ACTIVATED.with());
    }

    static CommandHandlerResult retire(StateTransaction tx, RetireSigningKey command) {
        String subject = SigningKeyNames.keyName(command.key(), command.generation());
        SigningKeyVersions generations = generationsOf(tx, command.key());
        if (command.generation() != generations.oldest() || generations.oldest() == generations.active()) {
            return outdated(subject, generations);
        }
        if (command.key() == SigningKeyType.CA) {
            replaceCa(tx, generations.active());
        } else {
            tx.publicKeys = tx.publicKeys.minus(SigningKeyNames.keyName(command.key(), generations.oldest()));
        }
        // Tokens also pin the CA, so those created before the new CA was activated refer to the one being retired.
        int revokedCount =
                command.key() == SigningKeyType.NETMAP ? 0 : revokeTokensCreatedUpTo(tx, generations.since());
        Message detail = revokedCount == 0
                ? MessageCode.SIGNING_KEY_RETIRED.with()
                : MessageCode.SIGNING_KEY_RETIRED_WITH_TOKENS.with(revokedCount);
        return updateGenerations(tx, command.key(), generations.withOldRetired(tx.time), subject, detail);
    }

    /** Installs the new CA certificate in the cluster state. Called when the old CA is retired. */
    private static void replaceCa(StateTransaction tx, int generation) {
        String name = SigningKeyNames.keyName(SigningKeyType.CA, generation);
        tx.cluster = tx.requireCluster().withCaCertificate(requirePublicKey(tx, name));
        tx.publicKeys = tx.publicKeys.minus(name).minus(SigningKeyNames.crossCertificateName(generation));
    }

    private static Bytes requirePublicKey(StateTransaction tx, String name) {
        return Objects.requireNonNull(tx.publicKeys.get(name), name);
    }

    private static boolean hasNoConflictingRotation(StateTransaction tx, SigningKeyType key) {
        return switch (key) {
            case TOKEN -> true;
            case NETMAP -> generationsOf(tx, SigningKeyType.CA).isStable();
            case CA -> generationsOf(tx, SigningKeyType.NETMAP).isStable();
        };
    }

    private static CommandHandlerResult updateGenerations(
            StateTransaction tx, SigningKeyType key, SigningKeyVersions updated, String subject, Message detail) {
        tx.signing = tx.signing.plus(key, updated);
        tx.events.add(new Event.SigningKeyChanged(key, updated));
        return accepted(subject, detail);
    }

    private static SigningKeyVersions generationsOf(StateTransaction tx, SigningKeyType key) {
        return tx.signing.getOrDefault(key, SigningKeyVersions.INITIAL);
    }

    private static CommandHandlerResult outdated(String subject, SigningKeyVersions generations) {
        return rejected(
                subject,
                ProblemType.SIGNING_KEY_OUTDATED,
                MessageCode.SIGNING_KEY_VERSIONS_MISMATCH,
                generations.active(),
                generations.oldest(),
                generations.newest());
    }

    private static boolean hasValidLength(@Nullable Bytes value) {
        return value != null && value.length() > 0 && value.length() <= MAX_BYTES;
    }

    /**
     * Revokes all still usable tokens created at or before the given time, and returns their number. Retiring the
     * signing key is not enough, because a lagging manager may briefly still trust it.
     */
    private static int revokeTokensCreatedUpTo(StateTransaction tx, Instant time) {
        List<Token> affected = tx.tokens.values().stream()
                .filter(token -> !token.created().isAfter(time) && token.isUsableAt(tx.time))
                .toList();
        affected.forEach(tx::revokeToken);
        return affected.size();
    }
}
