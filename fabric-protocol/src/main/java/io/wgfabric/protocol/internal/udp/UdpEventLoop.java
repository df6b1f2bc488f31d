package io.wgfabric.protocol.internal.udp;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollEventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One thread that serves {@link UdpSocket}s and timers. State that only its callbacks touch needs no locks. Thread-safe.
 *
 * <p>It uses Netty's native epoll transport where that loads, because the JDK's sockets take one system call per
 * datagram. Elsewhere it falls back to those.
 */
public final class UdpEventLoop implements Executor, AutoCloseable {
    private static final Logger LOGGER = System.getLogger(UdpEventLoop.class.getName());

    private static final long CLOSE_TIMEOUT_SECONDS = 2;

    private final boolean isNative;
    private final EventLoopGroup group;
    private final EventLoop loop;

    public UdpEventLoop(String threadName) {
        this(threadName, Epoll.isAvailable());
    }

    /** Creates a loop that does without the native transport if the JVM would warn about loading it (JEP 472). */
    public static UdpEventLoop withoutWarnings(String threadName) {
        // Netty loads its libraries from the module of this class.
        Module loader = DefaultThreadFactory.class.getModule();
        // The native executable has native access, but lacks the API that tells.
        boolean isExecutable = System.getProperty("org.graalvm.nativeimage.imagecode") != null;
        return new UdpEventLoop(threadName, (isExecutable || loader.isNativeAccessEnabled()) && Epoll.isAvailable());
    }

    @SuppressWarnings("deprecation") // Netty 4.1, which an application may choose, has only these groups.
    UdpEventLoop(String threadName, boolean isNative) {
        this.isNative = isNative;
        var threads = new DefaultThreadFactory(threadName, true, Thread.NORM_PRIORITY);
        // A conditional expression would make the class file name the groups' superclass, which Netty 4.1 lacks.
        if (isNative) {
            group = new EpollEventLoopGroup(1, threads);
        } else {
            group = new NioEventLoopGroup(1, threads);
        }
        loop = group.next();
    }

    /** Returns the time on a monotonic clock. */
    public static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    /** Loads the native transport and opens a socket in advance, so that the first loop starts quickly. */
    public static void warmUp() {
        try (var loop = new UdpEventLoop("fabric-preload")) {
            var unused = loop.netty()
                    .submit(() -> UdpSocket.bind(
                            loop,
                            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                            (socket, datagram, sender) -> {}))
                    .awaitUninterruptibly();
        }
    }

    boolean isNative() {
        return isNative;
    }

    EventLoop netty() {
        return loop;
    }

    /** Runs a task on the loop. Does nothing once the loop is closed. */
    @Override
    public void execute(Runnable task) {
        try {
            loop.execute(task);
        } catch (RejectedExecutionException e) {
            LOGGER.log(Level.DEBUG, "Discarding a task: the event loop is closed");
        }
    }

    /**
     * Runs a task on the loop and waits for its result. Must not be called from the loop.
     *
     * @throws RejectedExecutionException if the loop is closed
     */
    public <T> T call(Callable<T> task) {
        return loop.submit(task).syncUninterruptibly().getNow();
    }

    /** Returns a timer that runs the task on the loop. */
    public Timer newTimer(Runnable task) {
        return new Timer(task);
    }

    /** Closes all sockets and stops the thread. */
    @Override
    public void close() {
        group.shutdownGracefully(0, CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .awaitUninterruptibly(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    /** A one-shot timer that can be rescheduled. Confined to the loop. */
    public final class Timer {
        private final Runnable task;
        private @Nullable Future<?> pending;

        private Timer(Runnable task) {
            this.task = task;
        }

        /** Runs the task after the delay, instead of at any time scheduled before. */
        public void schedule(long delayMillis) {
            cancel();
            if (!loop.isShuttingDown()) {
                pending = loop.schedule(this::run, delayMillis, TimeUnit.MILLISECONDS);
            }
        }

        public void cancel() {
            if (pending != null) {
                pending.cancel(false);
                pending = null;
            }
        }

        private void run() {
            pending = null;
            try {
                task.run();
            } catch (RuntimeException e) {
                LOGGER.log(Level.ERROR, "A timer task failed", e);
            }
        }
    }
}
