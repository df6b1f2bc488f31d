import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Builds the helper, or with the argument {@code check} runs gofmt, go vet and go test. Maven runs this file in the
 * module's directory, with the {@code netstack.*} properties of the root POM. It is Java so that it needs no shell.
 */
final class HelperBuild {
    private static final Path SOURCES = Path.of("src/main/go");
    private static final Path TARGET = Path.of("target").toAbsolutePath();
    private static final Path PLATFORM_JARS = TARGET.resolve("platforms");
    private static final Path MAIN_JAR = TARGET.resolve("classes");
    private static final String RESOURCES = "META-INF/native";

    /** Identifies the inputs of the last complete build. */
    private static final Path STAMP = TARGET.resolve("helper.stamp");

    /** Says why the helper was left out. The launcher prints it. */
    private static final Path OMITTED = TARGET.resolve("omitted.txt");

    private static final String HOST = "host";
    private static final int TIMEOUT_MINUTES = 15;

    /** Overrides the user's settings that would change the executable. */
    private static final Map<String, String> ENVIRONMENT = Map.of(
            "CGO_ENABLED", "0",
            "GOFLAGS", "-mod=readonly -trimpath -buildvcs=false",
            "GOWORK", "off",
            "GOEXPERIMENT", "",
            "GOFIPS140", "off",
            "GOAMD64", "v1",
            "GOARM64", "v8.0");

    /** This machine cannot build the helper, through no fault of the sources. */
    private static final class UnavailableException extends IOException {
        UnavailableException(String reason) {
            super(reason);
        }
    }

    private record Toolchain(String version, String hostPlatform, Path root) {}

    private record GoModule(String path, String version, Path directory) {}

    public static void main(String[] arguments) throws Exception {
        Files.createDirectories(TARGET);
        try {
            if (!List.of(arguments).contains("check")) {
                build();
            } else if (!Boolean.getBoolean("skipTests") && !Boolean.getBoolean("maven.test.skip")) {
                check();
            }
        } catch (IOException e) {
            ("fabric-netstack: " + e.getMessage()).lines().forEach(line -> System.err.println("[ERROR] " + line));
            System.exit(1);
        }
    }

    private static void build() throws IOException, InterruptedException, NoSuchAlgorithmException {
        String requested = System.getProperty("netstack.platforms");
        String built = Files.exists(STAMP) ? Files.readString(STAMP) : "";
        String digest = sourceDigest();
        Files.deleteIfExists(OMITTED);
        try {
            Toolchain toolchain = findToolchain();
            String platforms = requested.replace(HOST, toolchain.hostPlatform());
            String inputs =
                    String.join(" ", digest, platforms.replace(toolchain.hostPlatform(), HOST), toolchain.version());
            if (!inputs.equals(built)) {
                downloadModules();
                deleteOutput();
                for (String platform : platforms.split(",")) {
                    compile(platform, toolchain);
                }
                Files.writeString(STAMP, inputs);
            }
        } catch (UnavailableException e) {
            failIfRequired(e);
            // A current helper remains valid when Go is not on the PATH, as under sudo.
            if (!built.startsWith(digest + " " + requested + " ")) {
                deleteOutput();
                String notice =
                        "Userspace peers (--userspace, fabric-peer) are left out of this build: " + e.getMessage();
                Files.writeString(OMITTED, notice + "\n");
                System.err.println("[WARNING] " + notice);
            }
        }
    }

    private static void check() throws IOException, InterruptedException {
        try {
            Toolchain toolchain = findToolchain();
            downloadModules();
            Path gofmt = toolchain.root().resolve("bin").resolve(executable("gofmt", toolchain.hostPlatform()));
            String unformatted = run(HOST, Files.exists(gofmt) ? gofmt.toString() : "gofmt", "-l", ".");
            if (!unformatted.isEmpty()) {
                throw new IOException("run 'gofmt -w' on these files:\n" + unformatted);
            }
            run(HOST, "go", "vet", "./...");
            System.out.println(run(HOST, "go", "test", "-vet=off", "./..."));
        } catch (UnavailableException e) {
            failIfRequired(e);
            System.err.println("[WARNING] The Go tests are left out of this build: " + e.getMessage());
        }
    }

