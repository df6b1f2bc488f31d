package io.wgfabric.agent;

import io.wgfabric.agent.wireguard.Forwarding;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Prefix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node's folder that is about the host: what its administrator chose, and what the agent changed there. A
 * configuration changes nothing of that. As thread-safe as single files are.
 */
public final class HostMemory {
    static final String EXIT = "exit.json";
    static final String FORWARDING = "forwarding.json";
    static final String OUTSIDE = "outside.json";
    static final String NAMED = "names.json";
    static final String OFFERED = "offered.json";
    private static final Path BOOT = Path.of("/proc/sys/kernel/random/boot_id");

    private final NodeStore store;

    HostMemory(NodeStore store) {
        this.store = store;
    }

    /**
     * The exit node that this machine uses.
     *
     * @param node null for none any more
     */
    record Exit(@Nullable NodeId node) {}

    private record Offered(List<Prefix> networks) {}

    private record Outside(String why) {}

    private record Named(boolean on) {}

    /** @param boot the id of the boot in which this was done; after the next boot the kernel knows nothing of it */
    private record Opened(String boot, Set<String> families) {}

    /** Returns the last choice of an exit node; empty if there never was one. */
    Optional<Exit> exit() throws IOException {
        try {
            return Optional.of(store.read(EXIT, Exit.class));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    void saveExit(Exit exit) throws IOException {
        store.write(EXIT, exit);
    }

    /**
     * The networks behind this machine that its administrator offers. The agent forwards to no other, whatever a
     * configuration says.
     */
    List<Prefix> offered() throws IOException {
        try {
            return store.read(OFFERED, Offered.class).networks();
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }

    /** @param networks the networks that are offered from now on, and no others */
    public void saveOffered(List<Prefix> networks) throws IOException {
        store.write(OFFERED, new Offered(List.copyOf(networks)));
    }

    /** Whether the names of nodes stand in this host's file of names. */
    boolean named() throws IOException {
        try {
            return store.read(NAMED, Named.class).on();
        } catch (NoSuchFileException e) {
            return true;
        }
    }

    public void saveNamed(boolean on) throws IOException {
        store.write(NAMED, new Named(on));
    }

    /** Returns a number that is another one after the administrator has chosen an exit node, networks or names. */
    long choices() {
        long changed = 0;
        for (String file : List.of(EXIT, OFFERED, NAMED)) {
            changed += store.folder().resolve(file).toFile().lastModified();
        }
        return changed;
    }

    /** Returns why this node has no tunnels now though it is a member; empty if it has them. */
    Optional<String> outside() throws IOException {
        try {
            return Optional.of(store.read(OUTSIDE, Outside.class).why());
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** @param why null once it is let in again */
    void saveOutside(@Nullable String why) throws IOException {
        if (why == null) {
            store.delete(OUTSIDE);
        } else if (!why.equals(outside().orElse(null))) {
            store.write(OUTSIDE, new Outside(why));
        }
    }

    /** Returns the memory of what the agent has this host forward; see {@link Forwarding.Memory}. */
    Forwarding.Memory forwarding() {
        return new Forwarding.Memory() {
            @Override
            public Set<String> opened() throws IOException {
                try {
                    Opened last = store.read(FORWARDING, Opened.class);
                    return last.boot().equals(boot()) ? last.families() : Set.of();
                } catch (NoSuchFileException e) {
                    return Set.of();
                }
            }

            @Override
            public void opened(Set<String> families) throws IOException {
                store.write(FORWARDING, new Opened(boot(), Set.copyOf(families)));
            }
        };
    }

    private static String boot() throws IOException {
        return Files.exists(BOOT) ? Files.readString(BOOT).strip() : "";
    }
}
