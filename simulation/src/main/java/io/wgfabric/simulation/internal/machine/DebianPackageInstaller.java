package io.wgfabric.simulation.internal.machine;

import io.wgfabric.simulation.TestClusterException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Installs the Debian packages that integration tests need. */
public final class DebianPackageInstaller {
    private static final Duration INSTALL_TIMEOUT = Duration.ofMinutes(10);

    private DebianPackageInstaller() {}

    /**
     * Installs missing programs from Debian packages. Throws if that is not possible.
     *
     * @param packages the Debian package name for each program
     */
    public static void ensureInstalled(Map<String, String> packages, Consumer<String> progress) {
        List<String> missing = packages.keySet().stream()
                .filter(program -> !ExternalCommandRunner.isInstalled(program))
                .map(packages::get)
                .sorted()
                .toList();
        if (missing.isEmpty()) {
            return;
        }
        String names = String.join(" ", missing);
        if (!ExternalCommandRunner.isInstalled("apt-get")
                || !isDebian(TestFileUtils.read(Path.of("/etc/os-release"), 0))) {
            throw new TestClusterException("required programs are missing; install these Debian"
                    + " packages or their equivalents and retry: " + names);
        }
        progress.accept("Installing with apt-get: " + names);
        List<String> pinned =
                missing.stream().map(DebianPackageInstaller::pinLatestVersion).toList();
        List<String> installArguments =
                ExternalCommandRunner.args("install", "-q", "-y", "--no-install-recommends", pinned);
        if (!apt(installArguments).ok()) {
            // The package lists may be empty or outdated on a fresh machine.
            apt(List.of("update", "-q"));
            ExternalCommandRunner.runChecked(
                    apt(installArguments), ExternalCommandRunner.args("apt-get", installArguments));
        }
    }

    /** Returns the {@code apt-get install} argument for a package. Selects the newest wireguard-go, even a backport. */
    private static String pinLatestVersion(String name) {
        String[] fields = name.equals("wireguard-go")
                ? ExternalCommandRunner.run("apt-cache", "madison", name).out().split("\\|", -1)
                : new String[0];
        return fields.length > 1 ? name + "=" + fields[1].strip() : name;
    }

    private static ExternalCommandRunner.Result apt(List<String> arguments) {
        List<String> command = ExternalCommandRunner.args("apt-get", "-o", "DPkg::Lock::Timeout=120", arguments);
        return ExternalCommandRunner.run(INSTALL_TIMEOUT, Map.of("DEBIAN_FRONTEND", "noninteractive"), command);
    }

    /** Returns whether the os-release(5) contents describe Debian or a derivative. */
    public static boolean isDebian(String osRelease) {
        return osRelease
                .lines()
                .filter(line -> line.startsWith("ID=") || line.startsWith("ID_LIKE="))
                .map(line -> line.substring(line.indexOf('=') + 1).replace("\"", ""))
                .flatMap(value -> List.of(value.split(" ", -1)).stream())
                .anyMatch(name -> name.equals("debian") || name.equals("ubuntu"));
    }
}
