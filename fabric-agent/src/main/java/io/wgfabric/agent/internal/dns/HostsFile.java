package io.wgfabric.agent.internal.dns;

import io.wgfabric.agent.internal.system.PrivilegedHelper;
import io.wgfabric.api.common.Bytes;
import io.wgfabric.api.internal.state.DnsSettings;
import io.wgfabric.api.net.Address;
import io.wgfabric.protocol.internal.storage.FileErrors;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a block of node names in {@code /etc/hosts}. The names then resolve even when no manager or agent is
 * running; see hosts(5). The rest of the file is preserved. Level-triggered; not thread-safe.
 */
final class HostsFile {
    private static final Logger LOGGER = System.getLogger(HostsFile.class.getName());
    static final Path DEFAULT_PATH = Path.of("/etc/hosts");

    private static final Path NAMESPACES = Path.of("/run/netns");
    private static final String INODE = "unix:ino";
    private static final Pattern WHITESPACE = Pattern.compile("\\s+");

    /** The maximum size, in bytes, of a hosts file that the agent will modify. 100,000 nodes need about 10 MB. */
    private static final long MAX_BYTES = 64 << 20;

    private final Path file;
    private final String beginMarker;
    private final String endMarker;
    private final boolean shared;
    private String domain = DnsSettings.DEFAULT.domain();
    private List<Entry> entries = List.of();
    private Map<Entry, String> lineCache = Map.of();
    private Set<String> hostNames = Set.of();
    private @Nullable FileStamp readStamp;
    private @Nullable FileStamp writtenStamp;
    private String lastError = "";

    /** Space-separated names and their addresses. Each address gets one line. */
    record Entry(List<Address> addresses, String names) {
        private String lines() {
            return addresses.stream()
                    .map(address -> address + " " + names + "\n")
                    .collect(Collectors.joining());
        }
    }

    private record FileStamp(@Nullable Object inode, FileTime modified, long size) {}

    /** The text of the file, and its parts before, between and after the markers. */
    private record Contents(String text, String prefix, String block, String suffix) {}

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
            LOGGER.log(Level.WARNING, format, DEFAULT_PATH, FileErrors.describe(e));
            return true;
        }
    }

    /** Sets the cluster domain, which identifies the lines of a block that has no end marker. */
    void setDomain(String clusterDomain) {
        domain = clusterDomain;
    }

    /** Returns the names that the file defines outside the block, in lower case. */
    Set<String> hostNames() {
        try {
            FileStamp stamp = stamp();
            if (!stamp.equals(readStamp)) {
                Contents contents = read();
                hostNames = names(contents.prefix() + contents.suffix());
                readStamp = stamp;
            }
        } catch (IOException e) {
            warn(e);
        }
        return hostNames;
    }

    /** Returns the names in the block. */
    Set<String> publishedNames() {
        try {
            return names(read().block());
        } catch (IOException e) {
            warn(e);
            return Set.of();
        }
    }

    /** Returns the names in hosts lines. It skips those of ad-blocking lists, which can be very long. */
    private static Set<String> names(String lines) {
        return lines.lines()
                .flatMap(line -> WHITESPACE
                        .splitAsStream(line.split("#", 2)[0].strip())
                        .skip(1)
                        .filter(name -> !line.startsWith("0.0.0.0") || !name.contains(".")))
                .map(name -> name.toLowerCase(Locale.ROOT))
                .collect(Collectors.toSet());
    }

    /** Replaces the entries of the block. Without entries, the block is removed. */
    void update(List<Entry> desired) {
        // Most netmap changes affect only keys and leave the entries unchanged.
        writtenStamp = desired.equals(entries) ? writtenStamp : null;
        entries = desired;
        try {
            FileStamp stamp = stamp();
            if (!stamp.equals(writtenStamp)) {
                write(read(), render());
                // After a write, the next call reads the file again and so notices a concurrent change.
                writtenStamp = stamp;
            }
            lastError = "";
        } catch (IOException e) {
            warn(e);
        }
    }

    /** Removes the lines of the block that define one of the given names. */
    void remove(Collection<String> names) {
        try {
            Contents contents = read();
            write(contents, filter(contents.block(), line -> Collections.disjoint(names(line), names)));
        } catch (IOException e) {
            warn(e);
        }
    }

    private String render() {
        Map<Entry, String> lines = new LinkedHashMap<>();
        entries.forEach(entry -> lines.put(entry, Objects.requireNonNullElseGet(lineCache.get(entry), entry::lines)));
        lineCache = lines;
        return String.join("", lines.values());
    }

    private void warn(IOException e) {
        String message = "Cannot write node names to " + file + ": " + FileErrors.reason(e);
        if (!shared && !message.equals(lastError)) {
            LOGGER.log(Level.WARNING, message);
        }
        lastError = message;
    }

    private FileStamp stamp() throws IOException {
        BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
        return new FileStamp(attributes.fileKey(), attributes.lastModifiedTime(), attributes.size());
    }

    private Contents read() throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException("hosts file is larger than " + (MAX_BYTES >> 20) + " MiB");
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        int start = text.indexOf(beginMarker);
        if (start < 0) {
            return new Contents(text, text, "", "");
        }
        String prefix = text.substring(0, start);
        String tail = text.substring(start + beginMarker.length());
        int end = tail.indexOf(endMarker);
        if (end >= 0) {
            return new Contents(text, prefix, tail.substring(0, end), tail.substring(end + endMarker.length()));
        }
        // The end marker was lost in an interrupted write or an edit. Keep the host's own lines.
        Predicate<String> inBlock = line -> (line + " ").contains("." + domain + " ");
        return new Contents(text, prefix, filter(tail, inBlock), filter(tail, inBlock.negate()));
    }

    private static String filter(String lines, Predicate<String> predicate) {
        return lines.lines().filter(predicate).map(line -> line + "\n").collect(Collectors.joining());
    }

    /** Replaces the block. Edits in place, because a container cannot replace the file. */
    private void write(Contents contents, String lines) throws IOException {
        String prefix = contents.prefix();
        String separator = prefix.isEmpty() || prefix.endsWith("\n") ? "" : "\n";
        String text = prefix + (lines.isEmpty() ? "" : separator + beginMarker + lines + endMarker) + contents.suffix();
        if (shared || text.equals(contents.text())) {
            return;
        }
        byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
        if (PrivilegedHelper.isConfigured()) {
            byte[] previous = contents.text().getBytes(StandardCharsets.ISO_8859_1);
            PrivilegedHelper.request(
                    "write-hosts " + Bytes.sha256(previous).hex() + " "
                            + Bytes.sha256(bytes).hex(),
                    bytes);
            return;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer tail = ByteBuffer.wrap(bytes).position(prefix.length());
            channel.position(prefix.length());
            while (tail.hasRemaining()) {
                int unused = channel.write(tail);
            }
            channel.truncate(channel.position());
        }
    }
}
