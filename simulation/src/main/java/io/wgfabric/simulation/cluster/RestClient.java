package io.wgfabric.simulation.cluster;

import io.wgfabric.core.codec.Json;
import io.wgfabric.simulation.machine.Await;
import io.wgfabric.simulation.machine.LabException;
import io.wgfabric.simulation.machine.LocalMachine;
import io.wgfabric.simulation.netns.LabHost;
import io.wgfabric.simulation.netns.Links;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Asks managers over REST, from a machine beside them. Thread-safe; calls block for as long as a request may take. */
public final class RestClient {
    private static final Duration TIMEOUT = Duration.ofMillis(2_500);

    /** The time by which a reply may be late before the request counts as unanswered. */
    private static final long GRACE_MILLIS = 5_000;

    /**
     * A request to one manager.
     *
     * @param manager {@code HOST:PORT}
     * @param key the idempotency key
     * @param body JSON; null for none
     * @param operator whether the operator's credential goes along
     */
    record Ask(
            long id,
            String manager,
            String method,
            String path,
            String key,
            @Nullable String body,
            boolean operator,
            long timeoutMillis) {}

    /** The end of a request. */
    public enum End {
        /** The request was answered. */
        ANSWERED,
        /** No connection was made, so nothing was done. */
        NOT_CONNECTED,
        /** Neither of these: the request may have been done. */
        NO_ANSWER
    }

    /** @param status the HTTP status, 0 without an answer */
    public record Reply(long id, End end, int status, String body) {}

    private final LocalMachine machine;
    private final Supplier<List<FabricNode>> managers;
    private final PrintStream out;
    private final AtomicLong ids = new AtomicLong();
    private final Map<Long, CompletableFuture<Reply>> waiting = new ConcurrentHashMap<>();

    RestClient(LocalMachine machine, Path operator, Supplier<List<FabricNode>> managers) {
        this.machine = machine;
        this.managers = managers;
        if (machine instanceof LabHost host) {
            Links.giveUpSoon(host);
        }
        Process relay = machine.converse(Jvm.main(RestRelay.class, operator));
        out = new PrintStream(relay.getOutputStream(), true, StandardCharsets.UTF_8);
        Thread reader = new Thread(() -> read(relay), "rest-replies");
        reader.setDaemon(true);
        reader.start();
    }

    private void read(Process relay) {
        try (BufferedReader in = relay.inputReader(StandardCharsets.UTF_8)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                Reply reply = Json.mapper().readValue(line, Reply.class);
                Optional.ofNullable(waiting.get(reply.id())).ifPresent(asked -> asked.complete(reply));
            }
        } catch (IOException e) {
            // The relay has ended, which the next request finds.
        }
    }

    /**
     * Asks one manager once; as the admin, unless it is a join.
     *
     * @param key the request id
     * @param body any JSON value; null for none
     */
    public Reply ask(FabricNode manager, String method, String path, String key, @Nullable Object body) {
        long id = ids.incrementAndGet();
        String text = body == null ? null : Json.mapper().writeValueAsString(body);
        CompletableFuture<Reply> asked = new CompletableFuture<>();
        waiting.put(id, asked);
        out.println(Json.mapper()
                .writeValueAsString(new Ask(
                        id, manager.api(), method, path, key, text, !path.equals("/v1/join"), TIMEOUT.toMillis())));
        if (out.checkError()) {
            throw new LabException("the client on " + machine + " has ended");
        }
        Reply late = new Reply(id, End.NO_ANSWER, 0, "the relay gave no reply");
        Reply reply = asked.completeOnTimeout(late, TIMEOUT.toMillis() + GRACE_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        waiting.remove(id);
        return reply;
    }

    /** Returns what a manager shows at a path; empty if it does not answer. */
    public Optional<JsonNode> look(FabricNode manager, String path) {
        return Optional.of(manager)
                .filter(asked -> asked.local().isAwake())
                .map(asked -> ask(asked, "GET", path, "-", null))
                .filter(reply -> reply.status() == 200)
                .map(reply -> tree(reply.body()));
    }

    /** Returns what the first manager that answers shows at a path; a missing node if none does. */
    public JsonNode look(String path) {
        return managers.get().stream()
                .flatMap(manager -> look(manager, path).stream())
                .findFirst()
                .orElse(Json.mapper().missingNode());
    }

    /**
     * Asks managers in turn, under one request id, until one decides.
     *
     * @throws LabException if it is refused, or none decides within three minutes
     */
    public JsonNode decide(String method, String path, @Nullable Object body) {
        String key = UUID.randomUUID().toString();
        // A look at one thing may be answered from an old state; a quorum at risk is one that soon is not.
        Set<Integer> later = method.equals("GET") ? Set.of(404, 429) : Set.of(409, 429);
        Reply decided = Await.value(
                method + " " + path + " is decided",
                () -> managers.get().stream()
                        .filter(FabricNode::isRunning)
                        .map(manager -> ask(manager, method, path, key, body))
                        .filter(reply ->
                                reply.end() == End.ANSWERED && reply.status() < 500 && !later.contains(reply.status()))
                        .findFirst());
        if (decided.status() >= 300) {
            throw new LabException(method + " " + path + " was refused: " + decided.body());
        }
        return tree(decided.body());
    }

    public static JsonNode tree(String json) {
        try {
            return Json.mapper().readTree(json);
        } catch (JacksonException e) {
            throw new LabException("this is no JSON: " + json, e);
        }
    }
}
