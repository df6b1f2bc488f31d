package io.wgfabric.libraries;

import io.wgfabric.peer.FabricPeer;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Sends a record to each of two brokers, and prints what a consumer group receives. Arguments: the data directory, a name
 * for the node and the topic, the brokers' certificate, and their names.
 */
final class KafkaClientProgram {
    private KafkaClientProgram() {}

    public static void main(String[] arguments) throws Exception {
        String topic = arguments[1];
        List<String> brokers = List.of(arguments[3], arguments[4]);
        Map<String, Object> settings = new HashMap<>();
        settings.put("security.protocol", "SSL");
        settings.put("ssl.truststore.type", "PEM");
        settings.put("ssl.truststore.location", arguments[2]);
        settings.put("group.id", topic);
        settings.put("auto.offset.reset", "earliest");
        // The client must learn the other broker's name from this one.
        settings.put("bootstrap.servers", brokers.get(0) + ":9092");

        try (FabricPeer peer = FabricPeer.builder(Path.of(arguments[0]))
                .name(topic)
                .token(System.getenv("TOKEN"))
                .start()) {
            for (String broker : brokers) {
                peer.forward(new InetSocketAddress(broker, 9092), broker, 9092);
            }
            try (Admin admin = Admin.create(settings);
                    var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
                    var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                admin.createTopics(List.of(new NewTopic(topic, Map.of(0, List.of(1), 1, List.of(2)))))
                        .all()
                        .get();
                for (var partition : producer.partitionsFor(topic)) {
                    String leader = partition.leader().host();
                    producer.send(new ProducerRecord<>(topic, partition.partition(), "leader", leader))
                            .get();
                }
                consumer.subscribe(List.of(topic));
                Set<String> received = new TreeSet<>();
                while (received.size() < brokers.size()) {
                    consumer.poll(Duration.ofSeconds(1)).forEach(record -> received.add(record.value()));
                }
                consumer.commitSync();
                received.forEach(System.out::println);
            }
        }
    }
}
