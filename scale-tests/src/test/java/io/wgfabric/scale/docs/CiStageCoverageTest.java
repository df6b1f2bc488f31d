package io.wgfabric.scale.docs;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Fails the build if a test, benchmark, Maven profile or CI script would never run in {@code .ci/run},
 * {@code .ci/full} or {@code .ci/load}.
 *
 * <p>It reads sources, because the test classes of other modules are not on this class path.
 */
final class CiStageCoverageTest {
    private static final Path ROOT = Path.of("..");
    private static final Path BENCHMARKS = ROOT.resolve("scale-tests/src/test/java/io/wgfabric/scale/bench");
    private static final List<String> TIERS = List.of("run", "full", "load");
    private static final Pattern TEST_METHOD =
            Pattern.compile("@[\\w.]*\\b(Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate)\\b");

    private final String stages = withoutComments(ROOT.resolve(".ci/stages"));
    private final List<Path> modules = matches("<module>(.+?)<", read(ROOT.resolve("pom.xml"))).stream()
            .map(ROOT::resolve)
            .toList();

    private final Map<Path, List<Path>> dependencies = new HashMap<>();

    @Test
    void surefireFindsEveryTestClass() {
        List<Path> misnamed = modules.stream()
                .flatMap(module -> testSources(module).stream())
                .filter(file -> TEST_METHOD.matcher(read(file)).find())
                .filter(file -> !name(file).endsWith("Test.java"))
                .toList();

        assertEquals(List.of(), misnamed, "Surefire runs only classes whose name ends in Test");
    }

    /** A stage must select the tag by itself, so that a repetition of some tests elsewhere does not count. */
    @Test
    void everyTagOfEveryModuleHasAStage() {
        Set<String> suites = matches("\\bsuite ([\\w-]+ [\\w,/-]+)(?!.*-Dtest=)", stages);
        for (Path module : modules) {
            Set<String> tags = tags(module);
            for (String suite : suites) {
                String[] tagAndModules = suite.split(" ", 2);
                if (isInReactor(module, matches("([\\w/-]+)", tagAndModules[1]))) {
                    tags.remove('"' + tagAndModules[0] + '"');
                }
            }
            assertEquals(Set.of(), tags, "tags in " + name(module) + " that no 'suite' in .ci/stages selects");
        }
    }

    @Test
    void everyTestOutsideTheDefaultBuildHasATag() {
        String beforeProfiles = read(ROOT.resolve("pom.xml")).split("<profiles>", 2)[0];
        Set<String> defaultModules = matches("<module>(.+?)<", beforeProfiles);
        List<Path> untagged = modules.stream()
                .filter(module -> !defaultModules.contains(directory(module)))
                .flatMap(module -> testSources(module).stream())
                .filter(file -> name(file).endsWith("Test.java") && !read(file).contains("\n@Tag"))
                .toList();

        assertEquals(List.of(), untagged, "'mvn verify' does not build these classes, so they need a stage's tag");
    }

    @Test
    void everySuiteSelectsATagThatExists() {
        assertContainsAll(
                modules.stream()
                        .flatMap(module -> tags(module).stream())
                        .map(tag -> tag.replace("\"", ""))
                        .toList(),
                matches("\\bsuite ([\\w-]+) ", stages),
                "tags in .ci/stages that no test has");
    }

    /** Returns the arguments of the module's {@code Tag} annotations as they are written, with their quotes. */
    private static Set<String> tags(Path module) {
        return Stream.concat(testSources(module).stream(), javaFiles(module.resolve("src/testFixtures")).stream())
                .flatMap(file -> matches("@[\\w.]*\\bTag\\((.+?)\\)", read(file)).stream())
                .collect(toCollection(TreeSet::new));
    }

    /** Returns whether {@code mvn -pl SELECTED -am} includes the module. */
    private boolean isInReactor(Path module, Set<String> selected) {
        return modules.stream()
                .filter(each -> selected.contains(directory(each)))
                .anyMatch(each -> dependsOn(each, module));
    }

    private boolean dependsOn(Path module, Path dependency) {
        return module.equals(dependency)
                || dependencies.computeIfAbsent(module, this::readDependencies).stream()
                        .anyMatch(each -> dependsOn(each, dependency));
    }

