package io.wgfabric.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.core.codec.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/** Validates the manifests in {@code deploy/kubernetes}. Requires Node.js, npm and the npm registry. */
@Timeout(180)
@Tag("interop")
class KubernetesSchemaTest {
    /** The npm packages that check the types and the field names in manifests. Both run on Node.js 18. */
    private static final List<String> LIBRARIES = List.of("kubernetes-models@4.5.1", "@kubernetes/client-node@1.4.0");

    private static final Path MANIFESTS = Path.of("..", "deploy", "kubernetes");
    private static final Path WORK_DIR = Path.of("target", "kubernetes");

    /** An edit that breaks a manifest, and the error that it must produce. */
    private record Mutation(String file, String from, String to, String expectedError) {}

    private static final List<Mutation> MUTATIONS = List.of(
            new Mutation("managers.yaml", "serviceName: m", "servicename: m", "servicename is not a field of"),
            new Mutation("managers.yaml", "periodSeconds: 10", "periodSecond: 10", "periodSecond is not a field of"),
            new Mutation("managers.yaml", "replicas: 3", "replicas: three", "replicas must be integer"),
            new Mutation("agents.yaml", "hostNetwork: true", "hostNetwork: \"yes\"", "hostNetwork must be boolean"),
            new Mutation(
                    "managers.yaml", "          image: wireguard-fabric/manager\n", "", "has an image without a tag"),
            new Mutation(
                    "managers.yaml",
                    "        - name: manager\n          image",
                    "        - image",
                    "must have required property name"),
            new Mutation("network.yaml", "networking.k8s.io/v1", "networking.k8s.io/v9", "has an unknown kind"),
            new Mutation(
                    "managers.yaml", "targetPort: rest", "targetPort: web", "Service m references unknown port web"),
            new Mutation(
                    "managers.yaml",
                    "port: rest\n              scheme",
                    "port: web\n              scheme",
                    "unknown port"),
            new Mutation("managers.yaml", "clusterIP: None", "clusterIP: 10.0.0.9", "has no headless Service m"),
            new Mutation("managers.yaml", ").m.wireguard", ").managers.wireguard", "but its DNS name is"),
            new Mutation(
                    "managers.yaml",
                    "- name: data\n              mountPath",
                    "- name: date\n              mountPath",
                    "date"),
            new Mutation("managers.yaml", "optional: true", "optional: false", "cannot start without a Secret"),
            new Mutation(
                    "managers.yaml", "serviceAccountName: manager", "serviceAccountName: m", "unknown service account"),
            new Mutation(
                    "agents.yaml",
                    "matchLabels:\n      app",
                    "matchLabels:\n      ap",
                    "has a selector that does not match its pod template"),
            new Mutation("network.yaml", "fabric-manager", "fabric-agents", "NetworkPolicy manager selects no pods"),
            new Mutation("network.yaml", "- port: replication", "- port: raft", "references unknown port raft"),
            new Mutation("kustomization.yaml", "  - agents.yaml\n", "", "does not match the files in its directory"));

    private static String run(String... command) throws IOException, InterruptedException {
        Path stdout = WORK_DIR.resolve(command[0] + ".out");
        Path stderr = WORK_DIR.resolve(command[0] + ".err");
        Process process;
        try {
            process = new ProcessBuilder(command)
                    .directory(WORK_DIR.toFile())
                    .redirectOutput(stdout.toFile())
                    .redirectError(stderr.toFile())
                    .start();
        } catch (IOException e) {
            throw new AssertionError("this test requires the '" + command[0] + "' command", e);
        }
        boolean finished = process.waitFor(120, TimeUnit.SECONDS);
        process.destroyForcibly();
        assertTrue(finished && process.exitValue() == 0, command[0] + " failed; see " + stderr.toAbsolutePath());
        return Files.readString(stdout);
    }

    private static void copyManifests(Path target) throws IOException {
        Files.createDirectories(target);
        try (var files = Files.newDirectoryStream(MANIFESTS, "*.yaml")) {
            for (Path file : files) {
                Files.copy(file, target.resolve(file.getFileName()), StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    @Test
    void manifestsAreValidAndEveryMutationIsDetected() throws Exception {
        copyManifests(WORK_DIR.resolve("whole"));
        List<String> validateCommand = new ArrayList<>(List.of("node", "manifests.mjs", "whole"));
        for (int i = 0; i < MUTATIONS.size(); i++) {
            Mutation mutation = MUTATIONS.get(i);
            Path mutatedDir = WORK_DIR.resolve("damaged-" + i);
            copyManifests(mutatedDir);
            Path file = mutatedDir.resolve(mutation.file());
            String text = Files.readString(file);
            int index = text.indexOf(mutation.from());
            assertTrue(index >= 0, mutation.file() + " does not contain " + mutation.from());
            int end = index + mutation.from().length();
            Files.writeString(file, text.substring(0, index) + mutation.to() + text.substring(end));
            validateCommand.add("damaged-" + i);
        }
        Files.writeString(WORK_DIR.resolve("package.json"), "{\"private\":true}");
        List<String> installCommand =
                new ArrayList<>(List.of("npm", "install", "--no-audit", "--no-fund", "--no-save", "--ignore-scripts"));
        installCommand.addAll(LIBRARIES);
        run(installCommand.toArray(new String[0]));
        Files.copy(
                Path.of("src", "test", "js", "manifests.mjs"),
                WORK_DIR.resolve("manifests.mjs"),
                StandardCopyOption.REPLACE_EXISTING);

        JsonNode results = Json.mapper().readTree(run(validateCommand.toArray(new String[0])));

        assertEquals("[]", results.get("whole").toString());
        for (int i = 0; i < MUTATIONS.size(); i++) {
            String reported = results.get("damaged-" + i).toString();
            assertTrue(reported.contains(MUTATIONS.get(i).expectedError()), MUTATIONS.get(i) + ": " + reported);
        }
    }
}
