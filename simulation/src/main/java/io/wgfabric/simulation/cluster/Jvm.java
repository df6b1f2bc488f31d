package io.wgfabric.simulation.cluster;

import io.wgfabric.javalin.cli.FabricMain;
import io.wgfabric.simulation.CdsTraining;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.Shell;
import io.wgfabric.simulation.machine.Trees;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.Deflater;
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

    private static final List<String> JARS =
            CLASS_PATH.stream().filter(entry -> entry.endsWith(".jar")).toList();

    private static final String FOLDERS = CLASS_PATH.stream()
            .filter(entry -> !entry.isEmpty() && !entry.endsWith(".jar"))
            .collect(Collectors.joining(":"));

    /** The files of a jar's signature (JAR File Specification, "Signed JAR File"). */
    private static final Pattern SIGNATURE = Pattern.compile("META-INF/[^/]*\\.(SF|DSA|RSA|EC)");

    /** The jars that programs get. They come first, since Java archives no classes behind a folder of the class path. */
    private static String jars = String.join(":", JARS);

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
                JAVA, shared, quiet, options, "-cp", jars + ":" + FOLDERS, program.getName(), Shell.words(arguments));
    }

    /** Returns the {@code fabric} command: the launcher if that started this process, else its class. */
    public static List<String> fabric(List<String> options) {
        String launcher = System.getProperty(LAUNCHER);
        if (launcher != null) {
            return launcher(launcher, options);
        }
        archiveClasses();
        return main(options, FabricMain.class);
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
        Path folder = Path.of("target", "classes-%08x".formatted((JAVA + jars).hashCode()))
                .toAbsolutePath();
        Path kept = folder.resolve("classes.jsa");
        List<Path> used =
                JARS.stream().map(jar -> unsigned(Path.of(jar), folder)).toList();
        jars = used.stream().map(Path::toString).collect(Collectors.joining(":"));
        if (used.stream().anyMatch(jar -> isOlder(kept, jar))) {
            dump(kept);
        }
        archive = kept;
    }

    private static boolean isOlder(Path file, Path other) {
        return file.toFile().lastModified() < other.toFile().lastModified();
    }

    /**
     * Returns a jar, or for a signed one its copy without the signature, as the launcher has it: Java checks a signature
     * at each start, and archives no class that has one.
     */
    private static Path unsigned(Path jar, Path folder) {
        Path copy = folder.resolve(jar.getFileName());
        try (JarFile from = new JarFile(jar.toFile(), false)) {
            if (from.stream()
                    .noneMatch(entry -> SIGNATURE.matcher(entry.getName()).matches())) {
                return jar;
            }
            if (isOlder(copy, jar)) {
                Path made = Files.createDirectories(folder)
                        .resolve(ProcessHandle.current().pid() + ".new");
                copy(from, made);
                Files.move(made, copy, StandardCopyOption.ATOMIC_MOVE);
            }
            return copy;
        } catch (IOException e) {
            throw new LabException("no copy of " + jar + " could be kept: " + e.getMessage(), e);
        }
    }

    private static void copy(JarFile from, Path file) throws IOException {
        Manifest withoutDigests = new Manifest();
        withoutDigests.getMainAttributes().putAll(from.getManifest().getMainAttributes());
        try (JarOutputStream to =
                new JarOutputStream(new BufferedOutputStream(Files.newOutputStream(file)), withoutDigests)) {
            to.setLevel(Deflater.NO_COMPRESSION);
            for (JarEntry entry : from.stream().toList()) {
                String name = entry.getName();
                if (!name.equals(JarFile.MANIFEST_NAME)
                        && !SIGNATURE.matcher(name).matches()) {
                    to.putNextEntry(new JarEntry(name));
                    try (InputStream content = from.getInputStream(entry)) {
                        content.transferTo(to);
                    }
                }
            }
        }
    }

    private static void dump(Path file) {
        Path folder = Trees.temporary(file.resolveSibling("archiving"), "classes-");
        Path list = folder.resolve("classes.list");
        Path made = folder.resolve("classes.jsa");
        try {
            require(main(Shell.words(QUICK, "-XX:DumpLoadedClassList=" + list), CdsTraining.class));
            require(Shell.words(
                    JAVA,
                    "-Xshare:dump",
                    "-XX:SharedClassListFile=" + list,
                    "-XX:SharedArchiveFile=" + made,
                    "-cp",
                    jars));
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
