package io.wgfabric.agent;

import io.wgfabric.core.codec.RecordCodec;
import io.wgfabric.core.wire.Heartbeat;
import io.wgfabric.core.wire.ProblemType;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Sends requests to whichever manager answers, as JSON over HTTP/2 and TLS 1.3. The manager that answered last is asked
 * first the next time. Thread-safe; calls block.
 */
public final class ControlClient {
    /**
     * The time after a slow connection in which requests begin with the long timeout. A handshake that is given up has
     * cost the manager all the same, so agents that come back together and are all in a hurry would keep it busy for
     * nothing.
     */
    private static final Duration PATIENT = Duration.ofSeconds(30);

    /** The time in which a manager has to answer; longer than it gives the cluster to decide. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(12);

    /**
     * The time for which a call is repeated while managers say that they cannot decide now: longer than an election
     * takes.
     */
    private static final Duration PATIENCE = Duration.ofSeconds(6);

    /** The longer time for a request that a person or a machine waits for, and that is lost without an answer. */
    private static final Duration LONG_PATIENCE = Duration.ofMinutes(1);

    /** The header by which a manager tells an operator where all managers are: {@code HOST:PORT}, divided by commas. */
    public static final String MANAGERS_HEADER = "Fabric-Managers";

    private static final Duration PAUSE = Duration.ofMillis(250);

    /** The largest answer that is read, in bytes. */
    private static final int MAX_ANSWER = 64 << 20;

    private final Managers managers;
    private volatile HttpClients clients;

    /**
     * The last time, by {@link System#nanoTime}, at which no manager could be connected to soon enough; null before the
     * first.
     */
    private volatile @Nullable Long slowSince;

    private final @Nullable String bearer;
    private volatile String toldManagers = "";

    /** The manager that served the latest {@link #open}; empty before the first. */
    private volatile String streamManager = "";

    /** The number of times that a second manager did not answer; after each it is another one's turn. */
    private final AtomicInteger mute = new AtomicInteger();

    /**
     * @param managers {@code HOST:PORT}, at least one
     * @param bearer an operator's credential, or null for a client that shows a certificate or needs no credential
     */
    public ControlClient(SSLContext tls, List<String> managers, @Nullable String bearer) {
        this(new HttpClients(() -> tls), managers, bearer);
    }

    ControlClient(HttpClients clients, List<String> managers, @Nullable String bearer) {
        this.clients = clients;
        this.managers = new Managers(managers);
        this.bearer = bearer;
    }

    /** Returns a client for one manager alone. It goes on to show the certificate that is shown now. */
    public ControlClient at(String manager) {
        return at(List.of(manager));
    }

    /** Returns a client with the same connections, which asks these managers in this order. */
    public ControlClient at(List<String> others) {
        return new ControlClient(clients, others, bearer);
    }

    /**
     * Shows another certificate from the next request on. Neither connections nor sessions of the old one are used
     * again; a stream that is open lives on until it is closed.
     */
    void setTls(SSLContext newTls) {
        clients = new HttpClients(() -> newTls);
    }

    private boolean isSlow() {
        Long since = slowSince;
        return since != null && System.nanoTime() - since < PATIENT.toNanos();
    }

    /** Whether to try once more, with more time. */
    private boolean becomesPatient(boolean patient, boolean timedOut) {
        if (timedOut) {
            slowSince = System.nanoTime();
        }
        return timedOut && !patient;
    }

    /** Makes new connections for the next requests, since the old ones have fallen silent. */
    void reconnect() {
        clients.forgetAll();
    }

    /** Sets which managers there are; the order is the order of asking. */
    public void setManagers(List<String> newManagers) {
        managers.set(newManagers);
    }

    public List<String> managers() {
        return managers.outside();
    }

    /** @param newWithin addresses of managers in the fabric, for a client that is in it */
    void setWithin(List<String> newWithin) {
        managers.setWithin(newWithin);
    }

    /** Asks managers in turn until one decides, under a new request id. */
    public <T> T call(String method, String path, @Nullable Object body, Class<T> answer) {
        return call(method, path, body, answer, UUID.randomUUID().toString());
    }

