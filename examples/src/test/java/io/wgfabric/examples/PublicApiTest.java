package io.wgfabric.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks the size and the boundary of the public API. The compiler checks that no signature mentions an internal type. */
class PublicApiTest {
    private static final int MAX_EXPORTED_TYPES = 120;

    static Stream<String> libraries() {
        return Stream.of(
                "fabric-api",
                "fabric-protocol",
                "fabric-core",
                "fabric-jgroups",
                "fabric-agent",
                "fabric-manager",
                "fabric-peer",
                "fabric-test",
                "javalin-adapter",
                "simulation");
    }

    @Test
    void exportsFewTypes() throws IOException {
        List<String> types = exportedTypes();
        assertTrue(types.size() <= MAX_EXPORTED_TYPES, types.size() + " types are exported: " + types);
    }

    @ParameterizedTest
    @MethodSource("libraries")
    void exportsExactlyThePackagesThatAreNotNamedInternal(String library) throws IOException {
        Set<String> expected = topLevelClasses(library).stream()
                .map(PublicApiTest::packageOf)
                .filter(name -> !(name + ".").contains(".internal."))
                .collect(Collectors.toSet());
        assertEquals(expected, exportedPackages(library));
    }

    @Test
    void referenceListsExactlyTheExportedTypes() throws IOException {
        List<String> listed = new ArrayList<>();
        for (String row : Files.readAllLines(Path.of("../docs/reference/java-api.md"))) {
            if (row.startsWith("| `io.wgfabric.")) {
                List<String> names = EmbeddingGuideTest.findAll(Pattern.compile("`([^`]+)`"), row);
                names.stream().skip(1).forEach(type -> listed.add(names.get(0) + "." + type));
            }
        }
        assertEquals(exportedTypes(), listed.stream().sorted().toList());
    }

    /** Also covers the examples whose frameworks {@link ModulePathTest} does not put on the module path. */
    @Test
    void examplesAndTutorialsNameNoInternalPackage() throws IOException {
        Pattern internal = Pattern.compile("(io\\.wgfabric[\\w.]*\\.internal[\\w.]*)");
        for (String root : List.of("src/main/java", "../docs/tutorials", "../README.md")) {
            try (Stream<Path> files = Files.walk(Path.of(root))) {
                for (Path file : files.filter(path -> path.toString().matches(".*\\.(java|md)"))
                        .toList()) {
                    assertEquals(
                            List.of(), EmbeddingGuideTest.findAll(internal, Files.readString(file)), file.toString());
                }
            }
        }
    }

    private static List<String> exportedTypes() throws IOException {
        List<String> types = new ArrayList<>();
        for (String library : libraries().toList()) {
            Set<String> packages = exportedPackages(library);
            for (String name : topLevelClasses(library)) {
                if (packages.contains(packageOf(name)) && isPublic(library, name)) {
                    types.add(name);
                }
            }
        }
        return types.stream().sorted().toList();
    }

    /** Reads the source, because a class cannot be loaded without its optional dependencies. */
    private static boolean isPublic(String library, String name) throws IOException {
        return Files.readString(Path.of("..", library, "src/main/java", name.replace('.', '/') + ".java"))
                .contains("\npublic ");
    }

    private static Set<String> exportedPackages(String library) throws IOException {
        try (InputStream in = Files.newInputStream(Path.of("..", library, "target/classes/module-info.class"))) {
            return ModuleDescriptor.read(in).exports().stream()
                    .filter(exports -> !exports.isQualified())
                    .map(ModuleDescriptor.Exports::source)
                    .collect(Collectors.toSet());
        }
    }

    private static List<String> topLevelClasses(String library) throws IOException {
        Path root = Path.of("..", library, "src/main/java");
        try (Stream<Path> files = Files.walk(root)) {
            return files.map(file -> root.relativize(file).toString())
                    .filter(file -> file.endsWith(".java") && !file.endsWith("-info.java"))
                    .map(file -> file.replace(".java", "").replace(File.separatorChar, '.'))
                    .toList();
        }
    }

    private static String packageOf(String className) {
        return className.substring(0, className.lastIndexOf('.'));
    }
}
