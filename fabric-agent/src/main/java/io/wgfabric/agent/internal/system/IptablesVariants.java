package io.wgfabric.agent.internal.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the iptables commands that show this host's rules. The legacy and the nft variant keep separate rules, and the
 * kernel applies both. A program that brings its own iptables may therefore use another one than the host's default.
 */
public final class IptablesVariants {
    private IptablesVariants() {}

    /** Returns one installed command for each variant and address family, preferably the default one. */
    public static List<String> inUse() {
        List<String> commands = new ArrayList<>();
        for (String family : List.of("ip", "ip6")) {
            String command = family + "tables";
            List<String> candidates = new ArrayList<>(List.of(command, command + "-nft"));
            // Listing the legacy table would load it, which adds its hooks to the path of every packet.
            if (isLegacyTableLoaded(family)) {
                candidates.add(command + "-legacy");
            }
            Set<Path> programs = new HashSet<>();
            for (String candidate : candidates) {
                Path path = ProcessRunner.locate(candidate);
                if (path != null && programs.add(resolveLinks(path))) {
                    commands.add(candidate);
                }
            }
        }
        return commands;
    }

    /** Returns false unless this process is root. Other users cannot change the legacy tables either. */
    private static boolean isLegacyTableLoaded(String family) {
        try {
            return Files.readAllLines(Path.of("/proc/net", family + "_tables_names"))
                    .contains("filter");
        } catch (IOException e) {
            return false;
        }
    }

    private static Path resolveLinks(Path path) {
        try {
            return path.toRealPath();
        } catch (IOException e) {
            return path;
        }
    }
}
