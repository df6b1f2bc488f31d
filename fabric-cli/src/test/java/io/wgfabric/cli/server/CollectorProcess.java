package io.wgfabric.cli.server;

import io.wgfabric.manager.internal.server.TestCluster;
import io.wgfabric.manager.internal.storage.OtlpSettings;
import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.webui.TestPki;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/** Runs the OpenTelemetry Collector that the stage {@code monitoring} builds, with the documented configuration. */
final class CollectorProcess implements AutoCloseable {
    static final String TOKEN = "collector-token-5f3a9c";

    private final Path directory;
    private final int port = TestCluster.freePort();
    private @Nullable Process process;

    CollectorProcess(Path directory) throws IOException, InterruptedException {
        this.directory = TestPki.create(Files.createDirectory(directory)).directory();
        Files.writeString(directory.resolve("token"), TOKEN);
        Files.createFile(directory.resolve("fabric.jsonl"));
        Files.writeString(
                directory.resolve("collector.yaml"),
                Files.readString(Path.of("../deploy/opentelemetry/collector.yaml"))
                        .replaceAll("/(etc|var/lib)/otelcol", directory.toString())
                        .replace("0.0.0.0:4318", "127.0.0.1:" + port));
        setClientToken(TOKEN);
    }

    OtlpSettings clientSettings() {
        return new OtlpSettings("https://localhost:" + port, directory + "/headers", directory + "/ca.pem");
    }

    String[] managerOptions() {
        OtlpSettings settings = clientSettings();
        return new String[] {
            "--otlp-endpoint=" + settings.endpoint(),
            "--otlp-headers-file=" + settings.headersFile(),
            "--otlp-ca=" + settings.caFile()
        };
    }

    void setClientToken(String token) throws IOException {
        Files.writeString(directory.resolve("headers"), "Authorization: Bearer " + token + "\n");
    }

    void start() throws IOException {
        String program = Objects.requireNonNull(System.getProperty("otelcol"), "run '.ci/full monitoring'");
        process = new ProcessBuilder(program, "--config=" + directory.resolve("collector.yaml"))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Returns the attributes of the received events with a name, plus their {@code body}. */
    List<Map<String, String>> events(String name) throws IOException {
        String text = Files.readString(directory.resolve("fabric.jsonl"));
        return text.substring(0, text.lastIndexOf('\n') + 1)
                .lines()
                .flatMap(line ->
                        Json.mapper().readTree(line).findPath("logRecords").valueStream())
                .filter(record -> record.path("eventName").asString().equals(name))
                .map(CollectorProcess::attributes)
                .toList();
    }

    private static Map<String, String> attributes(JsonNode record) {
        Map<String, String> attributes =
                new TreeMap<>(Map.of("body", record.at("/body/stringValue").asString()));
        for (JsonNode attribute : record.path("attributes")) {
            JsonNode value = attribute.path("value").iterator().next();
            attributes.put(
                    attribute.path("key").asString(),
                    value.isObject() ? String.join(",", value.findValuesAsString("stringValue")) : value.asString());
        }
        return attributes;
    }

    @Override
    public void close() {
        if (process != null) {
            process.destroy();
            process.onExit().join();
        }
    }
}
