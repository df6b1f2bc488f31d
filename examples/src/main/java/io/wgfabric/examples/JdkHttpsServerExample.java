package io.wgfabric.examples;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsServer;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.EmbeddedManager;
import io.wgfabric.manager.http.JdkHttpServerAdapter;
import io.wgfabric.manager.http.RequestHandler;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An example of embedding a manager in the JDK's built-in HTTPS server. The application is an online shop that sells
 * edge devices. Edge devices and staff share one port.
 *
 * <pre>
 * POST /customers/CUSTOMER/orders/ORDER/BOXES    returns a join token
 * GET  /customers/CUSTOMER/boxes                 lists box names and addresses
 * </pre>
 */
public final class JdkHttpsServerExample {
    private static final Pattern SELL = Pattern.compile("POST /customers/([^/]+)/orders/([^/]+)/([0-9]{1,6})");
    private static final Pattern LIST = Pattern.compile("GET /customers/([^/]+)/boxes");

    private final CustomerProvisioningService shop;

    private JdkHttpsServerExample(CustomerProvisioningService shop) {
        this.shop = shop;
    }

    public static void main(String[] arguments) throws IOException {
        // The JDK server enables Nagle's algorithm by default, which delays small responses.
        System.setProperty("sun.net.httpserver.nodelay", "true");
        EmbeddedManager manager = CustomerProvisioningService.managerBuilder().start();
        Runtime.getRuntime().addShutdownHook(new Thread(manager::close));
        HttpsServer server = HttpsServer.create(manager.address(), 1_000);
        server.setHttpsConfigurator(JdkHttpServerAdapter.tls(manager.tls().context()));
        server.setExecutor(Executors.newFixedThreadPool(32));
        server.createContext(RequestHandler.API_PREFIX, new JdkHttpServerAdapter(manager.handler()));
        server.createContext(
                "/customers/",
                new JdkHttpsServerExample(new CustomerProvisioningService(
                        manager::fabric, CustomerProvisioningService.requireEnv("SHOP_KEY")))::serve);
        server.start();
        var unused = manager.ready().thenRun(() -> System.out.println("Shop is ready."));
    }

    private void serve(HttpExchange exchange) throws IOException {
        String requestLine =
                exchange.getRequestMethod() + " " + exchange.getRequestURI().getPath();
        Matcher sell = SELL.matcher(requestLine);
        Matcher list = LIST.matcher(requestLine);
        try {
            if (!shop.isStaff(exchange.getRequestHeaders().getFirst(CustomerProvisioningService.KEY_HEADER))) {
                respond(exchange, 403, "missing or invalid Shop-Key header");
            } else if (sell.matches()) {
                respond(
                        exchange,
                        200,
                        shop.sell(sell.group(1), sell.group(2), Integer.parseInt(sell.group(3)))
                                .toCompletableFuture()
                                .join());
            } else if (list.matches()) {
                respond(exchange, 200, Json.mapper().writeValueAsString(shop.boxes(list.group(1))));
            } else {
                respond(exchange, 404, "path not found");
            }
        } catch (RuntimeException e) {
            respond(exchange, CustomerProvisioningService.statusOf(e), String.valueOf(e.getMessage()));
        }
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(status, body.length);
            exchange.getResponseBody().write(body);
        }
    }
}
