package io.wgfabric.api;

import java.time.Duration;

/** Every limit on what a caller may ask for, in one place. */
public final class Limits {
    /** The greatest number of tags that a token or node may have. */
    public static final int TAGS = 16;
    /** The greatest number of characters that a tag may have. */
    public static final int TAG_LENGTH = 63;
    /** The greatest number of endpoints that a node may offer. */
    public static final int ENDPOINTS = 16;
    /** The greatest number of characters of a reason that an operator gives. */
    public static final int REASON_LENGTH = 256;
    /** The greatest number of address pools of a cluster. */
    public static final int POOLS = 16;
    /** The greatest number of management nodes of a cluster: a larger quorum only costs. */
    public static final int MANAGERS = 9;
    /** The greatest number of nodes of a cluster. */
    public static final int NODES = 100_000;
    /** The greatest number of tokens that are remembered; the oldest ones that can admit nobody any more make room. */
    public static final int TOKENS = 10_000;
    /** The greatest number of uses of a token that counts them. */
    public static final int TOKEN_USES = 1_000_000;
    /** The longest life of a token. */
    public static final Duration TOKEN_TTL = Duration.ofDays(366);
    /** The shortest life of a token. */
    public static final Duration TOKEN_TTL_MIN = Duration.ofSeconds(1);
    /** The number of newest answers that are always remembered, for repeats under the same request id. */
    public static final int REMEMBERED_REQUESTS = 20_000;
    /** The shortest time that an answer is remembered: longer than any of our own clients goes on asking for it. */
    public static final Duration REMEMBERED_FOR = Duration.ofMinutes(1);
    /**
     * The greatest number of answers that are remembered at all; while there are so many younger than a minute, new
     * commands are refused.
     */
    public static final int REMEMBERED_AT_MOST = 300_000;
    /** The greatest number of removed managers that are known as such; the oldest make room. */
    public static final int REMOVED_MANAGERS = 1_000;
    /** The greatest number of entries of the audit chain that are kept in the state; older ones live in exports. */
    public static final int AUDIT_ENTRIES = 10_000;
    /** The greatest number of entries that are kept in the state on what nodes did by themselves. */
    public static final int ROUTINE_ENTRIES = 2_000;
    /** The time that an address rests after its node has gone, before another node may get it. */
    public static final Duration ADDRESS_COOL_DOWN = Duration.ofHours(1);
    /** The time that an ephemeral node may be away before it is removed, unless its token says otherwise. */
    public static final Duration EPHEMERAL_GRACE = Duration.ofMinutes(5);
    /** The shortest grace that a token may give: longer than it takes to call a node offline. */
    public static final Duration EPHEMERAL_GRACE_MIN = Duration.ofSeconds(15);
    /** The longest grace that a token may give. */
    public static final Duration EPHEMERAL_GRACE_MAX = Duration.ofDays(30);
    /** The longest quarantine that ends by itself. */
    public static final Duration QUARANTINE = Duration.ofDays(366);
    /** The greatest number of removed nodes that are still shown; the oldest make room. */
    public static final int REMOVED_NODES = 1_000;
    /** The time for which a removed node is shown. */
    public static final Duration REMOVED_NODES_FOR = Duration.ofDays(30);

    /** The greatest number of addresses that a cluster reserves for names. */
    public static final int RESERVATIONS = 100_000;
    /**
     * The greatest number of addresses that came back and are kept apart; with more of them they are given before new
     * ones.
     */
    public static final int RESTED_ADDRESSES = 100_000;
    /** The greatest number of networks behind a node that it may forward to. */
    public static final int ROUTES = 16;
    /** The shortest age at which keys are rotated unasked; a rotation takes some seconds. */
    public static final Duration KEY_AGE_MIN = Duration.ofSeconds(10);
    /** The greatest age at which keys are rotated unasked. */
    public static final Duration KEY_AGE_MAX = Duration.ofDays(3660);
    /** The greatest number of operators of a cluster. */
    public static final int OPERATORS = 1_000;

    /**
     * The greatest number of pairs for whose pre-shared keys a node may ask at once: their bytes fit into a request.
     */
    public static final int PRESHARED_KEYS = 256;

    /** The greatest number of rules of an access policy. */
    public static final int POLICY_RULES = 1_000;
    /** The greatest number of tests of an access policy. */
    public static final int POLICY_TESTS = 200;
    /** The greatest number of selectors in the rules of an access policy, with each group's members in its place. */
    public static final int POLICY_SELECTORS = 10_000;
    /** The greatest number of access policies that are kept, the one in force among them. */
    public static final int POLICY_VERSIONS = 10;

    /** The greatest number of names that no node has by itself. */
    public static final int DNS_RECORDS = 1_000;

    /** The greatest number of private domains with name servers of their own. */
    public static final int DNS_UPSTREAMS = 16;

    /** The greatest number of devices of a cluster: every gateway has an entry for each. */
    public static final int DEVICES = 2_000;

    /** The greatest number of gateways of a cluster. */
    public static final int GATEWAYS = 16;

    /** The longest life of a device that expires. */
    public static final Duration DEVICE_TTL = Duration.ofDays(3660);

    private Limits() {}
}