    private static void failIfRequired(UnavailableException e) throws UnavailableException {
        if (Boolean.getBoolean("netstack.required")) {
            throw e;
        }
    }

    private static Toolchain findToolchain() throws IOException, InterruptedException {
        int[] minimum = version("(?m)^go ", Files.readString(SOURCES.resolve("go.mod")));
        String advice = "install Go " + minimum[0] + "." + minimum[1] + "." + minimum[2] + " or newer";
        String[] values;
        try {
            values = run(HOST, "go", "env", "GOVERSION", "GOHOSTOS", "GOHOSTARCH", "GOROOT")
                    .split("\\R");
        } catch (IOException e) {
            throw new UnavailableException(advice + " (" + lastLine(e) + ")");
        }
        if (Arrays.compare(version("go", values[0]), minimum) < 0) {
            throw new UnavailableException(advice + " (found " + values[0] + ")");
        }
        return new Toolchain(values[0], values[1] + "-" + values[2], Path.of(values[3]));
    }

    /** Returns the numbers of the version that follows a pattern, or none. */
    private static int[] version(String prefix, String text) {
        Matcher matcher = Pattern.compile(prefix + "(\\d+(\\.\\d+)+)").matcher(text);
        return matcher.find()
                ? Stream.of(matcher.group(1).split("\\."))
                        .mapToInt(Integer::parseInt)
                        .toArray()
                : new int[0];
    }

    private static void downloadModules() throws IOException, InterruptedException {
        try {
            run(HOST, "go", "mod", "download");
        } catch (IOException e) {
            if (Stream.of("SECURITY ERROR", "go.sum", "errors parsing", "go mod tidy")
                    .anyMatch(e.getMessage()::contains)) {
                throw e;
            }
            throw new UnavailableException("cannot download Go modules; check GOPROXY (" + lastLine(e) + ")");
        }
    }

    private static void compile(String platform, Toolchain toolchain) throws IOException, InterruptedException {
        if (!platform.matches("\\w+-\\w+")) {
            throw new IOException("'" + platform + "' in netstack.platforms is not a platform such as linux-arm64");
        }
        Path jar = PLATFORM_JARS.resolve(platform);
        Path directory = Files.createDirectories(jar.resolve(RESOURCES).resolve(platform));
        Path helper = directory.resolve(executable("fabric-netstack", platform));
        run(platform, "go", "build", "-ldflags=-s -w -buildid=", "-o", helper.toString(), ".");
        List<GoModule> modules = linkedModules(platform, toolchain);
        Files.writeString(directory.resolve("THIRD-PARTY-LICENSES"), licenses(modules));
        Files.writeString(directory.resolve("sbom.json"), sbom(modules));
        Files.copy(Path.of("../../LICENSE"), jar.resolve("META-INF/LICENSE"));
        Path copy = Files.createDirectories(MAIN_JAR.resolve(RESOURCES).resolve(platform));
        for (Path file : list(directory, ".*")) {
            Files.copy(file, copy.resolve(file.getFileName()));
        }
    }

    private static List<GoModule> linkedModules(String platform, Toolchain toolchain)
            throws IOException, InterruptedException {
        String format = "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}";
        List<GoModule> modules = new ArrayList<>();
        for (String line : run(platform, "go", "list", "-deps", "-f", format, ".")
                .lines()
                .sorted()
                .distinct()
                .toList()) {
            String[] fields = line.split(" ", 3);
            modules.add(new GoModule(fields[0], fields[1], Path.of(fields[2])));
            // Distributions remove the standard library's license from GOROOT. This module has the same text.
            if (fields[0].equals("golang.org/x/sys")) {
                modules.add(
                        new GoModule("stdlib", toolchain.version().replaceAll("^.*?go| .*", ""), Path.of(fields[2])));
            }
        }
        return modules;
    }