    /**
     * Asks managers in turn until one decides. All attempts are one request to them: they carry one request id.
     *
     * @param answer the type as which the answer is read; {@code String} for its text, {@code Void} for none
     * @throws ControlException if a manager refuses, none has a majority, none could decide within 6 s, or none could
     *     be connected to, at the second try within 8 s each
     */
    public <T> T call(String method, String path, @Nullable Object body, Class<T> answer, String requestId) {
        return call(method, path, body, answer, requestId, ANSWER_TIMEOUT, PATIENCE);
    }

    /**
     * Asks managers in turn for up to a minute, while any manager takes the request but gives no answer or finds no
     * majority. Managers that are short of time may need longer for an election than {@link #call} waits.
     */
    <T> T insist(String method, String path, Object body, Class<T> answer, String requestId) {
        return call(method, path, body, answer, requestId, ANSWER_TIMEOUT, LONG_PATIENCE);
    }

    /** Asks managers in turn for something that is soon of no more use: each manager has this long to answer. */
    <T> T call(String method, String path, @Nullable Object body, Class<T> answer, Duration timeout) {
        return call(method, path, body, answer, UUID.randomUUID().toString(), timeout, PATIENCE);
    }

    /** Asks one manager, once. */
    <T> T callAt(String manager, String method, String path, @Nullable Object body, Class<T> answer, Duration timeout) {
        return ask(
                clients.get(false),
                manager,
                method,
                path,
                body,
                answer,
                UUID.randomUUID().toString(),
                timeout);
    }

    private <T> T call(
            String method,
            String path,
            @Nullable Object body,
            Class<T> answer,
            String requestId,
            Duration timeout,
            Duration patience) {
        long deadline = System.nanoTime() + patience.toNanos();
        boolean insists = patience.equals(LONG_PATIENCE);
        boolean patient = isSlow();
        while (true) {
            ControlException undecided = null;
            boolean hopeless = !insists;
            boolean slow = false;
            ControlException unreachable = null;
            for (String manager : managers.asked()) {
                HttpClient client = clients.get(patient);
                try {
                    T result = ask(client, manager, method, path, body, answer, requestId, timeout);
                    managers.prefer(manager);
                    return result;
                } catch (ControlException e) {
                    if (e.isRefusal()) {
                        throw e;
                    }
                    // A manager reports no majority only when an election would be over: if no other one says anything
                    // else, waiting is of no use.
                    hopeless &= e.status() == ControlException.UNREACHABLE || e.is(ProblemType.NO_MAJORITY);
                    boolean taken = e.status() != ControlException.UNREACHABLE
                            || (insists && e.slug().equals(ControlException.UNANSWERED));
                    undecided = taken ? e : undecided;
                    unreachable = unreachable == null || unreachable.isWithoutEffect() ? e : unreachable;
                    slow |= HttpClients.isConnecting(e);
                }
            }
            if (undecided == null && becomesPatient(patient, slow)) {
                patient = true;
                continue;
            }
            if (undecided == null || hopeless || System.nanoTime() > deadline) {
                throw Objects.requireNonNull(undecided == null ? unreachable : undecided);
            }
            pause();
        }
    }

    private <T> T ask(
            HttpClient client,
            String manager,
            String method,
            String path,
            @Nullable Object body,
            Class<T> answer,
            String requestId,
            Duration timeout) {
        Answer response;
        try {
            response = send(client, manager, request(manager, method, path, body, requestId, timeout));
        } catch (ControlException e) {
            clients.forgetIfLate(client, e);
            throw e;
        }
        if (response.status() >= 400) {
            throw ControlException.problem(manager, response.status(), response.body());
        }
        if (answer == Void.class) {
            return cast(answer, null);
        }
        if (answer == String.class) {
            return answer.cast(new String(response.body(), StandardCharsets.UTF_8));
        }
        try {
            return RecordCodec.readResponse(response.body(), answer);
        } catch (JacksonException e) {
            throw new ControlException(
                    response.status(), "unreadable", "manager " + manager + " gave an answer that cannot be read", e);
        }
    }

    /** A call for {@code Void} has nothing to return. */
    @SuppressWarnings("NullAway")
    private static <T> T cast(Class<T> type, @Nullable Object value) {
        return type.cast(value);
    }

