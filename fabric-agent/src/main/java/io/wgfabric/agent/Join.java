package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.TunnelException;
import io.wgfabric.agent.wireguard.Tunnels;
import io.wgfabric.api.Address;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.ManagerServices;
import io.wgfabric.api.NodeEndpoints;
import io.wgfabric.api.NodeName;
import io.wgfabric.api.Rejection.Reason;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.NodeAdmission;
import io.wgfabric.core.crypto.Certificates;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.JoinToken;
import io.wgfabric.core.crypto.PinnedTrustManager;
import io.wgfabric.core.crypto.TlsContexts;
import io.wgfabric.core.crypto.TrustBundle;
import io.wgfabric.core.netmap.NetmapVerifier;
import io.wgfabric.core.netmap.SignedNetmap;
import io.wgfabric.core.netmap.VerifiedNetmap;
import io.wgfabric.core.wire.JoinRequest;
import io.wgfabric.core.wire.JoinResponse;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Joins a node to a cluster. Everything that could go wrong on this machine is tried before the token is used, and a
 * node that was refused leaves nothing behind. A join that was interrupted is repeated under the same request id and
 * takes no second use of the token.
 */
public final class Join {
    private static final Logger LOGGER = System.getLogger(Join.class.getName());

    /**
     * The settings of a join, as the operator gives them.
     *
     * @param interfaceName the interface of the main plane; null for a manager that takes no part in the mesh
     * @param sparePort the UDP port of the spare plane
     * @param advertise the address at which others reach this node; null to find out
     * @param services where a joining manager is reached; null for a peer
     * @param managers {@code HOST:PORT} of the managers to ask before those of the token
     */
    public record Plan(
            String token,
            Role role,
            NodeName name,
            @Nullable String interfaceName,
            int mainPort,
            int sparePort,
            @Nullable String advertise,
            @Nullable ManagerServices services,
            List<String> managers) {
        /** Asks the managers that the token names. */
        public Plan(
                String token,
                Role role,
                NodeName name,
                @Nullable String interfaceName,
                int mainPort,
                int sparePort,
                @Nullable String advertise,
                @Nullable ManagerServices services) {
            this(token, role, name, interfaceName, mainPort, sparePort, advertise, services, List.of());
        }

        @Override
        public String toString() {
            return "Join.Plan[" + name + "]";
        }
    }

    private Join() {}

    /**
     * Joins the cluster and stores the node's identity; the interface is not brought up yet.
     *
     * @throws ControlException if the cluster refuses, or cannot be asked
     * @throws IOException if the folder cannot be written, or a node has joined from it already
     * @throws TunnelException if this system cannot have a tunnel
     */
    public static JoinResponse join(NodeStore store, Plan plan) throws IOException {
        return join(store, plan, HostNetworks.attached(), null);
    }

    /**
     * Joins the cluster, and waits for a manager for as long as none answers.
     *
     * @param waiting gets one line now and then that says for which managers it waits
     */
    public static JoinResponse join(NodeStore store, Plan plan, Consumer<String> waiting) throws IOException {
        return join(store, plan, HostNetworks.attached(), waiting);
    }

    static JoinResponse join(
            NodeStore store, Plan plan, List<HostNetworks.Attached> attached, @Nullable Consumer<String> waiting)
            throws IOException {
        if (store.hasJoined()) {
            throw new IOException("a node has joined from " + store.folder() + " already; "
                    + (plan.role() == Role.PEER
                            ? "run it with 'fabric peer run', or 'fabric peer leave' first"
                            : "remove it from the cluster with 'fabric node remove', and choose another --data"));
        }
        JoinToken token = peek(plan);
        if (plan.interfaceName() != null) {
            requireNoOverlap(token, attached, Tunnels.interfaceNames(plan.interfaceName()));
            Tunnels.requireRoom(plan.interfaceName());
            UdpPorts.requireFreeWireGuard(plan.mainPort(), plan.sparePort());
        }
        RequestId recorded = null;
        try {
            RequestId request = store.beginJoin(sha256(plan.token()));
            recorded = NodeAdmission.deriveRequestId(
                    request, store.joiningTlsKeys().getPublic());
            JoinResponse answer = ask(store, plan, token, request, waiting);
            LOGGER.log(
                    Level.INFO,
                    "joined as {0} ({1}), request {2}",
                    plan.name(),
                    answer.node().id(),
                    recorded);
            return answer;
        } catch (ControlException e) {
            // If no answer came, the node may have been admitted: the same command then continues from the folder.
            if (e.isWithoutEffect()) {
                erase(store);
            }
            throw recorded == null ? e : e.of(recorded);
        } catch (IOException e) {
            if (!store.isJoining()) {
                erase(store);
            }
            throw e;
        }
    }

    /** Erases the folder. A failure is only logged, so that it does not hide why the node did not join. */
    private static void erase(NodeStore store) {
        try {
            store.erase();
        } catch (IOException e) {
            LOGGER.log(Level.WARNING, "what the join left in {0} stays: {1}", store.folder(), e.getMessage());
        }
    }