    private static String licenses(List<GoModule> modules) throws IOException {
        var text = new StringBuilder();
        for (GoModule module : modules) {
            List<Path> files = list(module.directory(), "(LICENSE|COPYING|NOTICE|PATENTS).*");
            if (files.isEmpty()) {
                throw new IOException("the Go module " + module.path() + " has no license file");
            }
            text.append("==== %1$s %2$s\nSource: https://pkg.go.dev/%3$s\n\n"
                    .formatted(
                            module.path(),
                            module.version(),
                            module.path().equals("stdlib") ? "std" : module.path() + "@" + module.version()));
            for (Path file : files) {
                text.append(Files.readString(file)).append('\n');
            }
        }
        return text.toString();
    }

    private static String sbom(List<GoModule> modules) {
        String component =
                "{\"type\":\"library\",\"name\":\"%1$s\",\"version\":\"%2$s\",\"purl\":\"pkg:golang/%1$s@%2$s\"}";
        return modules.stream()
                .map(module -> component.formatted(module.path(), module.version()))
                .collect(joining(
                        ",\n", "{\"bomFormat\":\"CycloneDX\",\"specVersion\":\"1.6\",\"components\":[\n", "\n]}\n"));
    }

    /** Runs a Go tool for a target platform, and returns its standard output. */
    private static String run(String platform, String... command) throws IOException, InterruptedException {
        Path output = TARGET.resolve("go.out");
        Path errors = TARGET.resolve("go.err");
        var builder = new ProcessBuilder(command)
                .directory(SOURCES.toFile())
                .redirectOutput(output.toFile())
                .redirectError(errors.toFile());
        String[] target = platform.equals(HOST) ? new String[] {"", ""} : platform.split("-");
        builder.environment().putAll(ENVIRONMENT);
        builder.environment().putAll(Map.of("GOOS", target[0], "GOARCH", target[1]));
        String toolchain = System.getProperty("netstack.toolchain", "");
        if (!toolchain.isEmpty()) {
            builder.environment().put("GOTOOLCHAIN", toolchain);
        }
        Process process;
        try {
            process = builder.start();
        } catch (IOException e) {
            throw new IOException("'" + command[0] + "' is not on the PATH", e);
        }
        String description = "'" + String.join(" ", command) + "'";
        if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
            process.destroyForcibly();
            throw new IOException(description + " timed out");
        }
        if (process.exitValue() != 0) {
            throw new IOException(description + " failed:\n" + read(output) + read(errors));
        }
        return read(output).strip();
    }

    private static String sourceDigest() throws IOException, NoSuchAlgorithmException {
        var digest = MessageDigest.getInstance("SHA-256");
        try (Stream<Path> files = Files.walk(Path.of("src"))) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                digest.update(file.toString().getBytes(UTF_8));
                digest.update(Files.readAllBytes(file));
            }
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    /** Also deletes the jars, because Maven does not notice that one of their files is gone. */
    private static void deleteOutput() throws IOException {
        List<Path> roots = new ArrayList<>(List.of(STAMP, MAIN_JAR.resolve(RESOURCES), PLATFORM_JARS));
        if (Files.exists(PLATFORM_JARS)) {
            roots.addAll(list(TARGET, ".*\\.jar"));
        }
        for (Path root : roots.stream().filter(Files::exists).toList()) {
            try (Stream<Path> files = Files.walk(root)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    private static List<Path> list(Path directory, String namePattern) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> Files.isRegularFile(file)
                            && file.getFileName().toString().matches(namePattern))
                    .sorted()
                    .toList();
        }
    }

    private static String read(Path file) throws IOException {
        return new String(Files.readAllBytes(file), UTF_8);
    }

    private static String executable(String name, String platform) {
        return platform.startsWith("windows-") ? name + ".exe" : name;
    }

    private static String lastLine(IOException failure) {
        return failure.getMessage().strip().replaceFirst("(?s).*\\R", "").strip();
    }
}
