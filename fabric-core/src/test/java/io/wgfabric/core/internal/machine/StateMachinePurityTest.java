package io.wgfabric.core.internal.machine;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.wgfabric.core.internal.audit.AuditedFields;
import io.wgfabric.core.internal.dns.DnsHandler;
import io.wgfabric.core.internal.nodes.JoinHandler;
import io.wgfabric.core.internal.services.ServiceHandler;
import io.wgfabric.core.internal.state.AddressAllocator;
import io.wgfabric.core.internal.state.NodeTable;
import io.wgfabric.core.internal.tokens.TokenHandler;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the state machine is deterministic. It must use no clock, randomness, I/O, threads, default locale or
 * unordered collections. Its handlers share their packages with code that may use all of these, so the checks cover
 * the classes that {@link FabricStateMachine} can reach.
 */
class StateMachinePurityTest {
    private static final JavaClasses CORE_CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.wgfabric.core");
    private static final JavaClasses STATE_CLASSES = reachableFrom(FabricStateMachine.class);

    /** Returns the classes of this module on which a class depends, directly or indirectly. */
    private static JavaClasses reachableFrom(Class<?> root) {
        Set<JavaClass> reached = new HashSet<>();
        Deque<JavaClass> pending = new ArrayDeque<>(List.of(CORE_CLASSES.get(root)));
        while (!pending.isEmpty()) {
            JavaClass type = pending.remove();
            if (CORE_CLASSES.contain(type.getName()) && reached.add(type)) {
                type.getDirectDependenciesFromSelf()
                        .forEach(dependency ->
                                pending.add(dependency.getTargetClass().getBaseComponentType()));
            }
        }
        return CORE_CLASSES.that(DescribedPredicate.describe("belong to the state machine", reached::contains));
    }

    @Test
    void checksCoverEveryHandlerAndTable() {
        Stream.of(
                        TokenHandler.class,
                        JoinHandler.class,
                        DnsHandler.class,
                        ServiceHandler.class,
                        AddressAllocator.class,
                        NodeTable.class,
                        AuditedFields.class)
                .forEach(type -> assertTrue(STATE_CLASSES.contain(type), type + " is not checked"));
        CORE_CLASSES.stream()
                .filter(type -> type.isTopLevelClass() && type.getSimpleName().endsWith("Handler"))
                .forEach(type -> assertTrue(STATE_CLASSES.contain(type.getName()), type + " is not checked"));
    }

    @Test
    void stateMachineHasNoIoOrConcurrencyDependencies() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage(
                        "java.io..",
                        "java.nio.file..",
                        "java.nio.channels..",
                        "java.net..",
                        "java.util.concurrent..",
                        "java.util.logging..",
                        "io.wgfabric.core",
                        "..internal.service..",
                        "..internal.codec..",
                        "..internal.crypto..",
                        "..internal.log..")
                .check(STATE_CLASSES);
    }

    @Test
    void stateMachineUsesNoClockRandomnessOrThreads() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(
                        Clock.class,
                        InstantSource.class,
                        java.util.Random.class,
                        java.security.SecureRandom.class,
                        java.util.UUID.class,
                        java.util.Locale.class,
                        Thread.class)
                .check(STATE_CLASSES);
        noClasses().should().callMethod(Instant.class, "now").check(STATE_CLASSES);
        noClasses().should().callMethod(System.class, "currentTimeMillis").check(STATE_CLASSES);
        noClasses().should().callMethod(System.class, "nanoTime").check(STATE_CLASSES);
    }

    @Test
    void stateMachineUsesNoUnorderedCollections() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .belongToAnyOf(HashMap.class, HashSet.class, IdentityHashMap.class)
                .check(STATE_CLASSES);
        noClasses().should().callMethod(Map.class, "copyOf", Map.class).check(STATE_CLASSES);
        noClasses().should().callMethod(Map.class, "of").check(STATE_CLASSES);
        noClasses()
                .should()
                .callMethod(Set.class, "copyOf", java.util.Collection.class)
                .check(STATE_CLASSES);
        noClasses().should().callMethod(Set.class, "of").check(STATE_CLASSES);
    }
}
