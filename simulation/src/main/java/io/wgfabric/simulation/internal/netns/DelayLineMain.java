package io.wgfabric.simulation.internal.netns;

import com.sun.jna.Native;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * The process of a {@link DelayLine}. It copies Ethernet frames between the two interfaces in its arguments, in order. Each
 * line of input sets {@code DELAY_MICROSECONDS JITTER_MICROSECONDS MTU}, and is confirmed with one byte of output.
 */
@SuppressWarnings("SystemOut")
public final class DelayLineMain {
    // See packet(7).
    private static final short AF_PACKET = 17;
    private static final int SOCK_RAW = 3;
    private static final short ETH_P_ALL = 3;
    private static final int SOCKADDR_LL_BYTES = 20;
    private static final int SOL_SOCKET = 1;
    private static final int SO_RCVBUFFORCE = 33;

    private static final int RECEIVE_BUFFER_BYTES = 8 << 20;
    private static final int MAX_FRAME_BYTES = 2_048;
    private static final int MAX_QUEUED_FRAMES = 16_384;
    private static final int ETHERNET_HEADER_BYTES = 14;
    private static final short IPV4 = 0x0800;
    private static final short IPV6 = (short) 0x86dd;
    private static final int IPV4_FRAGMENT_BITS = 0x3fff;
    private static final int IPV6_FRAGMENT_HEADER = 44;

    private record Settings(long delayMicros, long jitterMicros, int mtu) {}

    private record Frame(ByteBuffer bytes, long dueNanos) {}

    private volatile Settings settings = new Settings(0, 0, DelayLine.FULL_MTU);

    private DelayLineMain() {}

    public static void main(String[] interfaces) throws IOException {
        Native.register(DelayLineMain.class, "c");
        var line = new DelayLineMain();
        int first = open(interfaces[0]);
        int second = open(interfaces[1]);
        line.connect(first, second);
        line.connect(second, first);
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII))
                .lines()
                .forEach(text -> {
                    String[] words = text.split(" ", -1);
                    line.settings = new Settings(
                            Long.parseLong(words[0]), Long.parseLong(words[1]), Integer.parseInt(words[2]));
                    System.out.println();
                });
        System.exit(0);
    }

    private static int open(String name) throws IOException {
        int socket = socket(AF_PACKET, SOCK_RAW, 0);
        ByteBuffer address = ByteBuffer.allocate(SOCKADDR_LL_BYTES)
                .putShort(2, ETH_P_ALL)
                .order(ByteOrder.nativeOrder())
                .putShort(0, AF_PACKET)
                .putInt(4, if_nametoindex(name));
        if (bind(socket, address.array(), SOCKADDR_LL_BYTES) < 0
                || setsockopt(socket, SOL_SOCKET, SO_RCVBUFFORCE, new int[] {RECEIVE_BUFFER_BYTES}, Integer.BYTES)
                        < 0) {
            throw new IOException("cannot capture on " + name + ": errno " + Native.getLastError());
        }
        return socket;
    }

    private void connect(int from, int to) {
        BlockingQueue<Frame> queue = new ArrayBlockingQueue<>(MAX_QUEUED_FRAMES);
        new Thread(() -> receive(from, queue)).start();
        new Thread(() -> send(queue, to)).start();
    }

    private void receive(int socket, BlockingQueue<Frame> queue) {
        ByteBuffer frame = ByteBuffer.allocate(MAX_FRAME_BYTES);
        for (int length; (length = (int) read(socket, frame.array(), MAX_FRAME_BYTES)) >= 0; ) {
            Settings current = settings;
            if (current.mtu() == DelayLine.FULL_MTU
                    || (length - ETHERNET_HEADER_BYTES <= current.mtu() && !isFragment(frame))) {
                long micros =
                        current.delayMicros() + ThreadLocalRandom.current().nextLong(current.jitterMicros() + 1);
                var unused = queue.offer(new Frame(
                        ByteBuffer.wrap(Arrays.copyOf(frame.array(), length)), System.nanoTime() + 1_000 * micros));
            }
        }
    }

    private static boolean isFragment(ByteBuffer frame) {
        return switch (frame.getShort(ETHERNET_HEADER_BYTES - 2)) {
            case IPV4 -> (frame.getShort(ETHERNET_HEADER_BYTES + 6) & IPV4_FRAGMENT_BITS) != 0;
            case IPV6 -> frame.get(ETHERNET_HEADER_BYTES + 6) == IPV6_FRAGMENT_HEADER;
            default -> false;
        };
    }

    private static void send(BlockingQueue<Frame> queue, int socket) {
        try {
            while (true) {
                Frame frame = queue.take();
                TimeUnit.NANOSECONDS.sleep(frame.dueNanos() - System.nanoTime());
                var unused = write(socket, frame.bytes().array(), frame.bytes().limit());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static native int if_nametoindex(String name);

    private static native int socket(int domain, int type, int protocol);

    private static native int bind(int socket, byte[] address, int length);

    private static native int setsockopt(int socket, int level, int option, int[] value, int length);

    private static native long read(int socket, byte[] buffer, long length);

    private static native long write(int socket, byte[] buffer, long length);
}
