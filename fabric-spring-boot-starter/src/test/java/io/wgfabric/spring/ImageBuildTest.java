package io.wgfabric.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.wgfabric.api.Fabric;
import io.wgfabric.peer.FabricPeer;
import io.wgfabric.test.TestFabric;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplicationAotProcessor;
import org.springframework.context.annotation.Bean;

/** Runs the steps that build an image, AOT processing and a training run, each in a JVM of its own. */
@Tag("embedding")
class ImageBuildTest {
    private static final String TRAINING = "-Dspring.context.exit=onRefresh";
    private static final String AOT = "-Dspring.aot.enabled=true";

    @TempDir
    Path directory;

    static class OwnPeer {
        @Bean
        FabricPeer peer(Fabric fabric) throws IOException {
            return FabricPeer.builder()
                    .name("shop")
                    .token(fabric.tokens().issue(token -> token.ephemeral()).token())
                    .start();
        }
    }

    private String classPath() {
        return directory.resolve("aot") + File.pathSeparator + System.getProperty("java.class.path");
    }

    /** Returns the output of a new JVM, which must exit with the given status. */
    private String java(int status, String... arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + directory,
                "-cp",
                classPath()));
        command.addAll(List.of(arguments));
        Path log = directory.resolve("log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertTrue(process.waitFor(5, TimeUnit.MINUTES), "the JVM did not exit");
        } finally {
            process.destroyForcibly();
        }
        String output = Files.readString(log);
        assertEquals(status, process.exitValue(), output);
        return output;
    }

    private String run(int status, String... options) throws Exception {
        return java(
                status,
                Stream.concat(Stream.of(options), Stream.of(ImageApplication.class.getName()))
                        .toArray(String[]::new));
    }

    /** Does what Spring Boot's build plugins do. */
    private void processAot(String... options) throws Exception {
        Path sources = directory.resolve("sources");
        String output = directory.resolve("aot").toString();
        List<String> command = new ArrayList<>(List.of(options));
        command.addAll(List.of(
                SpringApplicationAotProcessor.class.getName(),
                ImageApplication.class.getName(),
                sources.toString(),
                output,
                output,
                "shop",
                "shop"));
        java(0, command.toArray(String[]::new));
        try (Stream<Path> files = Files.walk(sources)) {
            String[] arguments = Stream.concat(
                            Stream.of("-proc:none", "-nowarn", "-cp", classPath(), "-d", output),
                            files.filter(Files::isRegularFile).map(Path::toString))
                    .toArray(String[]::new);
            assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments));
        }
    }

    @Test
    void trainingRunLeavesTheTokenUnusedAndWritesNoKeys() throws Exception {
        try (var fabric = TestFabric.start()) {
            String singleUse = fabric.manager().tokens().issue().token();
            Path keys = directory.resolve("keys");

            String output =
                    run(0, TRAINING, "-Dfabric.peer.token=" + singleUse, "-Dfabric.peer.data-directory=" + keys);

            assertTrue(output.contains("Injected the peer detached"), output);
            assertFalse(Files.exists(keys));
            fabric.addPeer(FabricPeer.builder(keys).name("production").token(singleUse));
        }
    }

    @Test
    void trainingRunStartsNeitherTheManagerNorAPeerOfTheApplication() throws Exception {
        Path keys = directory.resolve("keys");
        String manager = "-Dfabric.manager.data-directory=" + keys;
        String ownPeer = "-Dspring.main.sources=" + OwnPeer.class.getName();
        processAot(manager, ownPeer);

        for (String output : List.of(run(0, TRAINING, manager, ownPeer), run(0, TRAINING, manager, AOT))) {
            assertTrue(output.contains("Injected the peer detached"), output);
        }
        assertFalse(Files.exists(keys));

        String production = run(0, AOT, manager, "-Dfabric.manager.self=127.77.4.2");
        assertTrue(production.contains("Injected the peer shop"), production);
    }

    @Test
    void peerOrManagerThatAotProcessingLeftOutStopsTheStart() throws Exception {
        processAot("-Dfabric.peer.enabled=false");

        String peer = run(1, AOT, "-Dfabric.peer.enabled=true");
        assertTrue(peer.contains("Build it again with fabric.peer.enabled=true"), peer);
        String manager = run(1, AOT, "-Dfabric.peer.enabled=false", "-Dfabric.manager.data-directory=" + directory);
        assertTrue(manager.contains("Build it again with fabric.manager.enabled=true"), manager);
        run(0, AOT, "-Dfabric.peer.enabled=false");
    }

    @Test
    void managerOnlyBuildStopsOnceItGetsTheTokenOfAPeer() throws Exception {
        String manager = "-Dfabric.manager.data-directory=" + directory.resolve("manager");
        processAot(manager);

        String output = run(1, AOT, manager, "-Dfabric.peer.token=any");
        assertTrue(output.contains("Build it again with fabric.peer.enabled=true"), output);
        run(0, AOT, manager, "-Dfabric.manager.self=127.77.4.1");
    }
}
