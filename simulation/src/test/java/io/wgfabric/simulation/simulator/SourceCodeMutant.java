package io.wgfabric.simulation.simulator;

import io.wgfabric.api.Command;
import io.wgfabric.core.state.FabricStateMachine;
import io.wgfabric.raft.consensus.RaftCore;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.jspecify.annotations.NullMarked;
import org.pcollections.TreePMap;

/**
 * A deliberate bug for mutation testing, defined as a text replacement in one production source file. The replaced
 * snippet must occur exactly once.
 *
 * @param file the path relative to the project root
 * @param fullStack whether detection requires the real state machine and agents rather than Raft alone
 * @param maxSeeds the number of seeds within which the simulator must kill the mutant
 */
record SourceCodeMutant(String name, String file, String snippet, String replacement, boolean fullStack, int maxSeeds) {

    /**
     * Runs the simulator on the mutated source. Returns the first failure, or an empty string if the mutant survives.
     */
    String run(Path projectRoot, Path outputDirectory) throws IOException, ReflectiveOperationException {
        return run(projectRoot, outputDirectory, SimulationSeedSearcher.class);
    }

    String run(Path projectRoot, Path outputDirectory, Class<? extends Function<long[], String>> detector)
            throws IOException, ReflectiveOperationException {
        Path source = projectRoot.resolve(file);
        String original = Files.readString(source);
        int index = original.indexOf(snippet);
        if (index < 0 || original.indexOf(snippet, index + 1) >= 0) {
            throw new IllegalStateException(
                    "mutant '" + name + "': snippet must occur exactly once in " + file + ": " + snippet);
        }
        Path mutatedSource = outputDirectory.resolve(String.valueOf(source.getFileName()));
        Files.writeString(mutatedSource, original.replace(snippet, replacement), StandardCharsets.UTF_8);
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        String output = outputDirectory.toString();
        String[] arguments = {"-proc:none", "-nowarn", "-cp", classPath(), "-d", output, mutatedSource.toString()};
        if (compiler.run(null, null, null, arguments) != 0) {
            throw new IllegalStateException("mutant '" + name + "' does not compile");
        }
        Class<?> detectorClass = new MutantClassLoader(outputDirectory).loadClass(detector.getName());
        @SuppressWarnings("unchecked") // the same detector class, from another class loader
        Function<long[], String> instance = (Function<long[], String>)
                detectorClass.getDeclaredConstructor().newInstance();
        return instance.apply(new long[] {1, maxSeeds, fullStack ? 1 : 0});
    }

    private static String classPath() {
        return Stream.of(Command.class, FabricStateMachine.class, RaftCore.class, NullMarked.class, TreePMap.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .map(location -> Path.of(URI.create(location.toString())).toString())
                .collect(Collectors.joining(File.pathSeparator));
    }

    @Override
    public String toString() {
        return name;
    }

    /**
     * A class loader for mutation testing. It loads project classes itself, preferring mutated ones, and delegates all
     * other classes to its parent.
     */
    private static final class MutantClassLoader extends ClassLoader {
        private final Path outputDirectory;

        MutantClassLoader(Path outputDirectory) {
            super(SourceCodeMutant.class.getClassLoader());
            this.outputDirectory = outputDirectory;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith("io.wgfabric.")) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                return loaded == null ? define(name) : loaded;
            }
        }

        private Class<?> define(String name) throws ClassNotFoundException {
            String resource = name.replace('.', '/') + ".class";
            Path mutatedClass = outputDirectory.resolve(resource);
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
