package io.wgfabric.agent.wireguard;

import io.wgfabric.api.PublicKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The WireGuard interfaces of this node, in the kernel or in a process of their own. They live on when this process
 * ends; a new one finds them by {@link #read()}.
 *
 * <p>Threading: not thread-safe; one thread calls it. Blocking: every method blocks for as long as the system takes,
 * each step at most 10 s, after which it throws. Idempotence: {@link #read()} changes nothing; {@link #tearDown()} may
 * be repeated; {@link #apply} takes changes that were computed from the latest {@link #read()} and is safe to repeat
 * after a new one.
 */
public interface Tunnel {

    /**
     * Returns the present state of the interfaces. Changes that others make to interfaces, addresses and routes may
     * show some milliseconds later.
     *
     * @throws TunnelException if the system does not answer, or an interface of our name is someone else's
     */
    ActualNetwork read();

    /** Reads as {@link #read()} does, but only the peers with these keys, which may cost less. */
    default ActualNetwork read(Set<PublicKey> peers) {
        return read().only(peers);
    }

    /**
     * Returns the counters of the main plane's interface, by which a node at rest finds that it need not {@link #read}.
     * Empty if they are not known, or if {@link #onChange} tells nothing now.
     */
    default Optional<Packets> packets() {
        return Optional.empty();
    }

    /**
     * Carries out the changes in their order; peers of one plane that follow each other go in one transaction.
     *
     * @throws TunnelException if one fails: those before it are done, those after it are not. If the reason is a listen
     *     port that is in use, an interface that was being made is removed again.
     */
    void apply(List<Change> changes);

    /**
     * Routes this host's packets by these ways, and by no others; {@link Ways#none} takes back all that was done. Cheap
     * while nothing has changed. A tunnel that has nothing to do with this host's routing does nothing.
     *
     * @throws TunnelException if the system refuses; then nothing is open that was not before
     */
    default void keep(Ways ways) {}

    /**
     * Removes the interfaces and with them their addresses and routes. Does nothing if there are none.
     *
     * @throws TunnelException if the system refuses
     */
    void tearDown();

    /**
     * Sets the listener that is called, on any thread, when something other than the peers of the interfaces has
     * changed, or this host has other addresses. So a node mends at once what it would find at its next look. Not
     * everything is heard.
     */
    default void onChange(Runnable listener) {}

    /**
     * Releases the resources that only make {@link #read()} cheap; the interfaces stay, and everything works as before.
     * May be repeated.
     */
    default void release() {}

    /**
     * Returns which WireGuard this is, for people: {@code kernel} or the name of a program, and its version if it
     * tells. Any thread may ask.
     */
    String backend();
}
