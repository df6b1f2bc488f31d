package io.wgfabric.manager;

import java.util.List;
import java.util.stream.Collectors;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;

/**
 * Checks that JGroups may use reflection on jgroups-raft. On the module path, only a JVM option can allow that (see
 * findings/jgroups-raft-needs-opened-packages.sh).
 */
final class ModulePathChecker {
    private static final List<String> PACKAGES =
            List.of("org.jgroups.protocols.raft", "org.jgroups.protocols.raft.election");

    private ModulePathChecker() {}

    /** @throws IllegalStateException if JVM options are missing; the message lists them */
    static void requireOpenPackages() {
        Module raft = RAFT.class.getModule();
        Module jgroups = JChannel.class.getModule();
        String options = PACKAGES.stream()
                .filter(name -> !raft.isOpen(name, jgroups))
                .map(name -> "--add-opens " + raft.getName() + "/" + name + "=" + jgroups.getName())
                .collect(Collectors.joining(" "));
        if (!options.isEmpty()) {
            throw new IllegalStateException(
                    "JGroups cannot access jgroups-raft on the module path; start java with " + options);
        }
    }
}
