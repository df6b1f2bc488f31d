package io.wgfabric.simulation.internal.machine;

import static io.wgfabric.simulation.internal.machine.ExternalCommandRunner.args;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.wgfabric.protocol.internal.storage.FileErrors;
import io.wgfabric.simulation.TestClusterException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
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

/** Builds command lines that start Java programs with the class path of this process. Thread-safe. */
public final class JavaCommandLineBuilder {
    public static final String LAUNCHER_PROPERTY = "fabric.launcher";

    /** JVM options that minimize the startup time of short-lived processes. */
    public static final List<String> FAST_STARTUP = List.of(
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

    private static final String DIRECTORIES = CLASS_PATH.stream()
            .filter(entry -> !entry.isEmpty() && !entry.endsWith(".jar"))
            .collect(Collectors.joining(":"));

    /** Matches signature files (JAR File Specification, "Signed JAR File"). */
    private static final Pattern SIGNATURE_FILE = Pattern.compile("META-INF/[^/]*\\.(SF|DSA|RSA|EC)");

    /** The JARs for child JVMs. They precede directories, after which class data sharing archives no classes. */
    private static String jarClassPath = String.join(":", JARS);

    private static @Nullable Path archive;

    private JavaCommandLineBuilder() {}

    /** Returns the class path of child JVMs. */
    public static synchronized String classPath() {
        return jarClassPath + ":" + DIRECTORIES;
    }

    /** Returns a command that runs a main class with {@link #FAST_STARTUP}. List arguments are flattened. */
    public static List<String> forMainClass(Class<?> mainClass, Object... arguments) {
        return forMainClass(FAST_STARTUP, mainClass, arguments);
    }

    public static synchronized List<String> forMainClass(
            List<String> options, Class<?> mainClass, Object... arguments) {
        List<String> command = new ArrayList<>(List.of(JAVA.toString()));
        if (archive != null) {
            command.add("-XX:SharedArchiveFile=" + archive);
            command.addAll(List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:ArchiveRelocationMode=0"));
        }
        // Nodes and their clients load native libraries. Java 25 would warn about that in the output that tests read.
        command.add("--enable-native-access=ALL-UNNAMED");
        command.addAll(List.of("-Xlog:disable", "-Xlog:all=error,cds*=off:stderr"));
        return args(command, options, "-cp", classPath(), mainClass.getName(), args(arguments));
    }

    /**
     * Returns a command that starts the {@code fabric} CLI. It uses the launcher script if this process was started by
     * that script.
     */
    public static List<String> fabric(List<String> options) {
        String launcher = System.getProperty(LAUNCHER_PROPERTY);
        if (launcher != null) {
            // The launcher has its own startup options, and would not use its archive with these.
            return launcher(
                    launcher,
                    options.stream()
                            .filter(option -> !FAST_STARTUP.contains(option))
                            .toList());
        }
        ensureCdsArchive();
        return forMainClass(options, cliClass("FabricMain"));
    }

    /**
     * Returns a command that runs a launcher script. The script's automatic rebuild is disabled, so that all nodes
     * share one build.
     */
    public static List<String> launcher(String file, List<String> options) {
        return List.of("env", "FABRIC_BUILD=never", "FABRIC_JAVA_OPTS=" + String.join(" ", options), file);
    }

    /**
     * Creates a class data sharing (CDS) archive for test processes. With it, they start as fast as production
     * processes. Creating it takes about ten seconds, so it is cached in {@code target} until a JAR changes.
     */
    public static synchronized void ensureCdsArchive() {
        if (archive != null) {
            return;
        }
        Path directory = Path.of("target", "classes-%08x".formatted((JAVA + jarClassPath).hashCode()))
                .toAbsolutePath();
        Path archiveFile = directory.resolve("classes.jsa");
        // Of several test processes that start together, one creates the files while the others wait.
        try (FileChannel lock =
                FileChannel.open(Files.createDirectories(directory).resolve("lock"), CREATE, WRITE)) {
            lock.lock();
            List<Path> unsignedJars = JARS.stream()
                    .map(jar -> stripSignature(Path.of(jar), directory))
                    .toList();
            jarClassPath = unsignedJars.stream().map(Path::toString).collect(Collectors.joining(":"));
            if (unsignedJars.stream().anyMatch(jar -> isOlder(archiveFile, jar))) {
                dumpArchive(archiveFile);
            }
        } catch (IOException e) {
            throw new TestClusterException("cannot lock " + directory + ": " + FileErrors.reason(e), e);
        }
        archive = archiveFile;
    }

    /** The kit does not depend on the CLI, because containers bring their own copy. */
    private static Class<?> cliClass(String name) {
        try {
            return Class.forName("io.wgfabric.cli." + name, false, JavaCommandLineBuilder.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new TestClusterException(
                    "nodes outside Docker need the fabric command; add the test dependency io.wgfabric:fabric-cli,"
                            + " or pass an installed command to withLauncher",
                    e);
        }
    }

    private static boolean isOlder(Path file, Path other) {
        return file.toFile().lastModified() < other.toFile().lastModified();
    }

    /**
     * Returns an unsigned version of a JAR. The JVM verifies a signed JAR at every start and excludes it from class
     * data sharing.
     */
    private static Path stripSignature(Path jar, Path directory) {
        Path copy = directory.resolve(jar.getFileName());
        try (JarFile source = new JarFile(jar.toFile(), false)) {
            if (source.stream()
                    .noneMatch(entry -> SIGNATURE_FILE.matcher(entry.getName()).matches())) {
                return jar;
            }
            if (isOlder(copy, jar)) {
                Path tempFile = directory.resolve("unsigned.new");
                copy(source, tempFile);
                Files.move(tempFile, copy, StandardCopyOption.ATOMIC_MOVE);
            }
            return copy;
        } catch (IOException e) {
            throw new TestClusterException(
                    "cannot create an unsigned copy of " + jar + ": " + FileErrors.describe(e), e);
        }
    }

    private static void copy(JarFile source, Path file) throws IOException {
        Manifest withoutDigests = new Manifest();
        withoutDigests.getMainAttributes().putAll(source.getManifest().getMainAttributes());
        try (JarOutputStream target =
                new JarOutputStream(new BufferedOutputStream(Files.newOutputStream(file)), withoutDigests)) {
            target.setLevel(Deflater.NO_COMPRESSION);
            for (JarEntry entry : source.stream().toList()) {
                String name = entry.getName();
                if (!name.equals(JarFile.MANIFEST_NAME)
                        && !SIGNATURE_FILE.matcher(name).matches()) {
                    target.putNextEntry(new JarEntry(name));
                    try (InputStream content = source.getInputStream(entry)) {
                        content.transferTo(target);
                    }
                }
            }
        }
    }

    private static void dumpArchive(Path file) {
        Path directory = TestFileUtils.createTempDirectory(file.resolveSibling("archiving"), "classes-");
        Path classList = directory.resolve("classes.list");
        Path tempFile = directory.resolve("classes.jsa");
        try {
            runChecked(forMainClass(
                    args(FAST_STARTUP, "-XX:DumpLoadedClassList=" + classList), cliClass("cds.CdsTrainingRun")));
            List<String> files = List.of("-XX:SharedClassListFile=" + classList, "-XX:SharedArchiveFile=" + tempFile);
            runChecked(args(JAVA, "-Xshare:dump", files, "-cp", jarClassPath));
            Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new TestClusterException("cannot save the CDS archive: " + FileErrors.describe(e), e);
        } finally {
            TestFileUtils.deleteRecursively(directory);
        }
    }

    private static void runChecked(List<String> command) {
        ExternalCommandRunner.Result result = ExternalCommandRunner.run(Await.DEFAULT_TIMEOUT, Map.of(), command);
        if (!result.ok()) {
            throw new TestClusterException("cannot create the CDS archive: " + result.reason());
        }
    }
}
