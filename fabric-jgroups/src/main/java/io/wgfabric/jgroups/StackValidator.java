package io.wgfabric.jgroups;

import io.wgfabric.core.log.ReplicatedLogException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jgroups.JChannel;
import org.jgroups.conf.ProtocolConfiguration;
import org.jgroups.protocols.FailureDetection;
import org.jgroups.protocols.Fragmentation;
import org.jgroups.protocols.MERGE3;
import org.jgroups.protocols.ReliableUnicast;
import org.jgroups.protocols.SHARED_LOOPBACK;
import org.jgroups.protocols.TCP;
import org.jgroups.protocols.TP;
import org.jgroups.protocols.UDP;
import org.jgroups.protocols.UNICAST3;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.raft.CLIENT;
import org.jgroups.protocols.raft.ELECTION;
import org.jgroups.protocols.raft.ELECTION2;
import org.jgroups.protocols.raft.NO_DUPES;
import org.jgroups.protocols.raft.RAFT;
import org.jgroups.protocols.raft.REDIRECT;
import org.jgroups.stack.ProtocolStack;
import org.jgroups.util.TLSClientAuth;
import org.jgroups.util.Util;

/** Checks an application's JGroups stack, and reports all unsafe settings in one error. Not thread-safe. */
final class StackValidator {
    private static final Pattern RAFT_PROTOCOL =
            Pattern.compile("(?:org\\.jgroups\\.protocols\\.)?raft\\.(RAFT|ELECTION2?|REDIRECT|CLIENT)");

    private final Membership membership;
    private final boolean trustTransport;
    private final List<String> problems = new ArrayList<>();

    StackValidator(Membership membership, boolean trustTransport) {
        this.membership = membership;
        this.trustTransport = trustTransport;
    }

    /** Checks an element of an XML stack. Returns whether it is a Raft protocol, which the engine supplies itself. */
    boolean checkRaftProtocol(ProtocolConfiguration protocol) {
        Matcher name = RAFT_PROTOCOL.matcher(protocol.getProtocolName());
        if (!name.matches()) {
            return false;
        }
        switch (name.group(1)) {
            case "ELECTION" -> problems.add("replace raft.ELECTION with raft.ELECTION2");
            case "CLIENT" -> problems.add("remove raft.CLIENT, which accepts commands without authentication");
            default ->
                new TreeMap<>(protocol.getProperties())
                        .forEach((key, value) -> checkRaftProperty(name.group(1), key, value));
        }
        return true;
    }

    private void checkRaftProperty(String protocol, String key, String value) {
        if (value.startsWith("${")) {
            return; // an undefined variable
        }
        String setting = "raft." + protocol + " " + key;
        switch (key) {
            case "log_use_fsync" -> require(Boolean.parseBoolean(value), "set " + setting + " to true");
            case "send_commits_immediately", "dynamic_view_changes" ->
                require(!Boolean.parseBoolean(value), "set " + setting + " to false");
            case "raft_id" -> require(value.equals(membership.self()), "set " + setting + " to " + membership.self());
            case "members" ->
                require(
                        Set.copyOf(Util.parseCommaDelimitedStrings(value)).equals(membership.members()),
                        "set " + setting + " to " + String.join(",", membership.members()));
            default -> problems.add("remove " + setting + ", which the engine or its builder sets");
        }
    }

    /** @throws ReplicatedLogException if this or an earlier check found a problem */
    void validate(JChannel channel) {
        ProtocolStack stack = channel.getProtocolStack();
        TP transport = stack.getTransport();
        require(
                trustTransport || transport instanceof SHARED_LOOPBACK || hasMutualTls(transport),
                "use TCP with tls.enabled=true and tls.client_auth=NEED, or call trustTransport() if members are"
                        + " authenticated and traffic is encrypted in another way");
        require(
                !transport.getDiagnosticsHandler().isEnabled(),
                "set diag.enabled to false, because diagnostics let remote clients change protocol settings");
        require(has(stack, GMS.class), "add pbcast.GMS");
        require(has(stack, NO_DUPES.class), "add raft.NO_DUPES below pbcast.GMS");
        require(has(stack, UNICAST3.class) || has(stack, ReliableUnicast.class), "add UNICAST3");
        require(has(stack, MERGE3.class), "add MERGE3, or partitions never heal");
        require(has(stack, FailureDetection.class), "add FD_ALL3, or unreachable members stay in the view");
        require(!(transport instanceof UDP) || has(stack, Fragmentation.class), "add FRAG2 for large commands");
        for (Class<?> type : List.of(ELECTION.class, ELECTION2.class, RAFT.class, REDIRECT.class, CLIENT.class)) {
            require(
                    !has(stack, type),
                    "remove raft." + type.getSimpleName() + ", because the engine adds its own Raft protocols");
        }
        if (!problems.isEmpty()) {
            throw new ReplicatedLogException(
                    ReplicatedLogException.Outcome.NOT_APPLIED, "unsafe JGroups stack: " + String.join("; ", problems));
        }
    }

    private static boolean hasMutualTls(TP transport) {
        return transport instanceof TCP tcp && tcp.tls().enabled() && tcp.tls().getClientAuth() == TLSClientAuth.NEED;
    }

    private static boolean has(ProtocolStack stack, Class<?> type) {
        return stack.getProtocols().stream().anyMatch(type::isInstance);
    }

    private void require(boolean condition, String remedy) {
        if (!condition) {
            problems.add(remedy);
        }
    }
}
