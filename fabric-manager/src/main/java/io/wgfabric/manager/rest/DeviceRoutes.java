package io.wgfabric.manager.rest;

import io.wgfabric.agent.wireguard.PrivateKey;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.PublicKey;
import io.wgfabric.api.Rejection;
import io.wgfabric.core.DeviceAdmission;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceRequest;
import io.wgfabric.core.wire.DeviceMessages.AddDeviceResponse;
import io.wgfabric.core.wire.DeviceMessages.DeviceConfig;
import io.wgfabric.core.wire.DeviceMessages.DeviceImportRequest;
import io.wgfabric.core.wire.DeviceMessages.DeviceJoinRequest;
import io.wgfabric.core.wire.DeviceMessages.SetGatewaysRequest;
import io.wgfabric.manager.devices.DeviceConfigWriter;
import io.wgfabric.manager.devices.QrImage;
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

    void add(Exchange exchange) {
        AddDeviceRequest wish = Answers.body(exchange, AddDeviceRequest.class);
        answer(
                exchange,
                wish,
                key -> core.devices().add(exchange.caller().actor(), Answers.requestId(exchange), wish, key));
    }

    void join(Exchange exchange) {
        DeviceJoinRequest join = Answers.body(exchange, DeviceJoinRequest.class);
        answer(
                exchange,
                join.device(),
                key -> core.devices()
                        .join(
                                join,
                                Answers.requestId(exchange),
                                key,
                                exchange.caller().from()));
    }

    private void answer(
            Exchange exchange, AddDeviceRequest wish, Function<PublicKey, CompletionStage<DeviceConfig>> admit) {
        PublicKey given = wish.publicKey();
        PrivateKey made = PrivateKey.generate(new SecureRandom());
        exchange.header("Cache-Control", "no-store");
        answers.later(exchange, admit.apply(given == null ? made.publicKey() : given), 201, config -> {
            String file = new DeviceConfigWriter(config, given == null ? made : null).conf();
            made.wipe();
            return new AddDeviceResponse(
                    config,
                    DeviceConfigWriter.tunnelName(config.name()) + ".conf",
                    file,
                    given == null ? QrImage.of(file).map(QrImage::svg).orElse(null) : null,
                    core.fabric()
                            .view()
                            .node(config.id())
                            .filter(Node::isPending)
                            .isPresent());
        });
    }

    void importServer(Exchange exchange) {
        DeviceImportRequest server = Answers.body(exchange, DeviceImportRequest.class);
        answers.later(
                exchange,
                core.devices().importServer(exchange.caller().actor(), Answers.requestId(exchange), server),
                200,
                gateways -> gateways);
    }

    void gateways(Exchange exchange) {
        answers.laterRead(exchange, answers.newest(), read -> DeviceAdmission.list(read.view()));
    }

    void setGateways(Exchange exchange) {
        SetGatewaysRequest wish = Answers.body(exchange, SetGatewaysRequest.class);
        answers.later(
                exchange,
                core.devices().setGateways(exchange.caller().actor(), Answers.requestId(exchange), wish),
                200,
                gateways -> gateways);
    }

    void keys(Exchange exchange) {
        NodeId node =
                NodeRoutes.find(core.fabric().view(), exchange.pathParam("id")).id();
        exchange.header("Cache-Control", "no-store");
        try {
            Answers.json(
                    exchange,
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
