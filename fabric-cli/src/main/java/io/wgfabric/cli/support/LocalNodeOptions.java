package io.wgfabric.cli.support;

import io.wgfabric.cli.logging.ConsoleLogging;
import io.wgfabric.protocol.internal.node.LocalNodeStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.Objects;
import java.util.logging.Level;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Options and output streams shared by the commands that act on the local node's data directory. */
public final class LocalNodeOptions {
    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Data directory of the node (env FABRIC_DATA). Default: /var/lib/fabric,"
                    + " or ~/.local/state/fabric for an unprivileged userspace peer.")
    private @Nullable Path dataDir;

    public LocalNodeStore store() {
        return new LocalNodeStore(PeerDataDirectory.find(dataDir));
    }

    public LocalNodeStore newUserspaceStore() throws IOException {
        return new LocalNodeStore(PeerDataDirectory.forUserspaceJoin(dataDir));
    }

    /** Returns the store of this host's agent, which a manager keeps in a subdirectory. */
    public LocalNodeStore agentStore() {
        return new LocalNodeStore(PeerDataDirectory.findAgent(dataDir));
    }

    public PrintWriter out() {
        return Objects.requireNonNull(spec).commandLine().getOut();
    }

    public PrintWriter err() {
        return Objects.requireNonNull(spec).commandLine().getErr();
    }

    public void println(String line) {
        PrintWriter out = out();
        out.println(line);
        out.flush();
    }

    public void progress(String message) {
        ConsoleLogging.printMessage(err(), Level.INFO, "", message, null);
    }
}
