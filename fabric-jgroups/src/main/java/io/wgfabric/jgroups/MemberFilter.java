package io.wgfabric.jgroups;

import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.jgroups.Address;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.stack.Protocol;
import org.jgroups.util.MessageBatch;
import org.jspecify.annotations.Nullable;

/**
 * The bottom protocol of the Raft stack. It restricts views and messages to Raft members, because jgroups-raft takes
 * the size of a view for the number of voters and sends its log to the whole channel. Nothing passes before {@link
 * #open} or after {@link #close}.
 */
final class MemberFilter extends Protocol {
    private static final System.Logger LOG = System.getLogger(MemberFilter.class.getName());

    private final Membership membership;
    private final Object lock;
    private final LongAdder rejected = new LongAdder();
    private @Nullable View channelView;
    private volatile List<Address> members = List.of();
    private volatile boolean opened;
    private volatile boolean closed;

    MemberFilter(Membership membership, Object lock) {
        this.membership = membership;
        this.lock = lock;
    }

    /** Starts passing messages. The given view applies unless this protocol has received one, which is no older. */
    void open(View initialView) {
        synchronized (lock) {
            opened = true;
            install(channelView == null ? initialView : channelView);
        }
    }

    void close() {
        closed = true;
    }

    private boolean isOpen() {
        return opened && !closed;
    }

    /** Returns the Raft members in the current view, in view order. */
    List<Address> members() {
        return members;
    }

    long rejectedCount() {
        return rejected.sum();
    }

    @Override
    public @Nullable Object up(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            synchronized (lock) {
                install(event.getArg());
            }
        }
        return null;
    }

    private void install(View view) {
        channelView = view;
        if (!isOpen()) {
            return;
        }
        view.getMembers().stream()
                .filter(membership::isMisconfigured)
                .forEach(address -> LOG.log(
                        System.Logger.Level.WARNING,
                        "Ignoring {0}: its cluster name or member list differs from that of {1}",
                        address,
                        membership.owner()));
        members = view.getMembers().stream()
                .filter(address -> membership.idOf(address) != null)
                .toList();
        up_prot.up(new Event(Event.VIEW_CHANGE, new View(view.getViewId(), members)));
    }

    @Override
    public @Nullable Object up(Message message) {
        if (membership.idOf(message.getSrc()) == null) {
            rejected.increment();
            return null;
        }
        return isOpen() ? up_prot.up(message) : null;
    }

    @Override
    public void up(MessageBatch batch) {
        for (Message message : batch) {
            up(message);
        }
    }

    /**
     * Sends a multicast as one unicast per member, which also keeps new entries in order with retransmitted ones. Flow
     * control is bypassed: it would let a paused member block the leader.
     */
    @Override
    public @Nullable Object down(Message message) {
        if (!isOpen()) {
            return null;
        }
        message.setFlag(Message.Flag.NO_FC);
        if (message.getDest() != null) {
            return down_prot.down(message);
        }
        boolean skipSelf = message.isFlagSet(Message.TransientFlag.DONT_LOOPBACK);
        for (Address member : members) {
            if (!(skipSelf && member.equals(local_addr))) {
                down_prot.down(message.copy(true, true).setDest(member));
            }
        }
        return null;
    }
}
