package io.wgfabric.peer.internal.proxy;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** Blocking work on sockets. A failure affects only those sockets, so it is merely logged. */
interface SocketTask {
    Logger LOGGER = System.getLogger(SocketTask.class.getName());

    void run() throws IOException;

    /** Runs a task on a new thread. A pooled thread would keep the direct buffers that the JDK caches for it. */
    static void start(SocketTask task) throws IOException {
        Thread thread = Thread.ofPlatform()
                .daemon()
                .name("fabric-proxy")
                .stackSize(ProxyLimits.STACK_BYTES)
                .inheritInheritableThreadLocals(false)
                .unstarted(() -> runQuietly(task));
        thread.setContextClassLoader(SocketTask.class.getClassLoader());
        try {
            thread.start();
        } catch (OutOfMemoryError e) {
            throw new IOException("cannot start a thread; raise the limit on processes", e);
        }
    }

    static void runQuietly(SocketTask task) {
        try {
            task.run();
        } catch (IOException e) {
            LOGGER.log(Level.DEBUG, "Proxy connection failed: {0}", e.toString());
        }
    }
}
