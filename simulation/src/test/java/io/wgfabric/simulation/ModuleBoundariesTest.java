package io.wgfabric.simulation;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Enforces the module dependency rules. docs/concepts/architecture.md describes the modules. */
final class ModuleBoundariesTest {
    private static final Pattern DEPENDENCY = Pattern.compile(
            "(?s)<dependency>\\s*<groupId>(.+?)</groupId>\\s*<artifactId>(.+?)</artifactId>(.*?)</dependency>");

    private static JavaClasses productionClasses = new ClassFileImporter().importClasses();

    @BeforeAll
    static void importClasses() {
        productionClasses = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .importPackages("io.wgfabric");
    }

    private static void assertNoDependency(String source, String... forbidden) {
        noClasses()
                .that()
                .resideInAPackage(source)
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(forbidden)
                .check(productionClasses);
    }

    private static void assertOnlyJdkDependencies(String source) {
        classes()
                .that()
                .resideInAPackage(source)
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(source, "java..", "org.jspecify.annotations..")
                .check(productionClasses);
    }

    @Test
    void apiDependsOnlyOnJdk() {
        assertOnlyJdkDependencies("io.wgfabric.api..");
    }

    @Test
    void coreDoesNotDependOnRaftAgentOrServer() {
        assertNoDependency(
                "io.wgfabric.core..",
                "io.wgfabric.jgroups..",
                "io.wgfabric.raft..",
                "io.wgfabric.agent..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.simulation..",
                "org.jgroups..",
                "io.javalin..",
                "picocli..");
    }

    @Test
    void replicationDoesNotDependOnAgentOrServer() {
        assertNoDependency(
                "io.wgfabric.raft..",
                "io.wgfabric.agent..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.simulation..",
                "io.javalin..");
    }

    @Test
    void builtInEngineDoesNotDependOnJGroups() {
        assertNoDependency("io.wgfabric.raft..", "org.jgroups..", "io.wgfabric.jgroups..");
    }

    @Test
    void jgroupsEngineDependsOnlyOnCoreAndApi() {
        assertNoDependency(
                "io.wgfabric.jgroups..",
                "io.wgfabric.raft..",
                "io.wgfabric.agent..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.simulation..",
                "io.netty..",
                "io.javalin..");
    }

    @Test
    void serverDoesNotShipJGroups() throws IOException {
        Set<String> shipped = runtimeDependencies("fabric-cli");

        assertTrue(shipped.contains("io.netty:netty-handler"), "transitive dependencies are missing: " + shipped);
        assertEquals(
                List.of(),
                shipped.stream().filter(name -> name.contains("jgroups")).toList());
    }

    /** Returns {@code group:artifact} of what a module needs at run time, following this project's POMs. */
    private static Set<String> runtimeDependencies(String module) throws IOException {
        Set<String> names = new TreeSet<>();
        Matcher dependency = DEPENDENCY.matcher(Files.readString(Path.of("..", module, "pom.xml")));
        while (dependency.find()) {
            if (!dependency.group(3).matches("(?s).*<scope>(test|provided)<.*")) {
                names.add(dependency.group(1) + ":" + dependency.group(2));
                if (dependency.group(1).equals("io.wgfabric")) {
                    names.addAll(runtimeDependencies(dependency.group(2)));
                }
            }
        }
        return names;
    }

    @Test
    void agentDoesNotDependOnRaftOrServer() {
        assertNoDependency(
                "io.wgfabric.agent..",
                "io.wgfabric.raft..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.simulation..",
                "org.jgroups..",
                "io.javalin..",
                "org.eclipse.jetty..");
    }

    @Test
    void agentDoesNotDependOnManagerLogic() {
        assertNoDependency("io.wgfabric.agent..", "io.wgfabric.core.manager..");
    }

    @Test
    void managerUsesAgentStoresOnlyInLaunchers() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.manager..")
                .and()
                .haveNameNotMatching(".*\\.(InProcessAgentLauncher|ManagerLauncher)")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io\\.wgfabric\\.agent\\.(\\w*Store|NetmapCacheFile)")
                .check(productionClasses);
    }

    @Test
    void managerDoesNotDependOnWebOrCliFrameworks() {
        assertNoDependency(
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.javalin..",
                "org.eclipse.jetty..",
                "picocli..");
    }

    @Test
    void serverDoesNotDependOnTestKit() {
        assertNoDependency("io.wgfabric.javalin..", "io.wgfabric.simulation..");
        assertNoDependency("io.wgfabric.cli..", "io.wgfabric.simulation..");
    }

    @Test
    void testNetworksDoNotDependOnLabServerOrAgent() {
        noClasses()
                .that()
                .resideInAnyPackage("..simulation.machine..", "..simulation.netns..", "..simulation.containers..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.wgfabric.simulation.lab..",
                        "io.wgfabric.manager..",
                        "io.wgfabric.javalin..",
                        "io.wgfabric.cli..",
                        "io.wgfabric.agent..")
                .check(productionClasses);
    }

    @Test
    void linearizabilityCheckerDependsOnlyOnJdk() {
        assertOnlyJdkDependencies("io.wgfabric.simulation.history..");
    }

    @Test
    void packagesHaveNoDependencyCycles() {
        SlicesRuleDefinition.slices()
                .matching("io.wgfabric.(**)")
                .should()
                .beFreeOfCycles()
                .check(productionClasses);
    }

    @Test
    void noPackageHasMoreThanThirtyClasses() {
        Map<String, Long> sizes = productionClasses.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        sizes.forEach((name, size) -> assertTrue(size <= 30, name + " has " + size + " classes; split it by concern"));
    }
}
