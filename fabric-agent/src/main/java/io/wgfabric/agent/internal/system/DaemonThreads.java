package io.wgfabric.agent.internal.system;

/** Creates the agent's threads, none of which may keep an embedding application from exiting. */
public final class DaemonThreads {
    private DaemonThreads() {}

    public static Thread create(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}
