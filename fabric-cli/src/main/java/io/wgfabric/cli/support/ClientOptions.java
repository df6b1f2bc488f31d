package io.wgfabric.cli.support;

import io.wgfabric.agent.client.ControlClient;
import io.wgfabric.agent.client.ControlException;
import io.wgfabric.core.codec.Json;
import io.wgfabric.manager.server.ManagerClients;
import java.io.IOException;
import java.io.InputStream;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;

/**
 * Options that select a cluster and a credential, and the API client that uses them. Any manager may serve a request.
 */
public final class ClientOptions {
    private static final String DEFAULT_DATA_DIR = "/var/lib/fabric";

    private static final String STALE_WARNING =
            "fabric: warning: this response may be stale because a quorum of managers did not confirm it";

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    private boolean warned;

    @Option(
            names = "--context",
            paramLabel = "FILE",
            description = "Operator credential file, e.g. the first manager's operator.json, or a name from"
                    + " 'fabric context list' (env FABRIC_CONTEXT). Default: the current context.")
    private @Nullable String context;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "Data directory of a manager on this host (env FABRIC_DATA). Default: " + DEFAULT_DATA_DIR + ".")
    private @Nullable Path dataDir;

    /** The client of the manager process that hosts this command; null if the command runs in its own process. */
    private @Nullable ControlClient sharedClient;

    /** Sends all requests through the given client, ignoring this process's environment. */
    public void useClient(ControlClient client) {
        sharedClient = client;
    }

    private ControlClient client() throws IOException {
        if (sharedClient != null) {
            return sharedClient;
        }
        Path file = operatorFile();
        return file == null ? ManagerClients.forDataDirectory(dataDir()) : ManagerClients.forOperator(file);
    }

    /** Returns the operator credential file, or null to use the credential in the data directory. */
    public @Nullable Path operatorFile() throws IOException {
        return sharedClient == null ? operatorFile(context, dataDir) : null;
    }

    /** Resolves the operator credential file. Precedence: command line, environment, current context. */
    public static @Nullable Path operatorFile(@Nullable String context, @Nullable Path dataDir) throws IOException {
        ContextStore contexts = ContextStore.forCurrentUser();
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

    /** Returns whether {@code --context} was specified. */
    public boolean hasExplicitContext() {
        return context != null;
    }

    public Path dataDir() {
        return resolveDataDir(dataDir);
    }

    /** Returns the given data directory, or the default if it is null. */
    public static Path resolveDataDir(@Nullable Path explicit) {
        if (explicit != null) {
            return explicit;
        }
        String fromEnvironment = System.getenv("FABRIC_DATA");
        return Path.of(fromEnvironment == null ? DEFAULT_DATA_DIR : fromEnvironment);
    }

    /** @throws ControlException with a one-line message, if the request is rejected or no manager is reachable */
    public JsonNode call(String method, String path, @Nullable Object body) throws IOException {
        return call(client(), method, path, body);
    }

    private JsonNode call(ControlClient client, String method, String path, @Nullable Object body) throws IOException {
        try {
            String response = client.call(method, path, body, String.class);
            JsonNode json = response.isEmpty()
                    ? JsonNodeFactory.instance.objectNode()
                    : Json.mapper().readTree(response);
            warnIfStale(json);
            Path file = operatorFile();
            if (file != null) {
                ManagerClients.updateManagerAddresses(file, client.advertisedManagers());
            }
            return json;
        } catch (ControlException e) {
            if (e.status() == ControlException.UNREACHABLE && e.slug().equals("unreachable")) {
                throw new ControlException(
                        e.status(),
                        e.slug(),
                        "cannot reach any manager at " + String.join(", ", client.managers())
                                + "; check that they are running and reachable from this host",
                        e);
            }
            throw e;
        }
    }

    /** Opens a non-JSON response as a byte stream. */
    public InputStream open(String path) throws IOException {
        return client().openStream(path);
    }

    /** Warns about a stale response on standard error, so that standard output stays parseable. */
    private void warnIfStale(JsonNode response) {
        if (spec != null && !warned && response.path("stale").asBoolean(false)) {
            warned = true;
            spec.commandLine().getErr().println(STALE_WARNING);
            spec.commandLine().getErr().flush();
        }
    }

    /** Fetches all pages of a list. */
    public ArrayNode list(String path) throws IOException {
        ControlClient client = client();
        ArrayNode items = JsonNodeFactory.instance.arrayNode();
        String after = null;
        do {
            String query = after == null ? "" : (path.contains("?") ? "&" : "?") + "after=" + encode(after);
            JsonNode page = call(client, "GET", path + query, null);
            page.path("items").forEach(items::add);
            after = page.path("next").isString() ? page.path("next").asString() : null;
        } while (after != null);
        return items;
    }

    public static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
