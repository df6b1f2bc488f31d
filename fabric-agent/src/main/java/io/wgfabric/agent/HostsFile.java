package io.wgfabric.agent;

import io.wgfabric.api.Address;
import io.wgfabric.api.DnsRecord;
import io.wgfabric.api.DnsSettings;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Puts the names of all nodes into this host's file of names, {@code /etc/hosts} (hosts(5)): every program finds them
 * there, also while no manager and no agent runs. They are put at its end, so the host's own lines win, and all else in
 * it stays as it is. Level-triggered. Used by one thread.
 */
final class HostsFile {
    private static final Logger LOGGER = System.getLogger(HostsFile.class.getName());
    static final Path USUAL = Path.of("/etc/hosts");

    private static final Path NAMESPACES = Path.of("/run/netns");
    private static final String INODE = "unix:ino";

    /** The size above which the file is not changed; 100,000 nodes need some 10 MB. */
    private static final long MAX_BYTES = 64 << 20;

    private final Path file;
    private final String begin;
    private final String end;
    private final boolean shared;
    private @Nullable Netmap kept;
    private final IdentityHashMap<Member, String> written = new IdentityHashMap<>();
    private boolean begun;
    private String block = "";
    private @Nullable Seen seen;
    private String said = "";

    /** The time of the last change and the size of the file, as last seen. */
    private record Seen(FileTime changed, long size) {}

    /** @param shared whether it is another machine's file too */
    HostsFile(Path file, String interfaceName, boolean shared) {
        this.file = file;
        this.shared = shared;
        begin = "# The names of the fabric (" + interfaceName + "); its agent changes these lines.\n";
        end = "# End of the names of the fabric (" + interfaceName + ").\n";
    }

    /**
     * Whether this machine's file is another one's too. A network namespace that was made by {@code ip netns} is a
     * machine of its own, and has the file of the host unless somebody gave it another one, which then is a mount.
     */
    static boolean isShared() {
        try (Stream<Path> named = Files.isDirectory(NAMESPACES) ? Files.list(NAMESPACES) : Stream.empty()) {
            Object own = Files.getAttribute(Path.of("/proc/self/ns/net"), INODE);
            for (Path each : named.toList()) {
                if (own.equals(Files.getAttribute(each, INODE))) {
                    return !Files.readString(Path.of("/proc/self/mountinfo")).contains(" " + USUAL + " ");
                }
            }
            return false;
        } catch (IOException | UnsupportedOperationException e) {
            LOGGER.log(
                    Level.WARNING,
                    "whose file " + USUAL + " is cannot be told, so it gets no names: " + e.getMessage());
            return true;
        }
    }

    /** @param netmap the netmap whose nodes have names here; null to remove all names */
    @SuppressWarnings("ReferenceEquality")
    void keep(@Nullable Netmap netmap) {
        if (shared) {
            return;
        }
        if (netmap != kept || !begun) {
            begun = true;
            String before = block;
            if (netmap == null
                    || kept == null
                    || !netmap.dnsOrDefault().equals(kept.dnsOrDefault())
                    || written.size() > 2 * netmap.members().size()) {
                written.clear();
            }
            block = netmap == null ? "" : begin + lines(netmap, written) + end;
            kept = netmap;
            // Most changes of a configuration are about keys.
            seen = block.equals(before) && !block.isEmpty() ? seen : null;
        }
        try {
            if (!Objects.equals(seen, look())) {
                write();
                seen = look();
            }
            said = "";
        } catch (IOException e) {
            String problem = "the names of nodes cannot be put into " + file + ": " + e.getMessage();
            if (!problem.equals(said)) {
                LOGGER.log(Level.WARNING, problem);
            }
            said = problem;
        }
    }

    private Seen look() throws IOException {
        return new Seen(Files.getLastModifiedTime(file), Files.size(file));
    }

    /**
     * Writes the block into the file itself: a container's file cannot be replaced by another one. The text before the
     * block is not touched.
     */
    private void write() throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw new IOException("it is larger than " + (MAX_BYTES >> 20) + " MiB");
        }
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        int from = text.indexOf(begin);
        int closed = from < 0 ? -1 : text.indexOf(end, from);
        String rest = closed < 0 ? "" : text.substring(closed + end.length());
        String before = from < 0 ? text : text.substring(0, from);
        String tail = (before.isEmpty() || before.endsWith("\n") || block.isEmpty() ? "" : "\n") + block + rest;
        if (text.equals(before + tail)) {
            return;
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            ByteBuffer bytes = ByteBuffer.wrap(tail.getBytes(StandardCharsets.ISO_8859_1));
            channel.position(before.length());
            while (bytes.hasRemaining()) {
                int unused = channel.write(bytes);
            }
            channel.truncate(channel.position());
        }
    }

    /**
     * Returns one line for each address. The name with the domain comes first, since that is what a reverse lookup
     * gives.
     */
    static String lines(Netmap netmap) {
        return lines(netmap, new IdentityHashMap<>());
    }

    /** @param known the lines of members in this domain; a delta leaves those that it does not name the same objects */
    private static String lines(Netmap netmap, IdentityHashMap<Member, String> known) {
        DnsSettings dns = netmap.dnsOrDefault();
        StringBuilder lines = new StringBuilder(128 * netmap.members().size());
        for (Member member : netmap.members()) {
            lines.append(known.computeIfAbsent(member, each -> {
                StringBuilder own = new StringBuilder();
                each.addresses()
                        .forEach(address -> line(own, address, each.name().text(), dns));
                return own.toString();
            }));
        }
        for (DnsRecord record : dns.records()) {
            Address own = record.address();
            List<Address> addresses = own != null
                    ? List.of(own)
                    : netmap.members().stream()
                            .filter(member -> member.name().text().equals(record.target()))
                            .flatMap(member -> member.addresses().stream())
                            .toList();
            addresses.forEach(address -> line(lines, address, record.name().text(), dns));
        }
        return lines.toString();
    }

    private static void line(StringBuilder lines, Address address, String name, DnsSettings dns) {
        lines.append(address)
                .append(' ')
                .append(name)
                .append('.')
                .append(dns.domain())
                .append(' ')
                .append(name)
                .append('\n');
    }
}
