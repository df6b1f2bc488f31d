package io.wgfabric.lab;

import io.wgfabric.protocol.internal.codec.Json;
import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.cluster.NodeDriver;
import io.wgfabric.simulation.internal.machine.Await;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Checks that no node's WireGuard private key appears in another node's data directory, log or process memory. */
final class PrivateKeyLeakCheck {
    private static final String KEY_FILE = "wireguard.json";

    private final DemoClusterReport report;

    PrivateKeyLeakCheck(DemoClusterReport report) {
        this.report = report;
    }

    String check(List<NodeDriver> nodes) {
        try {
            PrivateKeyScanner scanner = new PrivateKeyScanner();
            for (NodeDriver node : nodes) {
                for (byte[] key : privateKeys(node)) {
                    scanner.addSecret(node.name(), key);
                    scanner.addSecret(
                            node.name(), Base64.getEncoder().encodeToString(key).getBytes(StandardCharsets.US_ASCII));
                }
            }
            return search(scanner, nodes);
        } catch (IOException e) {
            throw new TestClusterException("cannot scan for private keys: " + FileErrors.describe(e), e);
        }
    }

    private String search(PrivateKeyScanner scanner, List<NodeDriver> nodes) throws IOException {
        List<String> leaks = new ArrayList<>();
        int processes = 0;
        int ownKeysFound = 0;
        for (NodeDriver node : nodes) {
            Set<String> keyOwners = new TreeSet<>(scanner.scanFiles(node.host().dataDirectory()));
            ownKeysFound += keyOwners.contains(node.name()) ? 1 : 0;
            keyOwners.addAll(scanner.scanFiles(node.host().logFile()));
            for (ProcessHandle process : node.host().processes()) {
                try {
                    keyOwners.addAll(scanner.scanMemory(process.pid()));
                    processes++;
                } catch (IOException e) {
                    // A short-lived subprocess of the agent may have exited.
                    if (!Await.poll(Duration.ofSeconds(1), () -> !process.isAlive())) {
                        throw e;
                    }
                }
            }
            keyOwners.remove(node.name());
            if (!keyOwners.isEmpty()) {
                leaks.add(node + " has the private key of " + keyOwners);
            }
        }
        // As a positive control, the scanner must find each key on its own node.
        boolean scannerWorks = ownKeysFound == nodes.size();
        String details = "searched " + nodes.size() + " nodes and " + processes + " processes";
        String unreliable = "The leak scan is unreliable: it should see every node's key on that node, but saw "
                + ownKeysFound + " of " + nodes.size();
        String result = !leaks.isEmpty() ? leaks.toString() : scannerWorks ? details : unreliable;
        report.check("Private keys never leave their node", leaks.isEmpty() && scannerWorks, result);
        return details;
    }

    private static List<byte[]> privateKeys(NodeDriver node) throws IOException {
        Path file;
        try (Stream<Path> files = Files.walk(node.host().dataDirectory())) {
            file = files.filter(path -> path.endsWith(KEY_FILE))
                    .findFirst()
                    .orElseThrow(() -> new TestClusterException(KEY_FILE + " not found on " + node));
        }
        JsonNode json = Json.mapper().readTree(Files.readAllBytes(file));
        return List.of(
                Base64.getDecoder().decode(json.path("main").asString("")),
                Base64.getDecoder().decode(json.path("spare").asString("")));
    }
}