    /**
     * Refuses to join if a pool of the token overlaps with a network of this host. The pools may have grown since the
     * token was made; then the agent says so when it runs.
     */
    private static void requireNoOverlap(JoinToken token, List<HostNetworks.Attached> attached, Set<String> own) {
        List<HostNetworks.Overlap> overlaps = HostNetworks.overlaps(token.pools(), attached, own);
        if (!overlaps.isEmpty()) {
            throw new ControlException(
                    409,
                    "pool-overlap",
                    overlaps.get(0).text() + ", and one would hide the other; the token is not used: take that network"
                            + " off this host, or choose another --pool for the cluster");
        }
    }

    private static JoinToken peek(Plan plan) {
        JoinToken token;
        try {
            token = JoinToken.parseUnverified(plan.token());
        } catch (CryptoException e) {
            throw new ControlException(400, Reason.TOKEN_MALFORMED.slug(), String.valueOf(e.getMessage()), e);
        }
        if (token.managers().isEmpty()) {
            throw new ControlException(
                    400,
                    Reason.TOKEN_MALFORMED.slug(),
                    "this token names no manager; it is for the application that made it");
        }
        if (token.role() != plan.role()) {
            String right = token.role() == Role.MGMT ? "fabric server join" : "fabric peer join";
            throw new ControlException(
                    403,
                    Reason.TOKEN_WRONG_ROLE.slug(),
                    "this token admits a node of role " + token.role().text() + "; use it with '" + right + "'");
        }
        return token;
    }

    private static JoinResponse ask(
            NodeStore store, Plan plan, JoinToken token, RequestId request, @Nullable Consumer<String> waiting)
            throws IOException {
        InstantSource clock = InstantSource.system();
        PinnedTrustManager trust = new PinnedTrustManager(token.cluster(), token.pin(), clock);
        List<String> managers = Stream.concat(plan.managers().stream(), token.managers().stream())
                .distinct()
                .toList();
        ControlClient client = new ControlClient(TlsContexts.context(trust), managers, null);
        KeyPair tls = store.joiningTlsKeys();
        List<Address> addresses = Reach.addresses(plan.advertise(), managers);
        JoinResponse answer = insist(
                client,
                new JoinRequest(
                        request,
                        plan.token(),
                        plan.role(),
                        plan.name(),
                        store.publicKeys(),
                        new NodeEndpoints(addresses, plan.mainPort(), plan.sparePort()),
                        plan.services(),
                        Certificates.createCsr(tls)),
                waiting);
        TrustBundle authorities = check(store, token, trust, answer, clock);
        store.completeJoin(
                new NodeStore.Identity(
                        answer.cluster(),
                        answer.node().id(),
                        answer.node().name(),
                        plan.role(),
                        managers,
                        plan.interfaceName(),
                        plan.mainPort(),
                        plan.sparePort(),
                        plan.advertise()),
                tls.getPrivate(),
                answer.certificate(),
                authorities,
                answer.signedNetmap());
        return answer;
    }

    /**
     * Sends the request, and repeats it if the caller waits for a manager. Each attempt is the same request, so that
     * one which was taken but not answered costs no second use.
     */
    private static JoinResponse insist(ControlClient client, JoinRequest request, @Nullable Consumer<String> waiting) {
        Reminder reminder = null;
        while (true) {
            try {
                return client.insist(
                        "POST",
                        "/v1/join",
                        request,
                        JoinResponse.class,
                        request.request().text());
            } catch (ControlException e) {
                if (waiting == null || !e.isPassing()) {
                    throw e;
                }
                if (reminder == null || reminder.isDue(System.nanoTime())) {
                    waiting.accept("waiting for a manager at " + String.join(", ", client.managers())
                            + "; if managers are elsewhere now, stop this and add --manager HOST");
                }
                reminder = reminder == null ? new Reminder(System.nanoTime()) : reminder;
                ControlClient.pause();
            }
        }
    }

    /**
     * Returns the authorities to believe. The server has proved the pin; its answer is checked against it all the same.
     */
    private static TrustBundle check(
            NodeStore store, JoinToken token, PinnedTrustManager trust, JoinResponse answer, InstantSource clock) {
        X509Certificate pinned = trust.pinnedCa();
        if (pinned == null || !answer.cluster().equals(token.cluster())) {
            throw new ControlException(403, "untrusted", "the manager's answer is not of the token's cluster");
        }
        SignedNetmap netmap = answer.signedNetmap();
        if (netmap == null && !answer.node().isPending()) {
            throw new ControlException(403, "untrusted", "the manager's answer has no configuration");
        }
        try {
            TrustBundle authorities = TrustBundle.of(pinned).update(answer.authorities(), clock.instant());
            if (netmap != null) {
                VerifiedNetmap verified =
                        new NetmapVerifier(token.cluster(), () -> authorities, clock).verify(netmap, 1);
                if (!verified.netmap().isFor(answer.node().id())) {
                    throw new CryptoException("the manager's answer has another node's configuration");
                }
                store.handOver(netmap, verified);
            }
            return authorities;
        } catch (CryptoException e) {
            throw new ControlException(403, "untrusted", String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns the hash by which a second attempt with the same token is known, so that the token itself is not stored.
     */
    private static String sha256(String text) {
        return Bytes.sha256(text.getBytes(StandardCharsets.UTF_8)).hex();
    }
}
