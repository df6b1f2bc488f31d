package io.wgfabric.libraries;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.common.NodeRole;
import io.wgfabric.simulation.internal.cluster.ClusterDriver;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import io.wgfabric.simulation.internal.machine.JavaCommandLineBuilder;
import io.wgfabric.simulation.internal.netns.NamespaceTestHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Two brokers listen only on the overlay, with TLS. One advertises its short node name, and the other its full name. */
@Tag("libraries")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class KafkaClientTest {
    private static final List<String> BROKERS = List.of("kafka-1", "kafka-2.fabric.internal");
    private static final String HOSTS = """
            127.0.9.1 kafka-1.fabric.internal kafka-1
            127.0.9.2 kafka-2.fabric.internal kafka-2
            """;

    private ClusterDriver cluster;
    private Path directory;

    @BeforeAll
    void startBrokers(@TempDir Path temporary) throws IOException {
        directory = temporary;
        cluster = ClusterDriver.of(1, 0).withRoutedNetwork().start();
        NodeDriver first = cluster.addPeer(cluster.network().add("kafka-1", NodeRole.PEER, 1));
        NodeDriver second = cluster.addPeer(cluster.network().add("kafka-2", NodeRole.PEER, 2));
        first.host().sh("""
                cd $1
                openssl req -x509 -newkey rsa:2048 -nodes -keyout keystore.pem -out certificate.pem -subj /CN=kafka \
                    -addext subjectAltName=DNS:$2
                cat certificate.pem >>keystore.pem
                """, directory, String.join(",DNS:", BROKERS));
        for (ServerProcess broker : List.of(startBroker(first, 1), startBroker(second, 2))) {
            broker.awaitReady("Kafka Server started");
        }
    }

    @AfterAll
    void stopCluster() {
        cluster.close();
    }

    private ServerProcess startBroker(NodeDriver node, int id) throws IOException {
        String settings = """
                node.id=%1$d
                process.roles=broker,controller
                listeners=SSL://%2$s:9092,CONTROLLER://%2$s:9093,PLAINTEXT://%2$s:9094
                advertised.listeners=SSL://%3$s:9092,PLAINTEXT://%2$s:9094
                listener.security.protocol.map=SSL:SSL,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT
                controller.listener.names=CONTROLLER
                controller.quorum.voters=1@kafka-1.fabric.internal:9093,2@kafka-2.fabric.internal:9093
                ssl.keystore.type=PEM
                ssl.keystore.location=%4$s/keystore.pem
                log.dirs=%4$s/broker-%1$d
                log.cleaner.dedupe.buffer.size=2097152
                auto.create.topics.enable=false
                offsets.topic.num.partitions=1
                offsets.topic.replication.factor=2
                group.initial.rebalance.delay.ms=0
                """.formatted(id, node.v4(), BROKERS.get(id - 1), directory);
        Path file = Files.writeString(directory.resolve(id + ".properties"), settings);
        var java = args(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                JavaCommandLineBuilder.FAST_STARTUP,
                "-Djava.net.preferIPv4Stack=true",
                "-cp",
                JavaCommandLineBuilder.classPath());
        String script = "\"$@\" kafka.tools.StorageTool format -t test -c $0; exec \"$@\" kafka.Kafka $0";
        return ServerProcess.start(node, 9092, args("sh", "-ec", script, file, java));
    }

    @Test
    void reachesBothBrokersWithTheHostsFileOfTheSystem() {
        NamespaceTestHost host = cluster.network().add("orders", NodeRole.PEER, 3);
        host.sh("echo \"$1\" >>/etc/hosts", HOSTS);
        assertReachesBothBrokers(host, List.of());
    }

    @Test
    void reachesBothBrokersWithAHostsFileOfTheJvm() throws IOException {
        Path file = Files.writeString(directory.resolve("hosts"), HOSTS);
        assertReachesBothBrokers(
                cluster.network().add("billing", NodeRole.PEER, 4), List.of("-Djdk.net.hosts.file=" + file));
    }

    private void assertReachesBothBrokers(NamespaceTestHost host, List<String> options) {
        List<String> command = JavaCommandLineBuilder.forMainClass(
                args(JavaCommandLineBuilder.FAST_STARTUP, options),
                KafkaClientProgram.class,
                host.dataDirectory(),
                host.name(),
                directory.resolve("certificate.pem"),
                BROKERS);
        var result = host.run(
                Await.DEFAULT_TIMEOUT, Map.of("TOKEN", cluster.peerToken().text()), command);
        assertTrue(result.ok(), result.err());
        assertEquals(BROKERS, result.out().lines().toList());
    }
}
