import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * The {@code native-image} command of the toolchain that {@code .ci/graalvm} assembles. GraalVM's own driver is not on
 * Maven Central. Like that driver, this one translates its arguments and the files in {@code META-INF/native-image} into
 * options of the builder, and starts it. It rejects the options that this project does not use.
 */
final class NativeImageDriver {
    private static final Path HOME = Path.of(System.getProperty("java.home"));
    private static final String VERSION = System.getProperty("org.graalvm.version");

    private static final String BUILDER_MODULES = String.join(
            ",org.graalvm.nativeimage.", "jdk.graal.compiler", "builder", "base", "pointsto", "objectfile", "configure");

    /** The modules whose internal packages the builder uses. */
    private static final List<String> OPENED_MODULES =
            List.of("jdk.internal.vm.ci", "java.base", "java.management", "jdk.management", "jdk.jfr");

    /** The builder's option for each kind of metadata file. */
    private static final Map<String, String> METADATA_OPTIONS = Map.of(
            "reachability-metadata.json", "-H:ReachabilityMetadataResources=",
            "reflect-config.json", "-H:ReflectionConfigurationResources=",
            "jni-config.json", "-H:JNIConfigurationResources=",
            "resource-config.json", "-H:ResourceConfigurationResources=");

    private record Exclusion(Pattern jar, Pattern resource) {}

    private final List<String> jvmOptions = new ArrayList<>();
    private final List<String> builderOptions = new ArrayList<>();
    private final List<Exclusion> exclusions = new ArrayList<>();
    private String classPath = "";

    private NativeImageDriver() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
        if (List.of(arguments).equals(List.of("--version"))) {
            System.out.println("native-image " + VERSION + " (assembled by .ci/graalvm)");
            return;
        }
        var driver = new NativeImageDriver();
        driver.translate(List.of(arguments));
        for (String jar : driver.classPath.split(":")) {
            driver.readConfiguration(jar);
        }
        System.exit(new ProcessBuilder(driver.command()).inheritIO().start().waitFor());
    }

    private void translate(List<String> arguments) {
        Deque<String> rest = new ArrayDeque<>(arguments);
        while (!rest.isEmpty()) {
            String argument = rest.remove();
            String value = argument.substring(argument.indexOf('=') + 1);
            switch (argument.replaceFirst("^(-[DEJO]|-[HR]:|[^=]*=).*", "$1")) {
                case "-cp" -> classPath = rest.remove();
                case "-o" -> {
                    Path file = Path.of(rest.remove());
                    builderOptions.addAll(List.of("-H:Path=" + file.getParent(), "-H:Name=" + file.getFileName()));
                }
                case "--exclude-config" ->
                    exclusions.add(new Exclusion(Pattern.compile(rest.remove()), Pattern.compile(rest.remove())));
                case "--no-fallback" -> builderOptions.add("-H:FallbackThreshold=0");
                case "--color=" -> builderOptions.add("-H:Color=" + value);
                case "-march=" -> builderOptions.add("-H:MicroArchitecture=" + value);
                case "-O" -> builderOptions.add("-H:Optimize=" + argument.substring(2));
                case "--link-at-build-time-paths=" -> builderOptions.add("-H:LinkAtBuildTimePaths=" + value);
                case "--initialize-at-build-time=" -> initialize(value, "build_time");
                case "--initialize-at-run-time=" -> initialize(value, "run_time");
                case "--enable-native-access=" -> {
                    jvmOptions.add(argument);
                    builderOptions.add("-H:EnableNativeAccess=" + value);
                }
                case "-H:", "-R:" -> builderOptions.add(argument);
                case "-D" -> jvmOptions.add(argument);
                case "-J" -> jvmOptions.add(argument.substring(2));
                case "-E" -> {
                    // The builder inherits the whole environment.
                }
                default -> {
                    if (argument.startsWith("-")) {
                        throw new IllegalArgumentException("unsupported option " + argument);
                    }
                    builderOptions.add("-H:Class=" + argument);
                }
            }
        }
    }

    private void initialize(String names, String time) {
        for (String name : names.split(",")) {
            builderOptions.add("-H:ClassInitialization=" + name + ":" + time);
        }
    }

    private void readConfiguration(String jar) throws IOException {
        try (var zip = new ZipFile(jar)) {
            for (ZipEntry entry : zip.stream().toList()) {
                String path = entry.getName();
                if (!path.startsWith("META-INF/native-image/") || entry.isDirectory() || isExcluded(jar, path)) {
                    continue;
                }
                String name = Path.of(path).getFileName().toString();
                if (METADATA_OPTIONS.containsKey(name)) {
                    builderOptions.add(METADATA_OPTIONS.get(name) + path);
                } else if (name.equals("native-image.properties")) {
                    var properties = new Properties();
                    try (InputStream in = zip.getInputStream(entry)) {
                        properties.load(in);
                    }
                    translate(List.of(properties.getProperty("Args").strip().split("\\s+")));
                } else {
                    throw new IllegalArgumentException("unsupported file " + path + " in " + jar);
                }
            }
        }
    }

    private boolean isExcluded(String jar, String path) {
        return exclusions.stream()
                .anyMatch(exclusion -> exclusion.jar().matcher(jar).find()
                        && exclusion.resource().matcher("/" + path).find());
    }

    private List<String> command() {
        Path svm = HOME.resolve("lib/svm");
        List<String> command = new ArrayList<>(List.of(
                HOME.resolve("bin/java").toString(),
                "-XX:+UseParallelGC",
                "-Xms3g",
                "-Xmx6g",
                "-Xss10m",
                "-Xshare:off",
                "-XX:+UnlockExperimentalVMOptions",
                "-XX:+EnableJVMCI",
                "-XX:-UseJVMCICompiler",
                "--enable-native-access=" + BUILDER_MODULES,
                "--module-path=" + svm.resolve("builder"),
                "--upgrade-module-path=" + svm.resolve("builder/compiler.jar"),
                "--add-modules=ALL-DEFAULT",
                "-Djava.system.class.loader=com.oracle.svm.hosted.NativeImageSystemClassLoader",
                "-Dorg.graalvm.nativeimage.imagecode=buildtime",
                "-Dorg.graalvm.version=" + VERSION,
                "-Dcom.oracle.graalvm.isaot=true",
                "-Dsubstratevm.HostLibC=glibc",
                "-Djava.awt.headless=true",
                "-Djdk.internal.lambda.disableEagerInitialization=true",
                "-Djava.lang.invoke.MethodHandle.DONT_INLINE_THRESHOLD=-1",
                "-Djava.lang.invoke.MethodHandle.PROFILE_GWT=false"));
        for (String name : OPENED_MODULES) {
            ModuleDescriptor module = ModuleFinder.ofSystem().find(name).orElseThrow().descriptor();
            module.packages().forEach(each -> command.add("--add-exports=" + name + "/" + each + "=" + BUILDER_MODULES));
        }
        command.addAll(jvmOptions);
        command.addAll(List.of(
                "--module",
                "org.graalvm.nativeimage.builder/com.oracle.svm.hosted.NativeImageGeneratorRunner",
                "-imagecp",
                classPath,
                "-H:CLibraryPath=" + svm.resolve("clibraries"),
                "-H:ImageBuildID=" + UUID.randomUUID(),
                // On a busy machine, the watchdog mistakes a slow step for a deadlock.
                "-H:DeadlockWatchdogInterval=0"));
        command.addAll(builderOptions);
        return command;
    }
}
