package io.wgfabric.cli.nativeimage.metadata;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Lists the classes in the JARs on the class path, without initializing them. */
final class ClassPathScanner {
    private static final String SUFFIX = ".class";

    private ClassPathScanner() {}

    /** Returns the classes of a package and its subpackages by name, except those that need a missing library. */
    static List<Class<?>> classesIn(String packageName) {
        List<Class<?>> classes = new ArrayList<>();
        for (String file : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            if (file.endsWith(".jar")) {
                try (var jar = new ZipFile(file)) {
                    jar.stream()
                            .map(ZipEntry::getName)
                            .map(path -> path.replace('/', '.'))
                            .filter(name -> name.startsWith(packageName + ".") && name.endsWith(SUFFIX))
                            .forEach(name -> load(name.substring(0, name.length() - SUFFIX.length()))
                                    .ifPresent(classes::add));
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        classes.sort(Comparator.comparing(Class::getName));
        return classes;
    }

    private static Optional<Class<?>> load(String name) {
        try {
            Class<?> type = Class.forName(name, false, ClassPathScanner.class.getClassLoader());
            // Resolves the types in the members' signatures, and the enclosing class.
            var unused = Arrays.asList(
                    type.getDeclaredFields(),
                    type.getDeclaredMethods(),
                    type.getDeclaredConstructors(),
                    type.getEnclosingClass());
            return Optional.of(type);
        } catch (ClassNotFoundException | LinkageError e) {
            return Optional.empty();
        }
    }
}
