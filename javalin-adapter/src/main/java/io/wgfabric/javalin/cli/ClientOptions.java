package io.wgfabric.javalin.cli;

import io.wgfabric.agent.ControlClient;
import io.wgfabric.agent.ControlException;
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

/** The options by which a command reaches the managers; any of them may answer. */
final class ClientOptions {
    private static final String DEFAULT_DATA = "/var/lib/fabric";

    private static final String STALE =
            "fabric: stale: no majority of the managers confirmed this; something newer may" + " have been decided";

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    private boolean warned;

    @Option(
            names = "--context",
            paramLabel = "FILE",
            description = "An operator's file, such as the operator.json of the first manager, or a name of 'fabric"
                    + " context list' (env FABRIC_CONTEXT).")
    private @Nullable String context;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The data folder of a manager on this machine (env FABRIC_DATA, else " + DEFAULT_DATA + ").")
    private @Nullable Path data;

    /** The client of the manager in whose process this command runs; null in a process of its own. */
    private @Nullable ControlClient lent;

    /** Asks with this client, whatever the environment of this process says. */
    void use(ControlClient client) {
        lent = client;
    }

    private ControlClient client() throws IOException {
        if (lent != null) {
            return lent;
        }
        Path file = operatorFile();
        return file == null ? ManagerClients.forDataDirectory(folder()) : ManagerClients.forOperator(file);
    }

    /** Returns the operator's file to use, or null if the data folder has what is needed. */
    @Nullable Path operatorFile() throws IOException {
        return lent == null ? operatorFile(context, data) : null;
    }

    /** Finds the operator's file. The command line wins over the environment, and that over the chosen context. */
    static @Nullable Path operatorFile(@Nullable String context, @Nullable Path data) throws IOException {
        Contexts contexts = Contexts.ofUser();
        if (context != null) {
            return contexts.named(context);
        }
        if (data != null) {
            return null;
        }
        String named = System.getenv("FABRIC_CONTEXT");
        if (named != null && !named.isEmpty()) {
            return contexts.named(named);
        }
        return System.getenv("FABRIC_DATA") == null ? contexts.currentFile().orElse(null) : null;
    }

    /** Returns whether the command line names the operator's file. */
    boolean namesContext() {
        return context != null;
    }

    Path folder() {
        return dataFolder(data);
    }

    /** Returns the named folder, or the default one. */
    static Path dataFolder(@Nullable Path named) {
        if (named != null) {
            return named;
        }
        String folder = System.getenv("FABRIC_DATA");
        return Path.of(folder == null ? DEFAULT_DATA : folder);
    }

    /** @throws ControlException if a manager refuses, or none answers; the message is one line */
    JsonNode call(String method, String path, @Nullable Object body) throws IOException {
        return call(client(), method, path, body);
    }

    private JsonNode call(ControlClient client, String method, String path, @Nullable Object body) throws IOException {
        try {
            String answer = client.call(method, path, body, String.class);
            JsonNode read = answer.isEmpty()
                    ? JsonNodeFactory.instance.objectNode()
                    : Json.mapper().readTree(answer);
            warnIfStale(read);
            Path file = operatorFile();
            if (file != null) {
                ManagerClients.updateManagerAddresses(file, client.advertisedManagers());
            }
            return read;
        } catch (ControlException e) {
            if (e.status() == ControlException.UNREACHABLE && e.slug().equals("unreachable")) {
                throw new ControlException(
                        e.status(),
                        e.slug(),
                        "no manager answers at " + String.join(", ", client.managers())
                                + "; check that they run and that this machine reaches them",
                        e);
            }
            throw e;
        }
    }

    /** Opens an answer that is not JSON, as bytes. */
    InputStream open(String path) throws IOException {
        return client().openStream(path);
    }

    /** Warns on standard error, so that a program that reads the answer gets what it expects. */
    private void warnIfStale(JsonNode answer) {
        if (spec != null && !warned && answer.path("stale").asBoolean(false)) {
            warned = true;
            spec.commandLine().getErr().println(STALE);
            spec.commandLine().getErr().flush();
        }
    }

    /** Returns a whole list, which the managers send in parts. */
    ArrayNode list(String path) throws IOException {
        ControlClient client = client();
        ArrayNode all = JsonNodeFactory.instance.arrayNode();
        String after = null;
        do {
            String query = after == null ? "" : (path.contains("?") ? "&" : "?") + "after=" + encode(after);
            JsonNode page = call(client, "GET", path + query, null);
            page.path("items").forEach(all::add);
            after = page.path("next").isString() ? page.path("next").asString() : null;
        } while (after != null);
        return all;
    }

    static String encode(String part) {
        return URLEncoder.encode(part, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
