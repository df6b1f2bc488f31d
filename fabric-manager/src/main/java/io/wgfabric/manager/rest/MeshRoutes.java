package io.wgfabric.manager.rest;

import io.wgfabric.api.Cluster;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.MeshSettings;
import io.wgfabric.api.Node;
import io.wgfabric.api.PresharedKeyState;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Topology;
import io.wgfabric.core.presence.PresenceTracker;
import io.wgfabric.core.wire.ApiRequests.MeshSettingsRequest;
import io.wgfabric.core.wire.ApiRequests.SetPresharedKeysRequest;
import io.wgfabric.core.wire.ApiResponses.MeshResponse;
import java.time.Duration;

/** The routes for the settings of the mesh as a whole. */
final class MeshRoutes {

    private final Core core;
    private final Answers answers;

    MeshRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void show(Exchange exchange) {
        answers.laterRead(exchange, answers.newest(), read -> mesh(read.view(), core.presence()));
    }

    void change(Exchange exchange) {
        MeshSettings policy = policy(Answers.body(exchange, MeshSettingsRequest.class));
        RequestId request = Answers.requestId(exchange);
        answers.later(
                exchange,
                core.fabric().submit(exchange.caller().actor(), request, new Command.SetMeshPolicy(policy)),
                200,
                outcome -> {
                    outcome.orThrow();
                    return mesh(core.fabric().view(), core.presence());
                });
    }

    void setPresharedKeys(Exchange exchange) {
        boolean on = Answers.body(exchange, SetPresharedKeysRequest.class).on();
        RequestId request = Answers.requestId(exchange);
        answers.later(
                exchange,
                core.preshared().set(exchange.caller().actor(), request, on),
                200,
                keys -> mesh(core.fabric().view(), core.presence()));
    }

    private static MeshSettings policy(MeshSettingsRequest body) {
        if (body.topology() == null) {
            throw Answers.invalid("field 'topology' is missing; it is mesh or hub");
        }
        try {
            return new MeshSettings(
                    Topology.parse(body.topology()),
                    body.rotateEverySeconds() == null ? null : Duration.ofSeconds(body.rotateEverySeconds()));
        } catch (IllegalArgumentException e) {
            throw Answers.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static MeshResponse mesh(FabricView view, PresenceTracker presence) {
        MeshSettings policy = view.cluster().map(Cluster::meshSettings).orElse(MeshSettings.DEFAULT);
        PresharedKeyState preshared = view.cluster().map(Cluster::presharedKeys).orElse(PresharedKeyState.INITIAL);
        Duration every = policy.rotateEvery();
        return new MeshResponse(
                policy.topology().text(),
                every == null ? null : every.toSeconds(),
                view.nodes().stream()
                        .filter(node -> node.isActive() && node.isHub())
                        .map(Node::name)
                        .toList(),
                preshared.on(),
                view.nodes().stream()
                        .filter(node -> node.isActive() && !node.isDevice() && presence.hasTunnel(node.id()))
                        .filter(node -> !node.keys().equals(node.keys().withGeneration(preshared.activeGeneration())))
                        .count());
    }
}
