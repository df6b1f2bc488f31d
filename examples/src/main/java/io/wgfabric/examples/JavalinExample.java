package io.wgfabric.examples;

import io.javalin.Javalin;
import io.javalin.http.Context;
import io.javalin.http.ForbiddenResponse;
import io.wgfabric.javalin.http.FabricPlugin;
import io.wgfabric.manager.EmbeddedManager;
import java.time.Duration;
import tools.jackson.databind.json.JsonMapper;

/**
 * An online shop that sells edge devices, with a manager embedded in Javalin. Edge devices and staff share one port.
 *
 * <pre>
 * POST /customers/CUSTOMER/orders/ORDER/BOXES    returns a join token
 * GET  /customers/CUSTOMER/boxes                 lists box names and addresses
 * </pre>
 *
 * <p>Start it on each of three machines with the same environment:
 *
 * <pre>
 * FABRIC_DATA=/var/lib/shop
 * SHOP_MEMBERS=10.0.0.1,10.0.0.2,10.0.0.3
 * SHOP_SECRET=…    from 'openssl rand -hex 32'; authenticates the members
 * SHOP_KEY=…       the API key of the shop's staff
 * </pre>
 */
public final class JavalinExample {
    private static final JsonMapper JSON =
            JsonMapper.builder().findAndAddModules().build();

    private JavalinExample() {}

    public static void main(String[] arguments) {
        serve(CustomerProvisioningService.managerBuilder().start());
    }

    static void serve(EmbeddedManager manager) {
        Runtime.getRuntime().addShutdownHook(new Thread(manager::close));
        CustomerProvisioningService shop =
                new CustomerProvisioningService(manager.as("shop"), CustomerProvisioningService.requireEnv("SHOP_KEY"));

        Javalin.create(config -> {
                    config.registerPlugin(new FabricPlugin(manager));
                    config.routes.get("/healthz", context -> reportHealth(manager.status(), context));
                    config.routes.before("/customers/*", context -> requireStaff(shop, context));
                    config.routes.post("/customers/{customer}/orders/{order}/{boxes}", context -> sell(shop, context));
                    config.routes.get("/customers/{customer}/boxes", context -> listBoxes(shop, context));
                    config.routes.exception(RuntimeException.class, JavalinExample::reportFailure);
                })
                .start();
        manager.awaitReady(Duration.ofMinutes(10));
        System.out.println("Shop is ready.");
    }

    private static void reportHealth(EmbeddedManager.Status status, Context context) {
        context.status(status.phase() == EmbeddedManager.Phase.READY ? 200 : 503)
                .result(status.phase().name());
    }

    private static void requireStaff(CustomerProvisioningService shop, Context context) {
        if (!shop.isStaff(context.header(CustomerProvisioningService.KEY_HEADER))) {
            throw new ForbiddenResponse("missing or invalid Shop-Key header");
        }
    }

    private static void sell(CustomerProvisioningService shop, Context context) {
        int boxes = Integer.parseInt(context.pathParam("boxes"));
        context.result(shop.sell(context.pathParam("customer"), context.pathParam("order"), boxes));
    }

    private static void listBoxes(CustomerProvisioningService shop, Context context) {
        context.contentType("application/json")
                .result(JSON.writeValueAsString(shop.boxes(context.pathParam("customer"))));
    }

    private static void reportFailure(RuntimeException failure, Context context) {
        context.status(CustomerProvisioningService.statusOf(failure)).result(String.valueOf(failure.getMessage()));
    }
}
