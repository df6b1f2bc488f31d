package io.wgfabric.core.internal.state;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.time.Clock;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Checks that the state machine is deterministic. It must use no clock, randomness, I/O, threads, default locale or
 * unordered collections.
 */
class StateMachinePurityTest {
    private static final JavaClasses STATE_CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.wgfabric.core.internal.state");

    @Test
    void statePackageHasNoIoOrConcurrencyDependencies() {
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
    void statePackageUsesNoClockRandomnessOrThreads() {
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
    void statePackageUsesNoUnorderedCollections() {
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
