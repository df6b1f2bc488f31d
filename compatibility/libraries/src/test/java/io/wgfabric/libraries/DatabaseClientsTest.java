package io.wgfabric.libraries;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.handler.proxy.Socks5ProxyHandler;
import io.netty.resolver.NoopAddressResolverGroup;
import io.wgfabric.api.common.NodeRole;
import io.wgfabric.api.net.Address;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.peer.LocalForward;
import io.wgfabric.peer.SocksProxy;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.util.List;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The servers listen on the overlay address of a node with a TUN device. This JVM needs a private network namespace. */
@Tag("libraries")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
final class DatabaseClientsTest {
    private ClusterDriver cluster;
    private NodeDriver db;
    private FabricPeer peer;

    @BeforeAll
    void startCluster(@TempDir Path directory) throws IOException {
        cluster = ClusterDriver.of(1, 0).withRoutedNetwork().start();
        db = cluster.addPeer(cluster.network().add("db-1", NodeRole.PEER, 1));
        cluster.network().connectCurrentNamespace();
        peer = FabricPeer.builder(directory)
                .name("orders")
                .token(cluster.peerToken().text())
                .start();
        Await.until("the tunnel", () -> db.reaches(Address.of(peer.addresses().get(0))));
        assertFalse(db.v4().toInetAddress().isReachable(1_000), "this host reaches the overlay without the peer");
    }

    @AfterAll
    void stopCluster() throws IOException {
        try {
            peer.close();
        } finally {
            cluster.close();
        }
    }

    @Test
    void jdbcConnectsToPostgresFromThePeersAddress(@TempDir Path directory) throws Exception {
        db.runChecked("chown", "postgres", directory.toString());
        String script = """
                cd $0
                PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -n 1):$PATH
                initdb --no-sync --no-locale --username shop data
                echo 'host shop shop all trust' >data/pg_hba.conf
                echo 'CREATE DATABASE shop' | postgres --single -D data postgres
                exec postgres -D data -k '' -h $1 -c dynamic_shared_memory_type=mmap
                """;
        var asPostgres =
                List.of("unshare", "--ipc", "setpriv", "--reuid=postgres", "--regid=nogroup", "--clear-groups");
        ServerProcess.start(db, 5432, args(asPostgres, "sh", "-ec", script, directory, db.v4()))
                .awaitReady("ready to accept connections");

        String url = "jdbc:postgresql://db-1/shop?socketFactory=io.wgfabric.peer.FabricSocketFactory";
        try (var connection = DriverManager.getConnection(url, "shop", "");
                var rows = connection.createStatement().executeQuery("SELECT inet_client_addr()")) {
            assertTrue(rows.next());
            assertTrue(
                    peer.addresses().contains(Address.parse(rows.getString(1)).toInetAddress()));
        }
    }

    @Test
    void lettuceReconnectsThroughForward() throws IOException {
        startRedis(6379);

        LocalForward redis = peer.forward("db-1", 6379);
        RedisClient client = RedisClient.create(RedisURI.create(redis.host(), redis.port()));
        try (client) {
            var commands = client.connect().sync();
            String value = "x".repeat(1 << 20);
            commands.set("order", value);
            assertEquals("1", db.host().sh("redis-cli -h $1 client kill id $2", db.v4(), commands.clientId()));
            assertEquals(value, commands.get("order"));
        }
    }

    @Test
    void lettuceDiscoversRedisClusterThroughSocks() throws IOException {
        ServerProcess redis = startRedis(7001, "--cluster-enabled", "yes", "--cluster-announce-ip", db.v4());
        db.host().sh("redis-cli -h $1 -p 7001 cluster addslotsrange 0 16383", db.v4());
        redis.awaitReady("Cluster state changed: ok");

        SocksProxy socks = peer.openSocksProxy();
        var proxy = new InetSocketAddress(socks.host(), socks.port());
        ClientResources resources = ClientResources.builder()
                .addressResolverGroup(NoopAddressResolverGroup.INSTANCE)
                .nettyCustomizer(new NettyCustomizer() {
                    @Override
                    public void afterChannelInitialized(Channel channel) {
                        channel.pipeline().addFirst(new Socks5ProxyHandler(proxy, socks.username(), socks.password()));
                    }
                })
                .build();
        RedisClusterClient client = RedisClusterClient.create(resources, "redis://db-1:7001");
        try (client) {
            var commands = client.connect().sync();
            commands.set("order", "1");
            assertEquals("1", commands.get("order"));
            assertEquals(
                    db.v4().toString(),
                    client.getPartitions().getPartition(0).getUri().getHost());
        } finally {
            resources.shutdown().syncUninterruptibly();
        }
    }

    private ServerProcess startRedis(int port, Object... options) {
        var listen = args("--bind", db.v4(), "--port", port, "--protected-mode", "no");
        var redis = ServerProcess.start(
                db, port, args("redis-server", listen, "--dir", db.host().disk(), args(options)));
        redis.awaitReady("Ready to accept connections");
        return redis;
    }

    @Test
    void mongoDriverDiscoversReplicaSetThroughSocks() throws IOException {
        Path data = Files.createDirectory(db.host().disk().resolve("mongodb"));
        var options = args("--dbpath", data, "--bind_ip", db.v4(), "--nounixsocket", "--replSet", "shop");
        ServerProcess.start(db, 27017, args(System.getProperty("mongod", "mongod"), options))
                .awaitReady("Waiting for connections");
        try (MongoClient client = connectToMongo("mongodb://db-1/?directConnection=true")) {
            client.getDatabase("admin")
                    .runCommand(Document.parse(
                            "{replSetInitiate: {_id: 'shop', members: [{_id: 0, host: 'db-1.fabric.internal'}]}}"));
        }

        try (MongoClient client = connectToMongo("mongodb://db-1/?replicaSet=shop")) {
            var orders = client.getDatabase("shop").getCollection("orders");
            var order = new Document("item", "router");
            orders.insertOne(order);
            assertEquals(order, orders.find().first());
            var member = client.getClusterDescription().getServerDescriptions().get(0);
            assertEquals("db-1.fabric.internal", member.getAddress().getHost());
        }
    }

    private MongoClient connectToMongo(String url) throws IOException {
        SocksProxy socks = peer.openSocksProxy();
        MongoClientSettings settings = MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(url))
                .applyToSocketSettings(socket -> socket.applyToProxySettings(proxy -> proxy.host(socks.host())
                        .port(socks.port())
                        .username(socks.username())
                        .password(socks.password())))
                .build();
        return MongoClients.create(settings);
    }
}
