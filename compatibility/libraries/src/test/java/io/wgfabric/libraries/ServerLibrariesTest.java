package io.wgfabric.libraries;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import io.wgfabric.api.net.Address;
import io.wgfabric.peer.ExposedPort;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.LocalForward;
import io.wgfabric.peer.RemoteNode;
import io.wgfabric.peer.tomcat.OverlayConnector;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.machine.TestFileUtils;
import io.wgfabric.test.TestFabric;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.catalina.loader.WebappClassLoaderBase;
import org.apache.catalina.startup.Tomcat;
import org.apache.catalina.valves.RemoteIpValve;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.ForwardedRequestCustomizer;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.Callback;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each server must tell two callers apart, whatever their headers claim. */
@Tag("libraries")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
final class ServerLibrariesTest {
    private final TestFabric fabric = TestFabric.start();
    private final FabricPeer peer = fabric.addPeer("orders");
    private final FabricPeer web = fabric.addPeer("web-1", "web");
    private final FabricPeer guest = fabric.addPeer("guest-1", "guest", "lobby");
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final ExecutorService executor = Executors.newCachedThreadPool();

    ServerLibrariesTest() throws IOException {}

    @AfterAll
    void stop() throws IOException {
        group.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
        executor.shutdownNow();
        fabric.close();
    }

    @Test
    void tomcatIdentifiesCallers(@TempDir Path directory) throws Exception {
        var tomcat = new Tomcat();
        tomcat.setBaseDir(directory.toString());
        tomcat.setConnector(new OverlayConnector(peer, 80));
        tomcat.getEngine().getPipeline().addValve(new RemoteIpValve());
        var servlet = new HttpServlet() {
            @Override
            protected void doGet(HttpServletRequest request, HttpServletResponse response) throws IOException {
                Optional<RemoteNode> caller = OverlayConnector.caller(request);
                response.getWriter().write(describe(caller));
            }
        };
        Tomcat.addServlet(tomcat.addContext("", null), "caller", servlet).addMapping("/");
        tomcat.start();
        try {
            assertIdentifiesHttpCallers(80);
            for (Thread thread : Thread.getAllStackTraces().keySet()) {
                assertFalse(
                        thread.getName().startsWith("fabric-caller")
                                && thread.getContextClassLoader() instanceof WebappClassLoaderBase,
                        thread + " retains the web application");
            }
        } finally {
            tomcat.stop();
            tomcat.destroy();
        }
    }

