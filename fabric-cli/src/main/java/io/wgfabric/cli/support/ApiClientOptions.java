package io.wgfabric.cli.support;

import io.wgfabric.api.Fabric;
import io.wgfabric.client.internal.identity.CredentialFileConnection;
import io.wgfabric.client.internal.rest.HttpTransport;
import io.wgfabric.manager.internal.oidc.SignInMessages.SignInLink;
import io.wgfabric.manager.internal.server.ManagerApiClientFactory;
import io.wgfabric.protocol.internal.client.ControlPlaneClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The command-line options for connecting to a cluster's API. Also provides the API client. */
public final class ApiClientOptions {
    private static final String DEFAULT_DATA_DIR = "/var/lib/fabric";

    private static final String STALE_WARNING =
            "fabric: warning: this response may be stale because a quorum of managers did not confirm it";

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    private boolean warned;

    @Option(
            names = "--context",
            paramLabel = "FILE",
            description = "API credential file, e.g. operator.json, or the name of a saved credential."
                    + " Default: $FABRIC_CONTEXT, or the one chosen with 'fabric context use'.")
    private @Nullable String context;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "Data directory of a manager on this host (env FABRIC_DATA). Default: " + DEFAULT_DATA_DIR + ".")
    private @Nullable Path dataDir;

    private @Nullable ControlPlaneClient sharedClient;

    /** Sends all requests through the given client, ignoring this process's environment. */
    public void useClient(ControlPlaneClient client) {
        sharedClient = client;
    }

    public Fabric api() throws IOException {
        return CliFabric.connect(connection(), this::warnStale);
    }

    public SignInLink createSignInLink() throws IOException {
        return CliFabric.createSignInLink(connection());
    }

    private HttpTransport.Connection connection() throws IOException {
        Path file = operatorFile();
        if (file == null) {
            ControlPlaneClient client =
                    sharedClient == null ? ManagerApiClientFactory.forDataDirectory(dataDir()) : sharedClient;
            return () -> client;
        }
        try {
            return new CredentialFileConnection(file);
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the operator credential file. Null means that the data directory's credential is used. */
    public @Nullable Path operatorFile() throws IOException {
        return sharedClient == null ? operatorFile(context, dataDir) : null;
    }

    /** Resolves the operator credential file. Precedence: command line, environment, current context. */
    public static @Nullable Path operatorFile(@Nullable String context, @Nullable Path dataDir) throws IOException {
        CliContextStore contexts = CliContextStore.forCurrentUser();
        if (context != null) {
            return contexts.resolve(context);
        }
        if (dataDir != null) {
            return null;
        }
        String fromEnvironment = System.getenv("FABRIC_CONTEXT");
        if (fromEnvironment != null && !fromEnvironment.isEmpty()) {
            return contexts.resolve(fromEnvironment);
        }
        return System.getenv("FABRIC_DATA") == null ? contexts.currentFile().orElse(null) : null;
    }

    public boolean hasExplicitContext() {
        return context != null;
    }

    public Path dataDir() {
        return resolveDataDir(dataDir);
    }

    /** Like {@link #dataDir}, but also finds this user's userspace peer. */
    public Path nodeDataDir() {
        return PeerDataDirectory.find(dataDir);
    }

    public static Path resolveDataDir(@Nullable Path explicit) {
        if (explicit != null) {
            return explicit;
        }
        String fromEnvironment = System.getenv("FABRIC_DATA");
        return Path.of(fromEnvironment == null ? DEFAULT_DATA_DIR : fromEnvironment);
    }

    /**
     * Warns that a response may be out of date. Prints to standard error, at most once, for responses that no quorum
     * confirmed.
     */
    private void warnStale() {
        if (spec != null && !warned) {
            warned = true;
            spec.commandLine().getErr().println(STALE_WARNING);
            spec.commandLine().getErr().flush();
        }
    }
}
