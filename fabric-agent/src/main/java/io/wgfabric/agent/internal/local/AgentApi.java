package io.wgfabric.agent.internal.local;

import io.wgfabric.agent.internal.Agent;
import io.wgfabric.agent.internal.host.TunnelView;
import io.wgfabric.api.common.NodeName;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.local.LocalApiMethod;
import io.wgfabric.protocol.internal.local.LocalApiServer;
import io.wgfabric.protocol.internal.netmap.Netmap;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** The agent's methods of the local API, which {@link AgentApiClient} calls. Records are sent as JSON. */
public final class AgentApi {
    /** How long a reload waits for its reconcile pass. */
    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(60);

    /** Gives a request's thread access to the tunnel, independently of the reconcile thread. */
    public interface TunnelSource {
        TunnelView open() throws IOException;
    }

    private AgentApi() {}

    /** Registers the methods of an agent whose tunnel is an interface of the host. */
    public static void register(LocalApiServer server, Agent agent, LocalNodeStore store) {
        register(server, agent, store, () -> LocalNodeStatus.hostTunnel(store));
    }

    /** Registers the methods of a running agent with a server that has been started. */
    public static void register(LocalApiServer server, Agent agent, LocalNodeStore store, TunnelSource tunnel) {
        server.register(
                LocalApiMethod.GET_STATUS,
                (probe, connection) ->
                        json(LocalNodeStatus.read(store, tunnel.open(), agent::state, Boolean.parseBoolean(probe))));
        server.register(
                LocalApiMethod.GET_LISTEN_PORT,
                (argument, connection) ->
                        Optional.of(Integer.toString(tunnel.open().listenPort())));
        server.register(
                LocalApiMethod.PING,
                (address, connection) ->
                        Optional.of(Boolean.toString(tunnel.open().ping().test(Address.parse(address)))));
        server.register(LocalApiMethod.RELOAD_SETTINGS, (argument, connection) -> {
            agent.refreshSignIn();
            reloadSettings(agent);
            return Optional.of("");
        });
        server.register(LocalApiMethod.FLUSH_FLOWS, (argument, connection) -> {
            if (agent.netmap().filter(Netmap::hasFlowLogs).isPresent()) {
                agent.flows().requestFlush();
                reloadSettings(agent);
                agent.flows().awaitDelivery();
            }
            return Optional.of("");
        });
        server.register(LocalApiMethod.ANNOUNCE_SERVICE, (service, connection) -> {
            agent.services().announce(List.of(new NodeName(service)));
            return Optional.of("");
        });
        server.register(LocalApiMethod.WITHDRAW_SERVICE, (service, connection) -> {
            agent.services().withdraw(List.of(new NodeName(service)));
            return Optional.of("");
        });
        server.register(LocalApiMethod.GET_AGENT_STATE, (argument, connection) -> json(agent.state()));
        // A command that changed a setting while the agent was starting had no agent to notify.
        var unused = agent.reloadSettings();
    }

    private static void reloadSettings(Agent agent) throws IOException {
        try {
            agent.reloadSettings()
                    .orTimeout(RELOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof IOException failure) {
                throw failure;
            }
            throw new IOException("the agent has not finished a reconcile pass; check its log", e);
        }
    }

    private static Optional<String> json(Object value) {
        return Optional.of(new String(Json.write(value), StandardCharsets.UTF_8));
    }
}
