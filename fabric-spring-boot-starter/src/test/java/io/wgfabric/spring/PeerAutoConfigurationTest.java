package io.wgfabric.spring;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.FabricSocketFactory;
import io.wgfabric.peer.RemoteNode;
import io.wgfabric.test.TestFabric;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.Principal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.Driver;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.support.StaticListableBeanFactory;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.web.server.WebServerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.http.HttpHeaders;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.mock.env.MockEnvironment;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.http.SessionCreationPolicy;
import org.springframework.security.config.web.server.ServerHttpSecurity;
import org.springframework.security.core.annotation.AuthenticationPrincipal;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.server.SecurityWebFilterChain;
import org.springframework.security.web.server.util.matcher.ServerWebExchangeMatchers;
import org.springframework.util.FileSystemUtils;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** Starts and stops applications that join with a token. */
@Tag("embedding")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
@Timeout(180)
class PeerAutoConfigurationTest {
    private static final String NODE_AUTHENTICATION = "fabric.peer.security.enabled=true";

    @AutoClose
    private final TestFabric fabric = TestFabric.start();

    private final FabricPeer web = fabric.addPeer("web-1", "web");
    private final HttpClient overlay =
            HttpClient.newBuilder().proxy(web.proxySelector()).build();
    private final HttpClient host = HttpClient.newHttpClient();

    PeerAutoConfigurationTest() throws IOException {
        fabric.addService("orders", "orders");
    }

    private String token() {
        return fabric.manager()
                .tokens()
                .issue(token -> token.tags("orders").ephemeral())
                .token();
    }

    private SpringApplicationBuilder application(String... properties) {
        return new SpringApplicationBuilder(PeerApplication.class)
                .properties(
                        PeerApplication.WITHOUT_DATABASE,
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        "fabric.peer.services=orders",
                        "fabric.peer.token=" + token())
                .properties(properties);
    }

    private static HttpRequest.Builder request(ApplicationContext context, String url) {
        return HttpRequest.newBuilder(
                URI.create(url.replace("PORT", context.getEnvironment().getRequiredProperty("local.server.port"))));
    }

