package io.wgfabric.core.internal.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.wgfabric.core.internal.command.Command;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CommandRegistryTest {
    private static final JavaClasses CORE_CLASSES = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .importPackages("io.wgfabric.core");

    @Test
    void everyCommandHasADefinition() {
        Set<Class<?>> commands = CORE_CLASSES.stream()
                .filter(type -> type.isAssignableTo(Command.class) && !type.isInterface())
                .map(JavaClass::reflect)
                .collect(Collectors.toSet());

        assertEquals(commands, CommandRegistry.types());
    }

    /** A rule outside the definitions is one that a new command misses silently. */
    @Test
    void noClassTestsTheTypeOfACommand() {
        List<String> checks = CORE_CLASSES.stream()
                .flatMap(type -> type.getInstanceofChecks().stream())
                .filter(check -> check.getRawType().isAssignableTo(Command.class))
                .map(check -> check.getOwner().getFullName())
                .toList();

        assertEquals(List.of(), checks);
    }
}
