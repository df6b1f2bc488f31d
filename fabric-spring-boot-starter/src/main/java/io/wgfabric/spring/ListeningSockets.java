package io.wgfabric.spring;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Lists the TCP sockets on which this process listens, from Linux's {@code /proc}; see proc_net(5). */
final class ListeningSockets {
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
    private static final Path IPV4_TABLE = Path.of("/proc/self/net/tcp");
    private static final Path IPV6_TABLE = Path.of("/proc/self/net/tcp6");

    private static final int LOCAL_ADDRESS_COLUMN = 1;
    private static final int STATE_COLUMN = 3;
    private static final int INODE_COLUMN = 9;
    private static final String LISTEN_STATE = "0A";
    private static final int DIGITS_PER_WORD = 8;

    private ListeningSockets() {}

    static boolean isSupported() {
        return Files.exists(IPV4_TABLE);
    }

    /** Returns their local addresses, or none if the system is not supported. */
    static Set<InetSocketAddress> list() throws IOException {
        Set<InetSocketAddress> addresses = new HashSet<>();
        for (Path table : List.of(IPV4_TABLE, IPV6_TABLE)) {
            if (Files.exists(table)) {
                addOwnListeners(table, addresses);
            }
        }
        return addresses;
    }

    /** A table has the sockets of all processes in the network namespace. */
    private static void addOwnListeners(Path table, Set<InetSocketAddress> addresses) throws IOException {
        Set<String> ownFiles = ownFiles();
        try (var reader = Files.newBufferedReader(table)) {
            for (String line = reader.readLine(); line != null; line = reader.readLine()) {
                String[] columns = line.strip().split(" +", -1);
                if (columns[STATE_COLUMN].equals(LISTEN_STATE)
                        && ownFiles.contains("socket:[" + columns[INODE_COLUMN] + "]")) {
                    addresses.add(parse(columns[LOCAL_ADDRESS_COLUMN]));
                }
            }
        }
    }

    private static Set<String> ownFiles() throws IOException {
        Set<String> targets = new HashSet<>();
        try (var descriptors = Files.newDirectoryStream(DESCRIPTORS)) {
            for (Path descriptor : descriptors) {
                try {
                    targets.add(Files.readSymbolicLink(descriptor).toString());
                } catch (NoSuchFileException e) {
                    // Another thread has closed it.
                }
            }
        }
        return targets;
    }

    /** Parses a hexadecimal {@code ADDRESS:PORT}. The address consists of 32-bit words in the CPU's byte order. */
    private static InetSocketAddress parse(String text) throws UnknownHostException {
        int colon = text.indexOf(':');
        ByteBuffer address = ByteBuffer.allocate(colon / 2).order(ByteOrder.nativeOrder());
        for (int start = 0; start < colon; start += DIGITS_PER_WORD) {
            address.putInt(Integer.parseUnsignedInt(text, start, start + DIGITS_PER_WORD, 16));
        }
        return new InetSocketAddress(
                InetAddress.getByAddress(address.array()), Integer.parseInt(text.substring(colon + 1), 16));
    }
}
