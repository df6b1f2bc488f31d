package io.wgfabric.api.internal.state;

/**
 * The cluster-wide state of WireGuard pre-shared keys (PSKs).
 *
 * <p>The PSK of each pair is derived from a cluster secret, and the secrets are numbered by generation. A WireGuard key
 * carries the generation that was active when the key was published, and a pair uses the lower generation of its two
 * keys. Both ends therefore agree on the PSK, and enabling or disabling PSKs interrupts no tunnel.
 *
 * @param generation the generation of the newest secret, or 0 if there has never been one; never decreases
 * @param enabled whether the newest generation is active
 */
public record PresharedKeyState(int generation, boolean enabled) {
    /** The state of a cluster in which PSKs have never been enabled. */
    public static final PresharedKeyState INITIAL = new PresharedKeyState(0, false);

    public PresharedKeyState {
        int minimum = enabled ? 1 : 0;
        if (generation < minimum) {
            throw new IllegalArgumentException(
                    "pre-shared key version must be at least " + minimum + ", got " + generation);
        }
    }

    /** Returns the version of the secret from which new PSKs are derived. 0 if PSKs are disabled. */
    public int activeGeneration() {
        return enabled ? generation : 0;
    }
}
