package io.wgfabric.lab;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.core.ConfigVerifier;
import io.wgfabric.core.EmbeddedFabric;
import io.wgfabric.core.internal.configs.DefaultNodeConfig;
import io.wgfabric.core.internal.service.DefaultEmbeddedFabric;
import io.wgfabric.manager.client.FabricClient;
import io.wgfabric.manager.internal.client.RestFabricClient;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Enforces the module dependency rules. docs/concepts/architecture.md describes the modules. */
@Tag("slow")
final class ModuleBoundariesTest {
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
    void replicationDependsOnlyOnCoreAndApi() {
        assertNoDependency(
                "io.wgfabric.jgroups..",
                "io.wgfabric.agent..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.simulation..",
                "io.netty..",
                "io.javalin..");
    }

    @Test
    void agentDoesNotDependOnRaftOrServer() {
        assertNoDependency(
                "io.wgfabric.agent..",
                "io.wgfabric.jgroups..",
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
        assertNoDependency("io.wgfabric.agent..", "io.wgfabric.core..");
    }

    @Test
    void managerDoesNotDependOnAgent() {
        assertNoDependency("io.wgfabric.manager..", "io.wgfabric.agent..");
        assertNoDependency("io.wgfabric.javalin..", "io.wgfabric.agent..");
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
    void testKitDoesNotDependOnLabServerOrAgent() {
        assertNoDependency(
                "io.wgfabric.simulation..",
                "io.wgfabric.lab..",
                "io.wgfabric.core..",
                "io.wgfabric.manager..",
                "io.wgfabric.javalin..",
                "io.wgfabric.cli..",
                "io.wgfabric.agent..");
    }

    @Test
    void packagesHaveNoDependencyCycles() {
        SlicesRuleDefinition.slices()
                .matching("io.wgfabric.(**)")
                .should()
                .beFreeOfCycles()
                // These public types create the implementation of a public interface.
                .ignoreDependency(EmbeddedFabric.class, DefaultEmbeddedFabric.class)
                .ignoreDependency(ConfigVerifier.class, DefaultNodeConfig.class)
                .ignoreDependency(FabricClient.class, RestFabricClient.class)
                // A message is public, but the catalog that creates and renders it is not.
                .ignoreDependency(MessageCode.class, Message.class)
                // The facade of the test kit shares a package with the values that its implementation returns.
                .ignoreDependency(
                        JavaClass.Predicates.resideInAPackage("io.wgfabric.simulation"),
                        JavaClass.Predicates.resideInAPackage("io.wgfabric.simulation.internal.."))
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