    @Test
    void jettyIdentifiesCallers() throws Exception {
        var server = new Server();
        ExposedPort port = peer.expose(8080);
        var connector = new UnixDomainServerConnector(server);
        connector.setUnixDomainPath(((UnixDomainSocketAddress) port.serverAddress()).getPath());
        server.addConnector(connector);
        connector
                .getConnectionFactory(HttpConnectionFactory.class)
                .getHttpConfiguration()
                .addCustomizer(new ForwardedRequestCustomizer());
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                EndPoint socket =
                        request.getConnectionMetaData().getConnection().getEndPoint();
                Optional<RemoteNode> caller =
                        peer.caller(socket.getLocalSocketAddress(), socket.getRemoteSocketAddress());
                Content.Sink.write(response, true, describe(caller), callback);
                return true;
            }
        });
        server.start();
        try {
            assertIdentifiesHttpCallers(port.port());
        } finally {
            server.stop();
        }
    }

    @Test
    void nettyIdentifiesCallers() throws Exception {
        var initializer = new ChannelInitializer<Channel>() {
            @Override
            protected void initChannel(Channel channel) {
                executor.execute(() -> {
                    Optional<RemoteNode> caller = peer.caller(channel.localAddress(), channel.remoteAddress());
                    respond(channel, caller);
                });
            }
        };
        ExposedPort port = peer.expose(7000);
        new ServerBootstrap()
                .group(group)
                .channel(NioServerDomainSocketChannel.class)
                .childHandler(initializer)
                .bind(port.serverAddress())
                .sync();

        assertEquals("web-1 web", readAll(web, port.port()));
        assertEquals("guest-1 guest,lobby", readAll(guest, port.port()));
    }

    private static void respond(Channel channel, Optional<RemoteNode> caller) {
        channel.writeAndFlush(Unpooled.copiedBuffer(describe(caller), StandardCharsets.UTF_8))
                .addListener(ChannelFutureListener.CLOSE);
    }

    private static String readAll(FabricPeer client, int port) throws IOException {
        try (Socket socket = client.connect("orders", port)) {
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Test
    void grpcServerAuthorizesGrpcClientsByTag() throws Exception {
        var service = new HealthStatusManager().getHealthService();
        var interceptor = new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                Optional<RemoteNode> caller = peer.caller(
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR),
                        call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
                if (caller.isPresent() && caller.get().tags().contains("web")) {
                    return next.startCall(call, headers);
                }
                call.close(Status.PERMISSION_DENIED, new Metadata());
                return new ServerCall.Listener<>() {};
            }
        };
        ExposedPort port = peer.expose(50051);
        var server = NettyServerBuilder.forAddress(port.serverAddress())
                .channelType(NioServerDomainSocketChannel.class)
                .bossEventLoopGroup(group)
                .workerEventLoopGroup(group)
                .withChildOption(ChannelOption.SO_KEEPALIVE, null)
                .intercept(interceptor)
                .addService(service)
                .build()
                .start();
        try {
            assertEquals(ServingStatus.SERVING, checkHealth(web));
            var denied = assertThrows(StatusRuntimeException.class, () -> checkHealth(guest));
            assertEquals(Status.Code.PERMISSION_DENIED, denied.getStatus().getCode());
        } finally {
            server.shutdownNow().awaitTermination();
        }
    }

    private static ServingStatus checkHealth(FabricPeer peer) throws IOException {
        var credentials = InsecureChannelCredentials.create();
        LocalForward orders = peer.forward("orders", 50051);
        ManagedChannel channel = Grpc.newChannelBuilderForAddress(orders.host(), orders.port(), credentials)
                .overrideAuthority("orders")
                .build();
        try {
            return HealthGrpc.newBlockingStub(channel)
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus();
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    @SuppressWarnings("AddressSelection") // nginx listens on exactly this address.
    void nginxReadsCallerFromProxyHeader(@TempDir Path directory) throws Exception {
        Path pidFile = directory.resolve("nginx.pid");
        Path configuration = Files.writeString(directory.resolve("nginx.conf"), """
                daemon off;
                user nobody nogroup;
                master_process off;
                pid %s;
                events {}
                http {
                    access_log off;
                    server {
                        listen 127.0.0.1:8000 proxy_protocol;
                        location /address { return 200 $proxy_protocol_addr; }
                        location / { return 200 "$proxy_protocol_tlv_0xe1 $proxy_protocol_tlv_0xe2"; }
                    }
                }
                """.formatted(pidFile));
        Path log = directory.resolve("nginx.log");
        Process nginx = ExternalCommandRunner.start(
                Map.of(), log, args(System.getProperty("nginx", "nginx"), "-c", configuration, "-e", "stderr"));
        try {
            Await.until("nginx to start", () -> {
                assertTrue(nginx.isAlive(), () -> TestFileUtils.read(log, 0));
                return Files.exists(pidFile);
            });
            ExposedPort port = peer.exposeWithProxyProtocol(8000, new InetSocketAddress("127.0.0.1", 8000));

            assertIdentifiesHttpCallers(port.port());
            for (InetAddress address : peer.addresses()) {
                var uri = new URI("http", null, address.getHostAddress(), port.port(), "/address", null, null);
                assertTrue(guest.addresses()
                        .contains(Address.parse(get(guest, uri)).toInetAddress()));
            }
        } finally {
            nginx.destroyForcibly().waitFor();
        }
    }

    private static String describe(Optional<RemoteNode> caller) {
        return caller.map(node -> node.name() + " " + String.join(",", node.tags()))
                .orElse("unknown");
    }

    private void assertIdentifiesHttpCallers(int port) throws Exception {
        URI uri = URI.create("http://orders:" + port);
        assertEquals("web-1 web", get(web, uri));
        assertEquals("guest-1 guest,lobby", get(guest, uri));
    }

    /** Claims that the request comes from {@code web-1}. */
    private String get(FabricPeer peer, URI uri) throws Exception {
        HttpClient client = HttpClient.newBuilder().proxy(peer.proxySelector()).build();
        var request = HttpRequest.newBuilder(uri)
                .header("X-Forwarded-For", web.addresses().get(0).getHostAddress());
        return client.send(request.build(), BodyHandlers.ofString()).body();
    }
}
