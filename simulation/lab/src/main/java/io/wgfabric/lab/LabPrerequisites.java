package io.wgfabric.lab;

import io.wgfabric.simulation.TestClusterException;
import io.wgfabric.simulation.internal.machine.DebianPackageInstaller;
import io.wgfabric.simulation.internal.machine.ExternalCommandRunner;
import io.wgfabric.simulation.internal.netns.NamespaceNetwork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Checks whether this host can run the lab in a {@link LabSandbox}. Each diagnosis is one line with a remedy. */
final class LabPrerequisites {
    private static final Path TUN = Path.of("/dev/net/tun");

    /** The sysctls that deny user namespaces to unprivileged users, each with the value that does so. */
    private static final List<Map.Entry<String, String>> RESTRICTIONS = List.of(
            Map.entry("user.max_user_namespaces", "0"),
            Map.entry("kernel.unprivileged_userns_clone", "0"),
            Map.entry("kernel.apparmor_restrict_unprivileged_userns", "1"));

    private final String launcher;
    private final Path sysctlDirectory;

    /** Creates the checks. {@code launcher} is the {@code fabric} command as the remedies should spell it. */
    LabPrerequisites(String launcher, Path sysctlDirectory) {
        this.launcher = launcher;
        this.sysctlDirectory = sysctlDirectory;
    }

    /** Throws if the lab cannot run. As root on Debian, installs missing programs first. */
    void require(Consumer<String> progress) {
        failIf(diagnoseSystem(System.getProperty("os.name", "")));
        boolean root = LabSandbox.isRoot();
        Map<String, String> packages = new HashMap<>(NamespaceNetwork.PACKAGES);
        packages.putAll(Map.of("unshare", "util-linux", "nsenter", "util-linux", "wg", "wireguard-tools"));
        boolean canProbe = ExternalCommandRunner.isInstalled("ip")
                && ExternalCommandRunner.isInstalled("unshare")
                && ExternalCommandRunner.isInstalled("setsid")
                && ExternalCommandRunner.isInstalled("mount");
        if (canProbe) {
            requireSandbox(root);
        }
        // Creating an interface loads the kernel module. If that cannot be tried yet, ask for both in one command.
        boolean kernelWireGuard = canProbe
                && probe("ip", "link", "add", "probe", "type", "wireguard").ok();
        if (!kernelWireGuard && System.getenv(NamespaceNetwork.USERSPACE_VARIABLE) == null) {
            packages.put("wireguard-go", "wireguard-go");
        }
        if (root) {
            DebianPackageInstaller.ensureInstalled(packages, progress);
        }
        failIf(diagnosePrograms(packages));
        if (!canProbe) {
            // The programs have just been installed.
            require(progress);
        } else if (!kernelWireGuard) {
            failIf(diagnoseTun(Files.exists(TUN), Files.isReadable(TUN) && Files.isWritable(TUN)));
        }
    }

    private void requireSandbox(boolean root) {
        ExternalCommandRunner.Result result = probe("ip", "netns", "add", "probe");
        if (!result.ok()) {
            throw new TestClusterException(diagnoseSandbox(root, result.reason()));
        }
    }

    private static ExternalCommandRunner.Result probe(String... command) {
        return ExternalCommandRunner.run(LabSandbox.wrap(List.of(command)).toArray(String[]::new));
    }

    private static void failIf(Optional<String> diagnosis) {
        if (diagnosis.isPresent()) {
            throw new TestClusterException(diagnosis.get());
        }
    }

    static Optional<String> diagnoseSystem(String osName) {
        if (osName.startsWith("Linux")) {
            return Optional.empty();
        }
        return Optional.of("the lab needs Linux network namespaces, which " + osName + " does not have; run it in "
                + (osName.startsWith("Windows") ? "WSL 2 or " : "") + "a Linux virtual machine");
    }

    /** Names the missing programs, given the Debian package of each required one. */
    static Optional<String> diagnosePrograms(Map<String, String> packages) {
        List<String> missing = packages.keySet().stream()
                .filter(program -> !ExternalCommandRunner.isInstalled(program))
                .sorted()
                .toList();
        if (missing.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("the lab needs " + String.join(", ", missing)
                + "; on Debian or Ubuntu, run 'sudo apt-get install --no-install-recommends "
                + missing.stream().map(packages::get).distinct().collect(Collectors.joining(" ")) + "'");
    }

    String diagnoseSandbox(boolean root, String error) {
        if (root) {
            return "cannot create the lab's namespaces (" + error + "); run it outside a container, or run '" + launcher
                    + " lab --engine docker'";
        }
        String cause = RESTRICTIONS.stream()
                .filter(restriction -> restriction.getValue().equals(readSysctl(restriction.getKey())))
                .map(restriction -> "this system restricts user namespaces (" + restriction + ")")
                .findFirst()
                .orElse("cannot set up a user namespace (" + error + ")");
        return cause + "; run 'sudo " + launcher + " lab'";
    }

    Optional<String> diagnoseTun(boolean exists, boolean accessible) {
        String cause = "the kernel has no WireGuard, and wireguard-go ";
        if (!exists) {
            return Optional.of(
                    cause + "needs " + TUN + "; run 'sudo modprobe tun', or start your container with --device " + TUN);
        }
        return accessible
                ? Optional.empty()
                : Optional.of(cause + "may not open " + TUN + "; run 'sudo " + launcher + " lab'");
    }

    /** Returns the value of a sysctl, or an empty string if the kernel does not have it. */
    private String readSysctl(String name) {
        try {
            // Files.readString starts with a partial read, which the kernel does not support for a sysctl.
            return String.join("", Files.readAllLines(sysctlDirectory.resolve(name.replace('.', '/'))));
        } catch (IOException e) {
            return "";
        }
    }
}
