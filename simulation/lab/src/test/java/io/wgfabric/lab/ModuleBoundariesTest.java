package io.wgfabric.lab;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import io.wgfabric.api.Actor;
import io.wgfabric.api.ProblemType;
import io.wgfabric.api.common.Message;
import io.wgfabric.api.internal.CommandRejectedException;
import io.wgfabric.api.internal.CommandRejection;
import io.wgfabric.api.internal.MessageCode;
import io.wgfabric.api.internal.state.IdentityProvider;
import io.wgfabric.client.internal.rest.RestClient;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Enforces the module dependency rules. docs/concepts/architecture.md describes the modules. */
@Tag("slow")
final class ModuleBoundariesTest {
    /** The public packages of the features in {@code fabric-api}. */
    private static final Pattern API_FEATURE_PACKAGE = Pattern.compile(
            "io\\.wgfabric\\.api\\.(?:audit|cluster|configs|devices|dns|flows|identity|ipam|keys|mesh|nodes|policy"
                    + "|routes|services|tenants|tokens)");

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
    void clientDoesNotDependOnServer() {
        assertNoDependency(
                "io.wgfabric.client..",
                "io.wgfabric.core..",
                "io.wgfabric.manager..",
                "io.wgfabric.jgroups..",
                "org.jgroups..",
                "org.eclipse.jetty..");
    }

    /** Whatever the CLI can do, an application can do too. The exceptions are sign-in and a node's calls about itself. */
    @Test
    void cliCallsManagersThroughJavaApi() {
        noClasses()
                .that()
                .resideInAPackage("io.wgfabric.cli..")
                .and()
                .haveNameNotMatching(".*\\.(CliFabric|LoginCommand|PeerCommand|SetPortCommand|LocalGateway)(\\$.*)?")
                .should()
                .accessTargetWhere(DescribedPredicate.describe(
                        "a request is sent",
                        access -> access.getTargetOwner().isEquivalentTo(RestClient.class)
                                || (access.getTargetOwner().isEquivalentTo(ControlPlaneClient.class)
                                        && access.getName().matches("call.*|open.*"))))
                .check(productionClasses);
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
    void modulesHaveNoDependencyCycles() {
        SlicesRuleDefinition.slices()
                .matching("io.wgfabric.(*)..")
                .should()
                .beFreeOfCycles()
                .check(productionClasses);
    }

    /** Every package is a slice of its own, so this finds the cycles within a module too. */
    @Test
    void packagesHaveNoDependencyCycles() {
        SlicesRuleDefinition.slices()
                .matching("io.wgfabric.(**)")
                .should()
                .beFreeOfCycles()
                // Fabric lists the features, which use the types next to it. Public types cannot change their package.
                .ignoreDependency(
                        JavaClass.Predicates.resideInAPackage("io.wgfabric.api.."),
                        DescribedPredicate.describe(
                                "a feature of the API",
                                type -> API_FEATURE_PACKAGE
                                        .matcher(type.getPackageName())
                                        .matches()))
                // An actor is public, but the limits of its fields are not.
                .ignoreDependency(
                        JavaClass.Predicates.belongToAnyOf(Actor.class),
                        JavaClass.Predicates.belongToAnyOf(IdentityProvider.class))
                // A rejection consists of a public problem type and a public message.
                .ignoreDependency(
                        JavaClass.Predicates.belongToAnyOf(CommandRejection.class, CommandRejectedException.class),
                        JavaClass.Predicates.belongToAnyOf(ProblemType.class, Message.class))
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
                // A generated record builder is not a source file.
                .filter(type -> !productionClasses.contain(type.getName() + "$With"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        sizes.forEach((name, size) -> assertTrue(size <= 30, name + " has " + size + " classes; split it by concern"));
    }
}
