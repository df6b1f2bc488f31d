package io.wgfabric.client.internal.keys;

/** The REST messages about signing keys that the Java API does not expose. */
public final class KeyMessages {
    private KeyMessages() {}

    /**
     * A request to retire an old signing key. It names the key so that retries are safe.
     *
     * @param generation the generation to retire: the signing key's {@code oldest} value
     */
    public record RetireKeyRequest(int generation) {}

    /**
     * The cluster's CA certificates, with which a TLS client verifies the managers.
     *
     * @param pem one PEM certificate (RFC 7468), or two during a CA rotation, with the active one first
     */
    public record CaBundle(String pem) {}
}
