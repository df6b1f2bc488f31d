package io.wgfabric.agent.dns;

import io.wgfabric.api.net.Address;
import io.wgfabric.api.net.DnsRecord;
import io.wgfabric.api.net.DnsSettings;
import io.wgfabric.core.netmap.Netmap;
import io.wgfabric.core.netmap.Netmap.Member;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a block of node names in {@code /etc/hosts}. The names then resolve even when no manager or agent is
 * running; see hosts(5). The block is appended, so the host's own entries take precedence, and the rest of the file is
 * preserved. Level-triggered; not thread-safe.
 */
final class HostsFile {
    private static final Logger LOGGER = System.getLogger(HostsFile.class.getName());
    static final Path DEFAULT_PATH = Path.of("/etc/hosts");

    private static final Path NAMESPACES = Path.of("/run/netns");
    private static final String INODE = "unix:ino";

    /** The maximum size, in bytes, of a hosts file that the agent will modify. 100,000 nodes need about 10 MB. */
    private static final long MAX_BYTES = 64 << 20;

    private final Path file;
    private final String beginMarker;
    private final String endMarker;
    private final boolean shared;
    private @Nullable Netmap lastNetmap;
    private final IdentityHashMap<Member, String> lineCache = new IdentityHashMap<>();
    private boolean initialized;
    private String block = "";
    private @Nullable FileStamp lastStamp;
    private String lastError = "";

    private record FileStamp(FileTime modified, long size) {}

    /** @param shared whether the file is shared with another network namespace, and so must not be changed */
    HostsFile(Path file, String interfaceName, boolean shared) {
        this.file = file;
        this.shared = shared;
        beginMarker = "# The names of the fabric (" + interfaceName + "); its agent changes these lines.\n";
        endMarker = "# End of the names of the fabric (" + interfaceName + ").\n";
    }

    /**
     * Returns whether the hosts file is shared with another network namespace. A namespace created by {@code ip netns}
     * uses the host's file unless a separate one is mounted over it.
     */
    static boolean isShared() {
        try (Stream<Path> namespaces = Files.isDirectory(NAMESPACES) ? Files.list(NAMESPACES) : Stream.empty()) {
            Object ownInode = Files.getAttribute(Path.of("/proc/self/ns/net"), INODE);
            for (Path namespace : namespaces.toList()) {
                if (ownInode.equals(Files.getAttribute(namespace, INODE))) {
                    return !Files.readString(Path.of("/proc/self/mountinfo")).contains(" " + DEFAULT_PATH + " ");
                }
            }
            return false;
        } catch (IOException | UnsupportedOperationException e) {
            String format =
                    "Not updating {0}: cannot determine whether another network namespace shares this file: {1}";
            LOGGER.log(Level.WARNING, format, DEFAULT_PATH, e.getMessage());
            return true;
        }
    }

    /** Updates the node names in the hosts file from the netmap. A null netmap removes the names. */
    @SuppressWarnings("ReferenceEquality")
    void update(@Nullable Netmap netmap) {
        if (shared) {
            return;
        }
        if (netmap != lastNetmap || !initialized) {
            initialized = true;
            String previousBlock = block;
            if (netmap == null
                    || lastNetmap == null
                    || !netmap.dnsOrDefault().equals(lastNetmap.dnsOrDefault())
                    || lineCache.size() > 2 * netmap.members().size()) {
                lineCache.clear();
            }
            block = netmap == null ? "" : beginMarker + lines(netmap, lineCache) + endMarker;
            lastNetmap = netmap;
            // Most netmap changes affect only keys and leave the block unchanged.
            lastStamp = block.equals(previousBlock) && !block.isEmpty() ? lastStamp : null;
        }
        try {
            if (!Objects.equals(lastStamp, stamp())) {
                write();
                lastStamp = stamp();
            }
            lastError = "";
        } catch (IOException e) {
            String message = "Cannot write node names to " + file + ": " + e.getMessage();
            if (!message.equals(lastError)) {
                LOGGER.log(Level.WARNING, message);
            }
            lastError = message;
        }
    }

    private FileStamp stamp() throws IOException {
        return new FileStamp(Files.getLastModifiedTime(file), Files.size(file));
    }

    /** Writes the node names into the hosts file. Edits in place, because a container cannot replace the file. */
    private void write() throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException("hosts file is larger than " + (MAX_BYTES >> 20) + " MiB");
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        int blockStart = text.indexOf(beginMarker);
        int blockEnd = blockStart < 0 ? -1 : text.indexOf(endMarker, blockStart);
        String suffix = "";
        if (blockEnd >= 0) {
            suffix = text.substring(blockEnd + endMarker.length());
        } else if (blockStart >= 0) {
            suffix = withoutNodeNames(text.substring(blockStart + beginMarker.length()));
        }
        String prefix = blockStart < 0 ? text : text.substring(0, blockStart);
        String tail = (prefix.isEmpty() || prefix.endsWith("\n") || block.isEmpty() ? "" : "\n") + block + suffix;
        if (text.equals(prefix + tail)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(tail.getBytes(StandardCharsets.ISO_8859_1));
            channel.position(prefix.length());
            while (bytes.hasRemaining()) {
                int unused = channel.write(bytes);
            }
            channel.truncate(channel.position());
        }
    }

    /**
     * Removes the node name entries from hosts file text. This recovers the host's own lines from a block whose end
     * marker was lost in an interrupted write or an edit.
     */
    private String withoutNodeNames(String text) {
        String domain = (lastNetmap == null ? DnsSettings.DEFAULT : lastNetmap.dnsOrDefault()).domain();
        return text.lines()
                .filter(line -> !line.contains("." + domain + " "))
                .map(line -> line + "\n")
                .collect(Collectors.joining());
    }

    /** Returns one hosts line per address. The fully qualified name comes first, because reverse lookups return it. */
    static String lines(Netmap netmap) {
        return lines(netmap, new IdentityHashMap<>());
    }

    private static String lines(Netmap netmap, IdentityHashMap<Member, String> cache) {
        DnsSettings dns = netmap.dnsOrDefault();
        StringBuilder lines = new StringBuilder(128 * netmap.members().size());
        for (Member member : netmap.members()) {
            lines.append(cache.computeIfAbsent(
                    member, node -> lines(node.addresses(), node.name().text(), dns)));
        }
        for (DnsRecord record : dns.records()) {
            Address value = record.address();
            List<Address> addresses = value != null
                    ? List.of(value)
                    : netmap.members().stream()
                            .filter(member -> member.name().text().equals(record.target()))
                            .flatMap(member -> member.addresses().stream())
                            .toList();
            lines.append(lines(addresses, record.name().text(), dns));
        }
        return lines.toString();
    }

    private static String lines(List<Address> addresses, String name, DnsSettings dns) {
        String names = " " + name + "." + dns.domain() + " " + name + "\n";
        return addresses.stream().map(address -> address + names).collect(Collectors.joining());
    }
}
