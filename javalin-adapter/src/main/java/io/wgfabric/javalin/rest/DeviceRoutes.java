package io.wgfabric.javalin.rest;

import io.javalin.http.Context;
import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Rejection;
import io.wgfabric.core.DeviceAdmission;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.wire.Devices.DeviceAdded;
import io.wgfabric.core.wire.Devices.DeviceConfig;
import io.wgfabric.core.wire.Devices.DeviceImport;
import io.wgfabric.core.wire.Devices.DeviceJoin;
import io.wgfabric.core.wire.Devices.NewDevice;
import io.wgfabric.core.wire.Devices.NewGateways;
import io.wgfabric.javalin.devices.DeviceFiles;
import io.wgfabric.javalin.devices.Qr;
import java.security.SecureRandom;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The routes that add devices and set their gateways. All else is done to a device as to any node. */
final class DeviceRoutes {
    private final Core core;
    private final Answers answers;

    DeviceRoutes(Core core, Answers answers) {
        this.core = core;
        this.answers = answers;
    }

    void add(Context ctx) {
        NewDevice wish = Answers.body(ctx, NewDevice.class);
        answer(ctx, wish, key -> core.devices().add(Answers.caller(ctx).actor(), Answers.requestId(ctx), wish, key));
    }

    void join(Context ctx) {
        DeviceJoin join = Answers.body(ctx, DeviceJoin.class);
        answer(
                ctx,
                join.device(),
                key -> core.devices()
                        .join(
                                join,
                                Answers.requestId(ctx),
                                key,
                                Answers.caller(ctx).from()));
    }

    private void answer(Context ctx, NewDevice wish, Function<PublicKey, CompletionStage<DeviceConfig>> admit) {
        PublicKey given = wish.publicKey();
        PrivateKey made = PrivateKey.generate(new SecureRandom());
        ctx.header("Cache-Control", "no-store");
        answers.later(ctx, admit.apply(given == null ? made.publicKey() : given), 201, config -> {
            String file = new DeviceFiles(config, given == null ? made : null).conf();
            made.wipe();
            return new DeviceAdded(
                    config,
                    DeviceFiles.tunnelName(config.name()) + ".conf",
                    file,
                    given == null ? Qr.of(file).map(Qr::svg).orElse(null) : null,
                    core.fabric()
                            .view()
                            .node(config.id())
                            .filter(Node::isPending)
                            .isPresent());
        });
    }

    void importServer(Context ctx) {
        DeviceImport server = Answers.body(ctx, DeviceImport.class);
        answers.later(
                ctx,
                core.devices().importServer(Answers.caller(ctx).actor(), Answers.requestId(ctx), server),
                200,
                gateways -> gateways);
    }

    void gateways(Context ctx) {
        answers.laterRead(ctx, answers.newest(), read -> DeviceAdmission.list(read.view()));
    }

    void setGateways(Context ctx) {
        NewGateways wish = Answers.body(ctx, NewGateways.class);
        answers.later(
                ctx,
                core.devices().setGateways(Answers.caller(ctx).actor(), Answers.requestId(ctx), wish),
                200,
                gateways -> gateways);
    }

    void keys(Context ctx) {
        NodeId node = NodeRoutes.find(core.fabric().view(), ctx.pathParam("id")).id();
        ctx.header("Cache-Control", "no-store");
        try {
            Answers.json(
                    ctx,
                    200,
                    core.devices()
                            .keysFor(node)
                            .orElseThrow(() -> new ProblemException(
                                    403, Rejection.Reason.NOT_ALLOWED, "only a gateway gets these keys")));
        } catch (CryptoException e) {
            throw NodeRoutes.sealedAway();
        }
    }
}
