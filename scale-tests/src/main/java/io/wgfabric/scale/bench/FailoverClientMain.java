package io.wgfabric.scale.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Runs a {@link FailoverBenchmarkClient} in a child process. It sends one request at a time, pausing 10 ms between
 * requests. Reads the commands {@code prefer MEMBER}, {@code go} and {@code stop} from standard input. Prints the
 * {@link System#nanoTime} of each acknowledgment; on Linux, all processes share that clock.
 */
public final class FailoverClientMain {
    private static final long THINK_TIME_MILLIS = 10;

    private final FailoverBenchmarkClient failoverClient;
    private final PrintStream out;
    private volatile boolean running;
    private int preferredMember = -1;

    private FailoverClientMain(FailoverBenchmarkClient failoverClient, PrintStream out) {
        this.failoverClient = failoverClient;
        this.out = out;
    }

    /** Runs the client. The arguments are {@code join TOKEN}, or {@code put} followed by etcd addresses. */
    public static void main(String[] arguments) throws IOException {
        List<String> clientArguments = Arrays.asList(arguments).subList(1, arguments.length);
        FailoverBenchmarkClient failoverClient = arguments[0].equals("join")
                ? new FailoverBenchmarkClient.JoinFailoverClient(clientArguments.get(0))
                : new FailoverBenchmarkClient.EtcdFailoverClient(clientArguments);
        FailoverClientMain driver = new FailoverClientMain(failoverClient, System.out);
        Thread requestThread = new Thread(driver::run, "requests");
        requestThread.setDaemon(true);
        requestThread.start();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            driver.handleCommand(line);
        }
        System.exit(0);
    }

    private synchronized void handleCommand(String command) {
        if (command.startsWith("prefer ")) {
            preferredMember = Integer.parseInt(command.substring("prefer ".length()));
        } else {
            running = command.equals("go");
            notifyAll();
        }
    }

    /** Blocks while the client is paused. Returns the index of the member to try first, or -1 for no change. */
    private synchronized int awaitRunning() throws InterruptedException {
        while (!running) {
            wait();
        }
        int member = preferredMember;
        preferredMember = -1;
        return member;
    }

    private void run() {
        try {
            while (true) {
                int member = awaitRunning();
                if (member >= 0) {
                    failoverClient.prefer(member);
                }
                failoverClient.sendRequest();
                out.println(System.nanoTime());
                out.flush();
                Thread.sleep(THINK_TIME_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException e) {
            e.printStackTrace();
            Runtime.getRuntime().halt(1); // the parent process notices that the output has stopped
        }
    }
}
