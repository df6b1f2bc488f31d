package io.wgfabric.simulation.machine;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** Installs the programs that a lab needs from Debian's packages. */
public final class Packages {
    private static final Duration INSTALL_LIMIT = Duration.ofMinutes(10);

    private Packages() {}

    /**
     * Installs the programs that are missing.
     *
     * @param packages the name of Debian's package for each program
     * @param say gets a line about what is installed
     * @throws LabException that names what to install, where that cannot be done here
     */
    public static void provide(Map<String, String> packages, Consumer<String> say) {
        List<String> missing = packages.keySet().stream()
                .filter(program -> !Shell.has(program))
                .map(packages::get)
                .sorted()
                .toList();
        if (missing.isEmpty()) {
            return;
        }
        String names = String.join(" ", missing);
        if (!Shell.has("apt-get") || !isDebian(Trees.read(Path.of("/etc/os-release"), 0))) {
            throw new LabException(
                    "the lab needs more programs: install " + names + " (names as in Debian), then run it again");
        }
        say.accept("installing with apt-get: " + names);
        List<String> install = Shell.words(
                "install",
                "-q",
                "-y",
                "--no-install-recommends",
                missing.stream().map(Packages::newest).toList());
        if (!apt(install).ok()) {
            // The lists of a fresh machine are empty or old.
            apt(List.of("update", "-q"));
            Shell.require(apt(install), Shell.words("apt-get", install));
        }
    }

    /** Asks for the newest wireguard-go that the system's sources have: Debian's backports are not taken unasked. */
    private static String newest(String name) {
        String[] first = name.equals("wireguard-go")
                ? Shell.run("apt-cache", "madison", name).out().split("\\|", -1)
                : new String[0];
        return first.length > 1 ? name + "=" + first[1].strip() : name;
    }

    private static Shell.Result apt(List<String> arguments) {
        List<String> command = new ArrayList<>(List.of("apt-get", "-o", "DPkg::Lock::Timeout=120"));
        command.addAll(arguments);
        return Shell.run(INSTALL_LIMIT, Map.of("DEBIAN_FRONTEND", "noninteractive"), command);
    }

    /** Returns whether this is the {@code os-release} of Debian or of something made from it, see os-release(5). */
    public static boolean isDebian(String osRelease) {
        return osRelease
                .lines()
                .filter(line -> line.startsWith("ID=") || line.startsWith("ID_LIKE="))
                .map(line -> line.substring(line.indexOf('=') + 1).replace("\"", ""))
                .flatMap(value -> List.of(value.split(" ", -1)).stream())
                .anyMatch(name -> name.equals("debian") || name.equals("ubuntu"));
    }
}
