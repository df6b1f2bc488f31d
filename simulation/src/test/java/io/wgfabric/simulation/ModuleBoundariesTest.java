package io.wgfabric.simulation;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Enforces the module dependency rules described in docs/ARCHITECTURE.md. */
final class ModuleBoundariesTest {
    private static JavaClasses productionClasses = new ClassFileImporter().importClasses();

    @BeforeAll
    static void importClasses() {
        productionClasses = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
                .importPackages("io.wgfabric");
    }

    @Test
    void apiDependsOnlyOnJdk() {
        classes()
                .that()
                .resideInAPackage("io.wgfabric.api..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("io.wgfabric.api..", "java..", "org.jspecify.annotations..")
                .check(productionClasses);
    }

    @Test
    void coreDoesNotDependOnRaftAgentOrServer() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.core..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.wgfabric.jgroups..",
                        "io.wgfabric.agent..",
                        "io.wgfabric.manager..",
                        "io.wgfabric.javalin..",
                        "io.wgfabric.cli..",
                        "io.wgfabric.simulation..",
                        "org.jgroups..",
                        "io.javalin..",
                        "picocli..")
                .check(productionClasses);
    }

    @Test
    void replicationDoesNotDependOnAgentOrServer() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.jgroups..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.wgfabric.agent..",
                        "io.wgfabric.manager..",
                        "io.wgfabric.javalin..",
                        "io.wgfabric.cli..",
                        "io.wgfabric.simulation..",
                        "io.javalin..")
                .check(productionClasses);
    }

    @Test
    void agentDoesNotDependOnRaftOrServer() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.agent..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.wgfabric.jgroups..",
                        "io.wgfabric.manager..",
                        "io.wgfabric.javalin..",
                        "io.wgfabric.cli..",
                        "io.wgfabric.simulation..",
                        "org.jgroups..",
                        "io.javalin..",
                        "org.eclipse.jetty..")
                .check(productionClasses);
    }

    @Test
    void agentDoesNotDependOnManagerLogic() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.agent..")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.wgfabric.core.manager..")
                .check(productionClasses);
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
                .haveNameMatching("io\\.wgfabric\\.agent\\.(\\w*Store|NetmapFile)")
                .check(productionClasses);
    }

    @Test
    void managerDoesNotDependOnWebOrCliFrameworks() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.manager..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "io.wgfabric.javalin..",
                        "io.wgfabric.cli..",
                        "io.javalin..",
                        "org.eclipse.jetty..",
                        "picocli..")
                .check(productionClasses);
    }

    @Test
    void serverDoesNotDependOnTestKit() {
        noClasses()
                .that()
                .resideInAnyPackage("io.wgfabric.javalin..", "io.wgfabric.cli..")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.wgfabric.simulation..")
                .check(productionClasses);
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
        classes()
                .that()
                .resideInAPackage("io.wgfabric.simulation.history..")
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage("io.wgfabric.simulation.history..", "java..", "org.jspecify.annotations..")
                .check(productionClasses);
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
