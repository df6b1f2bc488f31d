package io.wgfabric.core.state;

/**
 * A level of a cluster says which commands every manager can read. A command says from which level it may be used
 * ({@link CommandRegistry#requiredLevel}); the leader raises the level once the software of every manager knows the
 * next one, so that managers can be upgraded one at a time. It is never lowered.
 *
 * <ul>
 *   <li>1: all of the first release.
 *   <li>2: the keys can be rotated, and all else that is newer than the first release.
 *   <li>3: no single clock sets the state's time.
 *   <li>4: only an admin lets managers in, and what nodes do by themselves has an audit chain of its own.
 *   <li>5: access policies; nodes can be renamed, tagged, and let in again after a long absence; a manager can make an
 *       admin.
 *   <li>6: private domains have name servers of their own.
 *   <li>7: devices and their gateways; several routers for one network.
 *   <li>8: tenants; a hub whose agent is dead is bypassed.
 *   <li>9: people sign in at an identity provider.
 * </ul>
 */
public final class Levels {
    /** The level that every software knows. */
    public static final int FIRST = 1;

    /** The highest level that this software knows. */
    public static final int NEWEST = 9;

    /**
     * The level from which on the state's time follows the clocks of a majority, and answers age by the running time.
     */
    public static final int AGREED_TIME = 3;

    /**
     * The level from which on nobody gets more by a command than he has, and no node's own changes push out what people
     * decided.
     */
    public static final int FAIR = 4;

    /** The level from which on a manager may make operators, and an ephemeral node's successor has its address. */
    public static final int LASTING = 5;

    /** The level from which on the networks of two nodes overlap only if an operator says that they are one site. */
    public static final int SITES = 7;

    /** The level from which on a cluster with tenants keeps the topology of hubs, and silent hubs are bypassed. */
    public static final int TENANTS = 8;

    private Levels() {}
}