    private List<Path> readDependencies(Path module) {
        Set<String> artifacts = matches(
                "<dependency>\\s*<groupId>io.wgfabric</groupId>\\s*<artifactId>(.+?)<",
                read(module.resolve("pom.xml")));
        return modules.stream()
                .filter(each ->
                        artifacts.containsAll(matches("(?m)^  <artifactId>(.+?)<", read(each.resolve("pom.xml")))))
                .toList();
    }

    private static String directory(Path module) {
        return ROOT.relativize(module).toString();
    }

    @Test
    void everyBenchmarkHasAStage() {
        Set<String> benchmarks = new TreeSet<>();
        for (Path file : list(BENCHMARKS)) {
            if (isBenchmark(file)) {
                benchmarks.add(name(file).replace(".java", ""));
            }
        }

        assertContainsAll(matches("(?m)^ +bench (\\w+)", stages), benchmarks, "benchmarks without a stage");
    }

    private static boolean isBenchmark(Path file) {
        return file.startsWith(BENCHMARKS) && name(file).endsWith("Benchmark.java");
    }

    /** Checks that other test code uses every main class in the test sources, except benchmarks, which CI starts. */
    @Test
    void everyMainClassInTestSourcesIsUsed() {
        for (Path module : modules) {
            List<Path> sources = testSources(module);
            for (Path program : sources) {
                if (!name(program).endsWith("Test.java")
                        && !isBenchmark(program)
                        && read(program).contains("void main(")) {
                    Pattern use = Pattern.compile("\\b" + name(program).replace(".java", "") + "[.(]");
                    assertTrue(
                            sources.stream()
                                    .anyMatch(file -> !file.equals(program)
                                            && use.matcher(read(file)).find()),
                            "no test uses " + program);
                }
            }
        }
    }

    @Test
    void everyStageIsInExactlyOneTier() {
        List<String> listed = TIERS.stream()
                .flatMap(tier -> matches("(?m)^stage ([\\w-]+) ", read(ROOT.resolve(".ci/" + tier))).stream())
                .sorted()
                .toList();

        assertEquals(List.copyOf(matches("(?m)^stage_([\\w-]+)\\(", stages)), listed);
    }

    @Test
    void everyScriptIsCalled() {
        Set<String> called = matches("\\.ci/([\\w.-]+)", scripts());
        called.addAll(TIERS);
        Set<String> all = list(ROOT.resolve(".ci")).stream()
                .map(CiStageCoverageTest::name)
                .collect(toCollection(TreeSet::new));

        assertContainsAll(called, all, "scripts in .ci that nothing calls");
    }

    @Test
    void everyOptInProfileIsUsed() {
        Set<String> profiles = new TreeSet<>();
        Stream.concat(Stream.of(ROOT), modules.stream())
                .forEach(module -> profiles.addAll(matches(
                        "<profile>\\s*<id>([\\w-]+)</id>(?!\\s*<activation>)", read(module.resolve("pom.xml")))));

        assertContainsAll(matches(" -P([\\w-]+)", scripts()), profiles, "Maven profiles that no script activates");
    }

    /** Returns the concatenated code of all CI scripts. Each script's own path is removed from its code. */
    private static String scripts() {
        return list(ROOT.resolve(".ci")).stream()
                .map(script -> withoutComments(script).replace(".ci/" + name(script), ""))
                .collect(joining("\n"));
    }

    private static void assertContainsAll(Collection<String> covered, Set<String> all, String message) {
        assertFalse(all.isEmpty(), "found nothing to check");
        assertEquals(
                List.of(), all.stream().filter(each -> !covered.contains(each)).toList(), message);
    }

    private static Set<String> matches(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .collect(toCollection(TreeSet::new));
    }

    private static String withoutComments(Path script) {
        return read(script).replaceAll("(?m)^\\s*#.*$", "");
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    private static List<Path> testSources(Path module) {
        return javaFiles(module.resolve("src/test/java"));
    }

    private static List<Path> javaFiles(Path directory) {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> name(file).endsWith(".java")).toList();
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<Path> list(Path directory) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
