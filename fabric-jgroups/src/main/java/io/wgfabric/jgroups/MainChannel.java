package io.wgfabric.jgroups;

import java.io.IOException;
import java.net.BindException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jgroups.JChannel;
import org.jgroups.Message;
import org.jgroups.conf.ConfiguratorFactory;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.conf.ProtocolStackConfigurator;
import org.jgroups.fork.UnknownForkHandler;
import org.jgroups.protocols.FORK;
import org.jgroups.protocols.TP;
import org.jgroups.stack.ProtocolStack;
import org.jspecify.annotations.Nullable;

/** The channel under the Raft protocols. If the application owns it, the application also connects and closes it. */
final class MainChannel {
    /** Longer than JGroups' default failure detection, which must first remove this member's previous address. */
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration JOIN_RETRY_DELAY = Duration.ofMillis(250);

    private final JChannel channel;
    private final Membership membership;
    private final boolean owned;

    private MainChannel(JChannel channel, Membership membership, boolean owned) {
        this.channel = channel;
        this.membership = membership;
        this.owned = owned;
        channel.addAddressGenerator(membership::newAddress);
        ProtocolStack stack = channel.getProtocolStack();
        if (stack.findProtocol(FORK.class) == null) {
            FORK fork = new FORK().processStateEvents(false).setUnknownForkHandler(new DiscardUnknownForks());
            fork.setProtocolStack(stack);
            stack.insertProtocolAtTop(fork);
        }
    }

    static MainChannel owned(JChannel channel, Membership membership) {
        return new MainChannel(channel.name(membership.self()), membership, true);
    }

    /** Prepares the application's channel. This must happen before it connects, when its address is generated. */
    static MainChannel borrowed(JChannel channel, Membership membership) {
        if (channel.isClosed()
                || (channel.getAddress() != null && !membership.self().equals(membership.idOf(channel.getAddress())))) {
            throw new IllegalArgumentException("the JChannel is closed or already connected; build the log or start the"
                    + " manager before JChannel.connect(), so that the channel's address carries the Raft ID");
        }
        return new MainChannel(channel, membership, false);
    }

    /** Creates a channel from an XML stack. Its Raft protocols are checked, then left to the hardened subclasses. */
    static MainChannel fromXml(String resource, Membership membership, boolean trustTransport) throws Exception {
        List<ProtocolConfiguration> protocols = new ArrayList<>(
                ConfiguratorFactory.getStackConfigurator(resource).getProtocolStack());
        protocols.forEach(ProtocolConfiguration::substituteVariables);
        var validator = new StackValidator(membership, trustTransport);
        protocols.removeIf(validator::checkRaftProtocol);
        var channel = new JChannel(new ProtocolStackConfigurator() {
            @Override
            public String getProtocolStackString() {
                return resource;
            }

            @Override
            public List<ProtocolConfiguration> getProtocolStack() {
                return protocols;
            }
        });
        try {
            validator.validate(channel);
        } catch (RuntimeException e) {
            channel.close();
            throw e;
        }
        return owned(channel, membership);
    }

    JChannel channel() {
        return channel;
    }

    /** Joins the cluster. NO_DUPES rejects a restarted member until its previous address has left the view. */
    void connect() throws Exception {
        long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
        while (owned && !channel.isConnected()) {
            try {
                channel.connect(membership.cluster());
            } catch (BindException e) {
                TP transport = channel.getProtocolStack().getTransport();
                throw new IOException(
                        "cannot listen on port " + transport.getBindPort() + " of "
                                + transport.getBindAddress().getHostAddress()
                                + "; check that the address is local and that no"
                                + " other process uses the port, or choose another replication port on all members",
                        e);
            } catch (Exception e) {
                if (!(e instanceof SecurityException || e.getCause() instanceof SecurityException)) {
                    throw e;
                }
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "the cluster rejected the join; check that no other process uses this Raft ID", e);
                }
                Thread.sleep(JOIN_RETRY_DELAY.toMillis());
            }
        }
    }

    void close() {
        if (owned) {
            channel.close();
        }
    }

    /** Heartbeats keep arriving while the log is not running; by default, FORK logs a warning for each. */
    private static final class DiscardUnknownForks implements UnknownForkHandler {
        @Override
        public @Nullable Object handleUnknownForkStack(Message message, String stackId) {
            return null;
        }

        @Override
        public @Nullable Object handleUnknownForkChannel(Message message, String channelId) {
            return null;
        }
    }
}