    private static HttpResponse<String> send(HttpClient client, HttpRequest.Builder request) throws Exception {
        return client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    static class OwnSecurity {
        @Bean
        SecurityFilterChain chain(HttpSecurity http) throws Exception {
            return http.authorizeHttpRequests(requests -> requests.requestMatchers("/actuator/**")
                            .permitAll()
                            .requestMatchers("/admin")
                            .hasAuthority("tag:admin")
                            .anyRequest()
                            .hasAuthority("tag:web"))
                    .sessionManagement(sessions -> sessions.sessionCreationPolicy(SessionCreationPolicy.ALWAYS))
                    .build();
        }
    }

    @Test
    void ownFilterChainAuthorizesEachConnectionRegardlessOfItsSession() throws Exception {
        try (var context = application("fabric.peer.server.listen=both", NODE_AUTHENTICATION)
                        .sources(OwnSecurity.class)
                        .run();
                var guest = fabric.addPeer("guest-1", "guest")) {
            var response = send(overlay, request(context, "http://orders:PORT/caller"));
            assertEquals(200, response.statusCode());
            assertEquals(
                    403,
                    send(overlay, request(context, "http://orders:PORT/admin")).statusCode());

            String cookie =
                    response.headers().firstValue("Set-Cookie").orElseThrow().replaceFirst(";.*", "");
            var other = HttpClient.newBuilder().proxy(guest.proxySelector()).build();
            assertEquals(
                    403,
                    send(other, request(context, "http://orders:PORT/caller").header("Cookie", cookie))
                            .statusCode());
            assertEquals(
                    403,
                    send(host, request(context, "http://localhost:PORT/caller").header("Cookie", cookie))
                            .statusCode());
        }
    }

    @Test
    void healthIsDownWithoutTheTunnel() throws Exception {
        try (var context = application("fabric.peer.server.listen=host").run()) {
            var health = request(context, "http://localhost:PORT/actuator/health");
            assertEquals(200, send(host, health).statusCode());
            assertThrows(
                    ConnectException.class,
                    () -> web.connect("orders", health.build().uri().getPort()));
            context.getBean(FabricPeer.class).close();
            assertEquals(503, send(host, health).statusCode());
        }
    }

    @Test
    void serverSurvivesTheDeletionOfItsSocketsAndLivenessFailsAfterARemoval(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        String token = fabric.manager()
                .tokens()
                .issue(options -> options.tags("orders").ephemeral().uses(2))
                .token();
        try (var context = application(NODE_AUTHENTICATION)
                .run("--fabric.peer.token=" + token, "--fabric.peer.data-directory=" + data)) {
            FabricPeer peer = context.getBean(FabricPeer.class);
            var availability = context.getBean(ApplicationAvailability.class);
            var first = peer.id();
            var request = request(context, "http://orders:PORT/caller").timeout(Duration.ofSeconds(5));

            try (var files = Files.walk(data)) {
                for (Path socket : files.filter(file -> file.endsWith("socket")).toList()) {
                    Files.delete(socket);
                }
            }
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> send(overlay, request).statusCode() == 200);

            FileSystemUtils.deleteRecursively(Files.move(data, directory.resolve("deleted")));
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() ->
                            !peer.id().equals(first) && send(overlay, request).statusCode() == 200);
            assertEquals(LivenessState.CORRECT, availability.getLivenessState());

            fabric.manager().nodes().remove(peer.id().text(), "test", /* keepToken= */ true);
            await().until(() -> availability.getLivenessState() == LivenessState.BROKEN);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void livenessFailsBeforeTheRunnersReturn(boolean failsDuringTheStart) {
        application("spring.main.web-application-type=none")
                .initializers((GenericApplicationContext context) ->
                        context.registerBean(ApplicationRunner.class, () -> {
                            FabricPeer peer = context.getBean(FabricPeer.class);
                            Runnable fail = () -> {
                                fabric.manager().nodes().remove(peer.id().text(), "test", /* keepToken= */ true);
                                peer.failure().toCompletableFuture().join();
                            };
                            if (failsDuringTheStart) {
                                fail.run();
                            }
                            return arguments -> {
                                if (!failsDuringTheStart) {
                                    fail.run();
                                }
                                var availability = context.getBean(ApplicationAvailability.class);
                                await().until(() -> availability.getLivenessState() == LivenessState.BROKEN);
                            };
                        }))
                .run()
                .close();
    }

    @Test
    void healthIsDownUntilTheAnnouncementTakesEffect() throws Exception {
        try (var context = application("fabric.peer.server.listen=host", "fabric.peer.services=orders,billing")
                .run()) {
            var health = request(context, "http://localhost:PORT/actuator/health");
            assertEquals(503, send(host, health).statusCode());

            fabric.addService("billing", "orders");
            await().until(() -> send(host, health).statusCode() == 200);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"management.server.address=127.0.0.1", "fabric.peer.server.host-ports=29001"})
    void managementPortOpensOnLoopbackOrIfAllowed(String permission) throws Exception {
        try (var context =
                application("management.server.port=29001", permission).run()) {
            assertEquals(
                    200,
                    send(host, request(context, "http://127.0.0.1:29001/actuator/health"))
                            .statusCode());
        }
    }

    /** Stands for any library with a server, such as gRPC. */
    static class OwnServer {
        @Bean
        ServerSocket server() throws IOException {
            return new ServerSocket();
        }

        /** This is the last step of a start. */
        @EventListener
        void bind(ApplicationReadyEvent event) throws IOException {
            event.getApplicationContext().getBean(ServerSocket.class).bind(new InetSocketAddress(29090));
        }
    }

    @Test
    void anyServerOnTheHostStopsTheStart() throws IOException {
        try (var olderThanTheApplication = new ServerSocket(0)) {
            var application = application().sources(OwnServer.class).web(WebApplicationType.NONE);

            String message =
                    assertThrows(FabricStartupException.class, application::run).toString();

            assertTrue(message.contains("listens on TCP port 29090 of the host's network"), message);
            assertFalse(message.contains(Integer.toString(olderThanTheApplication.getLocalPort())), message);
            assertThrows(ConnectException.class, () -> new Socket("localhost", 29090).close());
        }
    }

    @RestController
    static class OwnLogin {
        @Bean
        SecurityFilterChain chain(HttpSecurity http) throws Exception {
            return http.securityMatcher("/caller")
                    .authorizeHttpRequests(requests -> requests.anyRequest().authenticated())
                    .formLogin(Customizer.withDefaults())
                    .build();
        }

        @RequestMapping("/servlet-user")
        String user(HttpServletRequest request) {
            return request.getRemoteUser() + " " + request.isUserInRole("tag:web");
        }
    }

    @Test
    void callingNodeIsNotSignedInByDefault() throws Exception {
        try (var context = application().sources(OwnLogin.class).run()) {
            var response = send(overlay, request(context, "http://orders:PORT/caller"));
            assertEquals(302, response.statusCode());
            assertTrue(response.headers().firstValue("Location").orElseThrow().contains("/login"));
            assertEquals(
                    "null false",
                    send(overlay, request(context, "http://orders:PORT/servlet-user"))
                            .body());
        }
    }

    @EnableAutoConfiguration
    @RestController
    static class ReactiveApplication {
        @Bean
        SecurityWebFilterChain chain(ServerHttpSecurity http) {
            return http.securityMatcher(ServerWebExchangeMatchers.pathMatchers("/caller", "/admin"))
                    .authorizeExchange(requests -> requests.pathMatchers("/admin")
                            .hasAuthority("tag:admin")
                            .anyExchange()
                            .hasAuthority("tag:web"))
                    .httpBasic(Customizer.withDefaults())
                    .build();
        }

        @RequestMapping("/caller")
        String caller(@AuthenticationPrincipal RemoteNode node, Principal principal) {
            return node.name() + " " + principal.getName();
        }

        @RequestMapping("/outside-spring-security")
        String principal(Principal principal) {
            return principal.getName();
        }
    }

    private ConfigurableApplicationContext runReactive(String... properties) {
        return new SpringApplicationBuilder(ReactiveApplication.class)
                .web(WebApplicationType.REACTIVE)
                .properties(
                        PeerApplication.WITHOUT_DATABASE,
                        "server.port=0",
                        "spring.security.user.password=staff",
                        "fabric.peer.services=orders",
                        "fabric.peer.token=" + token())
                .properties(properties)
                .run();
    }

    @Test
    void webFluxGetsTheCallerAsPrincipal() throws Exception {
        try (var context = runReactive(NODE_AUTHENTICATION)) {
            var post = request(context, "http://orders:PORT/caller").POST(HttpRequest.BodyPublishers.noBody());
            assertEquals("web-1 " + web.id(), send(overlay, post).body());
            assertEquals(
                    web.id().text(),
                    send(overlay, request(context, "http://orders:PORT/outside-spring-security"))
                            .body());

            var browser = post.copy().header("Origin", "https://example.com");
            var user =
                    post.copy().header("Authorization", "Basic " + HttpHeaders.encodeBasicAuth("user", "staff", null));
            for (var denied : List.of(browser, user, request(context, "http://orders:PORT/admin"))) {
                assertEquals(403, send(overlay, denied).statusCode());
            }
        }
    }

    @Test
    void webFluxDoesNotSignInTheCallerByDefault() throws Exception {
        try (var context = runReactive()) {
            assertEquals(
                    401,
                    send(overlay, request(context, "http://orders:PORT/caller")).statusCode());
        }
    }

    @Test
    void identifiesTheCallerAndShutsDownOverTlsAndHttp2(@TempDir Path directory) throws Exception {
        run(
                directory,
                System.getProperty("java.home") + "/bin/keytool -genkeypair -keyalg EC -dname CN=orders"
                        + " -ext san=dns:orders -keystore keys.p12 -storepass changeit");
        Path keys = directory.resolve("keys.p12");
        var trusted = SslStoreBundle.of(null, null, KeyStore.getInstance(keys.toFile(), "changeit".toCharArray()));
        var client = HttpClient.newBuilder()
                .proxy(web.proxySelector())
                .sslContext(SslBundle.of(trusted).createSslContext())
                .build();
        try (var context = application(
                        NODE_AUTHENTICATION,
                        "server.http2.enabled=true",
                        "server.ssl.key-store=" + keys,
                        "server.ssl.key-store-password=changeit")
                .run()) {
            var response = send(client, request(context, "https://orders:PORT/caller"));
            assertEquals(HttpClient.Version.HTTP_2, response.version());
            assertEquals("web-1 [tag:web] " + web.addresses().get(0).getHostAddress(), response.body());

            assertShutsDownGracefully(
                    context,
                    client.sendAsync(
                                    request(context, "https://orders:PORT/slow").build(),
                                    HttpResponse.BodyHandlers.ofString())
                            .thenApply(HttpResponse::body));
        }
    }

    @Test
    void shutdownWithdrawsThenFinishesRequestsThenStopsThePeer(@TempDir Path directory) throws Exception {
        Path token = Files.writeString(directory.resolve("token"), token() + "\n");
        try (var context = application("fabric.peer.token=", "fabric.peer.token-file=" + token, NODE_AUTHENTICATION)
                .run()) {
            HttpRequest slow = request(context, "http://orders:PORT/slow").build();
            assertShutsDownGracefully(
                    context,
                    overlay.sendAsync(slow, HttpResponse.BodyHandlers.ofString())
                            .thenApply(HttpResponse::body));
        }
    }

    private void assertShutsDownGracefully(
            ConfigurableApplicationContext context, CompletableFuture<String> slowResponse) throws Exception {
        var peer = context.getBean(FabricPeer.class);
        var application = context.getBean(PeerApplication.class);
        int port = context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
        application.slowRequestStarted.await();

        var closed = CompletableFuture.runAsync(context::close);
        await().untilAsserted(() -> assertThrows(
                ConnectException.class,
                () -> web.connect(peer.name().text(), port).close()));
        assertThrows(UnknownHostException.class, () -> web.resolve("orders"));
        application.slowRequestReleased.countDown();

        assertEquals("finished", slowResponse.get());
        closed.get();
        assertTrue(peer.isClosed());
    }

    /** Uses the database when it is destroyed. */
    record LastQuery(JdbcTemplate jdbc, CompletableFuture<List<String>> tables) implements DisposableBean {
        @Override
        public void destroy() {
            tables.complete(jdbc.query(
                    "SELECT tablename FROM pg_tables WHERE tablename LIKE 'from%' ORDER BY 1",
                    (row, index) -> row.getString(1)));
        }
    }

    @Test
    void plainJdbcUrlWorksFromSchemaInitializationUntilDestruction(@TempDir Path directory) throws Exception {
        Path schema = Files.writeString(directory.resolve("schema.sql"), "CREATE TABLE from_schema ()");
        Path migrations = Files.createDirectory(directory.resolve("migrations"));
        Files.writeString(migrations.resolve("V1__create.sql"), "CREATE TABLE from_flyway ()");
        String postgres = "runuser -u postgres -- $(ls -d /usr/lib/postgresql/*/bin | tail -n 1)/";
        run(directory, "chown postgres . && " + postgres + "initdb --no-sync --no-locale data");
        run(directory, postgres + "pg_ctl start -D data -l log -o \"-p 25432 -k ''\"");
        try (var db = fabric.addPeer("db-1", "db")) {
            db.expose(5432, new InetSocketAddress("localhost", 25432));
            var tables = new CompletableFuture<List<String>>();
            application(
                            "spring.autoconfigure.exclude=",
                            "spring.main.web-application-type=none",
                            "spring.datasource.url=jdbc:postgresql://db-1/postgres",
                            "spring.datasource.username=postgres",
                            "spring.sql.init.mode=always",
                            "spring.sql.init.schema-locations=file:" + schema,
                            "spring.flyway.url=jdbc:postgresql://db-1:5432/postgres?user=postgres",
                            "spring.flyway.schemas=flyway",
                            "spring.flyway.locations=filesystem:" + migrations)
                    .initializers((GenericApplicationContext beans) -> beans.registerBean(
                            LastQuery.class, () -> new LastQuery(beans.getBean(JdbcTemplate.class), tables)))
                    .run()
                    .close();
            assertEquals(List.of("from_flyway", "from_schema"), tables.getNow(List.of()));

            Properties settings = Objects.requireNonNull(
                    Driver.parseURL("jdbc:postgresql://db-1/x?socketFactoryArg=" + web.id(), null));
            try (Socket socket = new FabricSocketFactory(settings).createSocket()) {
                assertTrue(socket.isConnected(), "the driver would ask the host's DNS server for db-1");
            }
        } finally {
            run(directory, postgres + "pg_ctl stop -D data -m immediate");
        }
    }

    private static void run(Path directory, String command) throws Exception {
        Process process = new ProcessBuilder("sh", "-c", command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }

    @ParameterizedTest
    @CsvSource({
        "fabric.peer.token=s3cret, Cannot start the peer",
        "fabric.peer.token=, --tag TAG --ephemeral --uses unlimited",
        "fabric.peer.token-file=token, Remove one of them",
        "management.server.port=29000, add 29000 to fabric.peer.server.host-ports",
        "shop.cache.url=redis://:s3cret@db-1, shop.cache.url names the overlay host db-1",
        "shop.cache.server=db-1.fabric.internal, shop.cache.server names the overlay host db-1.fabric.internal",
        "spring.http.clients.imperative.factory=reactor spring.http.client.factory=reactor, Use the JDK's HTTP client",
        "spring.autoconfigure.exclude= spring.datasource.url=jdbc:mysql://db-1/x?password=s3cret, spring.datasource.url names the overlay host db-1"
    })
    void explainsStartupFailuresWithoutSecrets(String properties, String advice, CapturedOutput output) {
        assertThrows(RuntimeException.class, () -> {
            try (var context = application(properties.split(" ")).run()) {
                context.getBean(RestClient.Builder.class);
            }
        });
        assertTrue(output.getAll().contains("APPLICATION FAILED TO START")
                && output.getAll().contains(advice));
        assertFalse(output.getAll().contains("s3cret"));
    }

    @Test
    void onlyAnExplicitPropertyDisablesThePeer() {
        var application = new SpringApplicationBuilder(FabricPeerAutoConfiguration.class)
                .web(WebApplicationType.NONE)
                .build();
        assertTrue(assertThrows(BeansException.class, application::run).contains(FabricStartupException.class));
        for (String property : List.of("--fabric.peer.enabled=false", "--fabric.manager.members=m1")) {
            try (var context = application.run(property)) {
                assertEquals(Map.of(), context.getBeansOfType(FabricPeer.class));
            }
        }
    }

    @Test
    void rejectsServersThatWouldListenOnTheHost() {
        var environment = new MockEnvironment();
        var properties = Binder.get(environment).bindOrCreate("fabric.peer", FabricPeerProperties.class);
        var customizer = new OverlayServerCustomizer(
                new StaticListableBeanFactory().getBeanProvider(FabricPeer.class), properties, environment);
        assertThrows(FabricStartupException.class, () -> customizer.customize(new WebServerFactory() {}));
    }
}
