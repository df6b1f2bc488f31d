package io.wgfabric.simulation.cluster;

import io.wgfabric.javalin.cli.Start;
import io.wgfabric.simulation.Rehearsal;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Trees;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Makes the commands that start Java programs from this process's class path. Thread-safe. */
public final class Jvm {
    /** The system property in which the launcher says where it is. */
    public static final String LAUNCHER = "fabric.launcher";

    /** The options for a program that lives for minutes, and shall start soon. */
    public static final List<String> QUICK = List.of(
            "-XX:+UseSerialGC",
            "-XX:-UsePerfData",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError",
            "-Xmx192m");

    private static final Path JAVA = Path.of(System.getProperty("java.home"), "bin", "java");
    private static final List<String> CLASS_PATH =
            List.of(System.getProperty("java.class.path").split(":", -1));

    /** The jars come first, since Java archives no classes behind a folder of the class path. */
    private static final String JARS =
            CLASS_PATH.stream().filter(entry -> entry.endsWith(".jar")).collect(Collectors.joining(":"));

    private static final String FOLDERS = CLASS_PATH.stream()
            .filter(entry -> !entry.isEmpty() && !entry.endsWith(".jar"))
            .collect(Collectors.joining(":"));

    private static @Nullable Path archive;

    private Jvm() {}

    /** Returns the command that starts a class with {@link #QUICK}; an argument that is a list stands for its items. */
    public static List<String> main(Class<?> program, Object... arguments) {
        return main(QUICK, program, arguments);
    }

    /** Returns the command that starts a class with these options of Java. */
    public static synchronized List<String> main(List<String> options, Class<?> program, Object... arguments) {
        List<String> shared = archive == null
                ? List.of()
                : List.of(
                        "-XX:SharedArchiveFile=" + archive,
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:ArchiveRelocationMode=0");
        List<String> quiet = List.of("-Xlog:disable", "-Xlog:all=error,cds*=off:stderr");
        return Shell.words(
                JAVA, shared, quiet, options, "-cp", JARS + ":" + FOLDERS, program.getName(), Shell.words(arguments));
    }

    /** Returns the {@code fabric} command: the launcher if that started this process, else its class. */
    public static List<String> fabric(List<String> options) {
        String launcher = System.getProperty(LAUNCHER);
        if (launcher != null) {
            return launcher(launcher, options);
        }
        archiveClasses();
        return main(options, Start.class);
    }

    /** Returns the command that takes what a launcher built last: a lab is one build from its start to its end. */
    public static List<String> launcher(String file, List<String> options) {
        return List.of("env", "FABRIC_BUILD=never", "FABRIC_JAVA_OPTS=" + String.join(" ", options), file);
    }

    /**
     * Makes an archive of classes as the launcher does, so that later programs start as soon as those of users. It stays
     * in {@code target} until a jar changes, since it takes some ten seconds.
     */
    public static synchronized void archiveClasses() {
        if (archive != null) {
            return;
        }
        Path kept = Path.of("target", "classes-%08x.jsa".formatted((JAVA + JARS).hashCode()))
                .toAbsolutePath();
        long made = kept.toFile().lastModified();
        if (Stream.of(JARS.split(":", -1)).anyMatch(jar -> new File(jar).lastModified() > made)) {
            dump(kept);
        }
        archive = kept;
    }

    private static void dump(Path file) {
        Path folder = Trees.temporary(file.resolveSibling("archiving"), "classes-");
        Path list = folder.resolve("classes.list");
        Path made = folder.resolve("classes.jsa");
        try {
            require(main(Shell.words(QUICK, "-XX:DumpLoadedClassList=" + list), Rehearsal.class));
            require(Shell.words(
                    JAVA,
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + list,
                    "-XX:SharedArchiveFile=" + made,
                    "-cp",
                    JARS));
            Files.move(made, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new LabException("no archive of classes could be kept: " + e.getMessage(), e);
        } finally {
            Trees.delete(folder);
        }
    }

    private static void require(List<String> command) {
        Shell.Result result = Shell.run(Await.LIMIT, Map.of(), command);
        if (!result.ok()) {
            throw new LabException("no archive of classes could be made: " + result.reason());
        }
    }
}
