package io.wgfabric.core.internal.identity;

import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.Cluster;
import io.wgfabric.api.internal.state.FabricStateView;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.api.internal.state.SigningKeyType;
import io.wgfabric.core.internal.command.Command;
import io.wgfabric.core.internal.command.CommandOutcome;
import io.wgfabric.core.internal.command.Event;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProvider;
import io.wgfabric.core.internal.identity.IdentityCommands.SetIdentityProviderWithSecret;
import io.wgfabric.core.internal.keys.ClusterKeyring;
import io.wgfabric.core.internal.replica.Call;
import io.wgfabric.core.internal.replica.FabricStateReplica;
import io.wgfabric.protocol.internal.SigningKeyNames;
import io.wgfabric.protocol.internal.crypto.SecretCipher;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads and writes the identity provider's settings and the secrets that sign-in needs. Thread-safe. */
public final class IdentityProviderStore {
    /**
     * The name of the secret that encrypts users' refresh tokens. With a key of their own, a rotation of the sealing key need
     * not re-encrypt thousands of them in one command.
     */
    public static final String REFRESH_TOKEN_KEY = "refresh-token-key";

    private static final SecureRandom RANDOM = new SecureRandom();

    private record SessionKey(Bytes salt, long epoch, SecretCipher cipher) {}

    private final FabricStateReplica fabric;
    private final ClusterKeyring keyring;
    private volatile @Nullable SessionKey sessionKey;

    public IdentityProviderStore(FabricStateReplica fabric, ClusterKeyring keyring) {
        this.fabric = fabric;
        this.keyring = keyring;
    }

    /** Returns the settings in this manager's copy of the state. */
    public Optional<IdentityProvider> provider() {
        return fabric.view().cluster().map(Cluster::provider);
    }

    /**
     * Sets the provider.
     *
     * @param secret a confidential client's new secret, or null to keep the stored one
     */
    public void set(Call call, IdentityProvider provider, @Nullable String secret) {
        CommandOutcome.Accepted outcome = secret == null
                ? call.submit(new SetIdentityProvider(provider))
                : call.submitOnce(view -> command(view, provider, secret));
        if (!outcome.events().contains(new Event.IdentityProviderSet())) {
            throw Call.requestIdReused();
        }
    }

    private Command command(FabricStateView view, IdentityProvider provider, String secret) {
        long id = RANDOM.nextLong();
        Bytes sealed = keyring.sealer(view)
                .seal(SetIdentityProviderWithSecret.secretName(id), secret.getBytes(StandardCharsets.UTF_8));
        return new SetIdentityProviderWithSecret(
                provider, id, sealed, view.sealingKeyState().generation());
    }

    /** Returns whether {@link #set} would change nothing. */
    public boolean matches(IdentityProvider provider, @Nullable String secret) {
        return provider().equals(Optional.of(provider))
                && (secret == null
                        || clientSecret(provider)
                                .filter(stored -> MessageDigest.isEqual(
                                        secret.getBytes(StandardCharsets.UTF_8),
                                        stored.getBytes(StandardCharsets.UTF_8)))
                                .isPresent());
    }

    /** Decrypts the client secret. Empty for a public client, or if the cluster now uses another client. */
    public Optional<String> clientSecret(IdentityProvider provider) {
        FabricStateView view = fabric.view();
        return view.cluster()
                .map(Cluster::provider)
                .filter(provider::isSameClient)
                .flatMap(current -> SetIdentityProviderWithSecret.findSecret(view.sealedSecrets()))
                .map(name -> keyring.sealer(view)
                        .unseal(name, view.sealedSecret(name).orElseThrow()))
                .map(secret -> new String(secret, StandardCharsets.UTF_8));
    }

    /**
     * Returns the cipher for users' CLI sessions, which is the same on all managers. Deriving it takes the sealing key
     * and the encrypted CA key, so forging a session is as hard as stealing the CA. Rotating either key replaces it.
     * So does a new epoch, whose state may have forgotten that a session has ended.
     */
    public SecretCipher sessionCipher() {
        FabricStateView view = fabric.view();
        int generation = view.signingKeyGenerations(SigningKeyType.CA).active();
        Bytes salt = view.sealedSecret(SigningKeyNames.keyName(SigningKeyType.CA, generation))
                .orElseThrow();
        SessionKey key = sessionKey;
        long epoch = view.cluster().orElseThrow().epoch();
        if (key == null || !key.salt().equals(salt) || key.epoch() != epoch) {
            key = new SessionKey(salt, epoch, keyring.sealer(view).derive("user session " + epoch + " " + salt.hex()));
            sessionKey = key;
        }
        return key.cipher();
    }

    /** Encrypts a refresh token, so that it can be decrypted only for the same user. */
    public Bytes sealRefreshToken(String user, String token) {
        return refreshTokenCipher().seal(user, token.getBytes(StandardCharsets.UTF_8));
    }

    public String unsealRefreshToken(String user, Bytes sealed) {
        return new String(refreshTokenCipher().unseal(user, sealed), StandardCharsets.UTF_8);
    }

    private SecretCipher refreshTokenCipher() {
        FabricStateView view = fabric.view();
        return new SecretCipher(keyring.sealer(view)
                .unseal(REFRESH_TOKEN_KEY, view.sealedSecret(REFRESH_TOKEN_KEY).orElseThrow()));
    }
}