    /**
     * Opens a stream of lines from one manager, the preferred one first. The caller closes it; closing ends a blocked
     * read.
     *
     * @throws ControlException if a manager refuses, or none could be connected to, at the second try within 8 s each
     */
    public InputStream open(String path) {
        boolean patient = isSlow();
        while (true) {
            ControlException last = null;
            boolean slow = false;
            for (String manager : managers.asked()) {
                HttpClient client = clients.get(patient);
                try {
                    HttpRequest request = request(
                                    manager, path, UUID.randomUUID().toString())
                            .timeout(ANSWER_TIMEOUT)
                            .build();
                    HttpResponse<InputStream> response = sendForStream(client, manager, request);
                    managers.prefer(manager);
                    streamManager = manager;
                    return response.body();
                } catch (ControlException e) {
                    if (e.isRefusal()) {
                        throw e;
                    }
                    clients.forgetIfLate(client, e);
                    last = e;
                    slow |= HttpClients.isConnecting(e);
                }
            }
            if (!becomesPatient(patient, slow)) {
                throw last == null ? new ControlException(0, "unreachable", "there is no manager to ask") : last;
            }
            patient = true;
        }
    }

    /** The random id of this process, so that a manager notices when a copy of this node sends requests too. */
    private static final String PROGRAM = UUID.randomUUID().toString();

    @SuppressWarnings("ArrayRecordComponent")
    private record Answer(int status, byte[] body) {}

    private HttpRequest.Builder request(String manager, String path, String requestId) {
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create("https://" + manager + path))
                .header("Idempotency-Key", requestId)
                .header(Heartbeat.PROGRAM_HEADER, PROGRAM);
        return bearer == null ? builder : builder.header("Authorization", "Bearer " + bearer);
    }

    /** Returns the addresses of the managers from the newest answer that an operator got; empty if none named them. */
    public List<String> toldManagers() {
        return toldManagers.isEmpty() ? List.of() : List.of(toldManagers.split(",", -1));
    }

    private HttpRequest request(
            String manager, String method, String path, @Nullable Object body, String requestId, Duration timeout) {
        return request(manager, path, requestId)
                .timeout(timeout)
                .header("Content-Type", "application/json")
                .method(
                        method,
                        body == null ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(RecordCodec.write(body)))
                .build();
    }

    private Answer send(HttpClient client, String manager, HttpRequest request) {
        try {
            HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
            response.headers().firstValue(MANAGERS_HEADER).ifPresent(told -> toldManagers = told);
            try (InputStream body = response.body()) {
                return new Answer(response.statusCode(), body.readNBytes(MAX_ANSWER));
            }
        } catch (IOException e) {
            throw ControlException.unreachable(manager, e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static HttpResponse<InputStream> sendForStream(HttpClient client, String manager, HttpRequest request) {
        try {
            HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
            if (response.statusCode() >= 400) {
                try (InputStream body = response.body()) {
                    throw ControlException.problem(manager, response.statusCode(), body.readNBytes(1 << 16));
                }
            }
            return response;
        } catch (IOException e) {
            throw ControlException.unreachable(manager, e);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static ControlException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new ControlException(ControlException.UNREACHABLE, "interrupted", "interrupted while asking", e);
    }

    static void pause() {
        try {
            Thread.sleep(PAUSE.toMillis());
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    /**
     * Sends a message to one of the managers that are not preferred, if there is one; does not wait for the answer.
     *
     * @param turn the same number for the same manager, since a new connection costs more than the message itself
     */
    void tellAnother(int turn, String path, Object body, Duration timeout) {
        List<String> known = managers.outside();
        if (known.size() > 1) {
            String other = known.get(1 + Math.floorMod(turn + mute.get(), known.size() - 1));
            HttpRequest request =
                    request(other, "POST", path, body, UUID.randomUUID().toString(), timeout);
            var unused = clients.get(false)
                    .sendAsync(request, BodyHandlers.discarding())
                    .whenComplete((answer, failure) -> mute.addAndGet(failure == null ? 0 : 1));
        }
    }

    /** Asks the manager of the latest stream last from now on. */
    void demoteStreamManager() {
        managers.demote(streamManager);
    }
}
