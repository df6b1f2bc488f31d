package io.wgfabric.core.internal.mutation;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.function.Executable;

/**
 * A deliberate bug for mutation testing, defined as a text replacement in one source file. The mutated copy is compiled
 * against the test class path and loaded in its own class loader, so other tests in the same JVM are unaffected.
 *
 * @param name the description of the bug, which is also the display name of a parameterized test
 * @param file the path relative to the project root, which must be the parent of the working directory
 * @param snippet the text to replace; it must occur exactly once in the file
 */
public record SourceCodeMutant(String name, String file, String snippet, String replacement) {
    private static final Path PROJECT_ROOT = Path.of("..");
    private static final String PROJECT_PACKAGE = "io.wgfabric";

    /**
     * Runs a test against the mutated code, with the mutant's class loader as the thread's context class loader. The
     * other parameters are those of {@link #compile}.
     *
     * @param test a class in {@code io.wgfabric} with a constructor that takes no arguments; neither must be public
     * @return the exception or assertion error that the test threw, or empty if the mutant survived. Other errors
     *     propagate, because a class that fails to load must not count as a detected bug
     */
    public Optional<Throwable> run(Class<? extends Executable> test, Path directory, String... isolatedPackages)
            throws Throwable {
        ClassLoader loader = compile(directory, isolatedPackages);
        Constructor<? extends Executable> constructor =
                loader.loadClass(test.getName()).asSubclass(Executable.class).getDeclaredConstructor();
        constructor.setAccessible(true);
        Thread thread = Thread.currentThread();
        ClassLoader previous = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            return failureOf(constructor.newInstance());
        } finally {
            thread.setContextClassLoader(previous);
        }
    }

    private static Optional<Throwable> failureOf(Executable test) throws Throwable {
        try {
            test.execute();
            return Optional.empty();
        } catch (Exception | AssertionError e) {
            return Optional.of(e);
        }
    }

    /**
     * Compiles the mutated file. Returns a class loader with its own copy of every class in {@code io.wgfabric},
     * including test classes. The caller can therefore exchange only JDK and library types with those classes.
     *
     * @param directory an empty directory for the mutated source and its classes, such as a {@code @TempDir}
     * @param isolatedPackages more packages, with their subpackages, of which the loader gets its own copy. A library
     *     needs this if it keeps project classes in a static registry
     * @throws IllegalStateException if the snippet does not occur exactly once, or the result does not compile
     */
    public ClassLoader compile(Path directory, String... isolatedPackages) throws IOException {
        Path source = PROJECT_ROOT.resolve(file);
        String original = Files.readString(source);
        int index = original.indexOf(snippet);
        if (index < 0 || index != original.lastIndexOf(snippet)) {
            throw new IllegalStateException(
                    "mutant '" + name + "': snippet must occur exactly once in " + file + ": " + snippet);
        }
        Path mutated = directory.resolve(String.valueOf(source.getFileName()));
        Files.writeString(mutated, original.replace(snippet, replacement));
        String classPath = System.getProperty("java.class.path");
        String[] arguments = {
            "-proc:none",
            "-parameters",
            "-encoding",
            "UTF-8",
            "-cp",
            classPath,
            "-d",
            directory.toString(),
            mutated.toString()
        };
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        if (ToolProvider.getSystemJavaCompiler().run(null, null, errors, arguments) != 0) {
            throw new IllegalStateException(
                    "mutant '" + name + "' does not compile: " + errors.toString(Charset.defaultCharset()));
        }
        List<String> prefixes = Stream.concat(Stream.of(PROJECT_PACKAGE), Stream.of(isolatedPackages))
                .map(packageName -> packageName + ".")
                .toList();
        return new MutantClassLoader(directory, prefixes);
    }

    @Override
    public String toString() {
        return name;
    }

    /** Defines the classes with the given name prefixes, preferring mutated ones. Delegates all others. */
    private static final class MutantClassLoader extends ClassLoader {
        private final Path directory;
        private final List<String> prefixes;

        MutantClassLoader(Path directory, List<String> prefixes) {
            super(SourceCodeMutant.class.getClassLoader());
            this.directory = directory;
            this.prefixes = prefixes;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (prefixes.stream().noneMatch(name::startsWith)) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                return loaded == null ? define(name) : loaded;
            }
        }

        private Class<?> define(String name) throws ClassNotFoundException {
            String resource = name.replace('.', '/') + ".class";
            Path mutatedClass = directory.resolve(resource);
            try (InputStream in = Files.exists(mutatedClass)
                    ? Files.newInputStream(mutatedClass)
                    : getParent().getResourceAsStream(resource)) {
                if (in == null) {
                    throw new ClassNotFoundException(name);
                }
                byte[] bytes = in.readAllBytes();
                return defineClass(name, bytes, 0, bytes.length);
            } catch (IOException e) {
                throw new ClassNotFoundException(name, e);
            }
        }
    }
}
