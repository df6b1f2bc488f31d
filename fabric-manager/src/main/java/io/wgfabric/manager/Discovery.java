package io.wgfabric.manager;

import io.wgfabric.api.Actor;
import io.wgfabric.api.Bytes;
import io.wgfabric.api.Command;
import io.wgfabric.api.FabricView;
import io.wgfabric.api.Node;
import io.wgfabric.api.NodeId;
import io.wgfabric.api.Outcome;
import io.wgfabric.api.RejectedException;
import io.wgfabric.api.Rejection;
import io.wgfabric.api.RequestId;
import io.wgfabric.api.Role;
import io.wgfabric.core.codec.Json;
import io.wgfabric.core.crypto.CryptoException;
import io.wgfabric.core.crypto.Sealer;
import io.wgfabric.core.wire.CreateTokenRequest;
import io.wgfabric.manager.http.Handler;
import io.wgfabric.manager.http.Response;
import io.wgfabric.manager.rest.Core;
import io.wgfabric.manager.rest.Problem;
import io.wgfabric.manager.server.HostPort;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;

/**
 * Lets a manager with an empty folder find out whether the others have a cluster, and gets it a join token if they do.
 *
 * <p>There is no authority yet that both ends believe, so TLS proves nothing here. Instead, question and answer are sealed
 * under the secret that all members have, and the answer is bound to its question. A question that is replayed can at
 * most have a token made which only a member can read. Thread-safe.
 */
final class Discovery {
    static final String PATH = "/v1/discovery";

    private static final String QUESTION = "question";
    private static final Actor ACTOR = Actor.system("discovery");
    private static final Duration TOKEN_LIFE = Duration.ofMinutes(5);
    private static final int CONNECT_MILLIS = 2_000;
    private static final int READ_MILLIS = 5_000;

    /**
     * @param api {@code HOST:PORT} of the one who asks
     * @param replaces the manager whose folder it has lost, as an answer before has named it
     */
    private record Question(
            String nonce, String name, String api, @Nullable NodeId replaces) {}

    /**
     * Exactly one part is there.
     *
     * @param members the list of a member that has no cluster
     * @param token the join token of a cluster
     * @param predecessor the manager of a cluster that has the name or the address of the one who asks
     */
    record Answer(
            @Nullable List<String> members,
            @Nullable String token,
            @Nullable NodeId predecessor) {
        @Override
        public String toString() {
            return "Discovery.Answer";
        }
    }

    private final Sealer sealer;

    Discovery(String secret) {
        sealer =
                new Sealer(Bytes.sha256(secret.getBytes(StandardCharsets.UTF_8)).toArray()).derive("discovery");
    }

    /**
     * Asks another member; blocks for at most a few seconds.
     *
     * @throws IOException if it gives no answer; the message says what to do
     */
    Answer ask(HostPort member, String name, HostPort self) throws IOException {
        Answer first = ask(member, new Question(UUID.randomUUID().toString(), name, self.toString(), null));
        return first.predecessor() == null
                ? first
                : ask(member, new Question(UUID.randomUUID().toString(), name, self.toString(), first.predecessor()));
    }

    private Answer ask(HostPort member, Question question) throws IOException {
        HttpsURLConnection connection = connect(member);
        int status;
        byte[] body;
        try {
            try (OutputStream out = connection.getOutputStream()) {
                out.write(seal(QUESTION, question));
            }
            status = connection.getResponseCode();
            try (InputStream in = status == 200 ? connection.getInputStream() : connection.getErrorStream()) {
                body = in == null ? new byte[0] : in.readNBytes(Handler.MAX_BODY);
            }
        } catch (IOException e) {
            throw new IOException(member + " does not answer: start it", e);
        } finally {
            connection.disconnect();
        }
        try {
            if (status == 200) {
                return open(question.nonce(), body, Answer.class);
            }
            throw new IOException(member + " says: "
                    + Json.mapper().readValue(body, Problem.class).detail());
        } catch (CryptoException | JacksonException e) {
            throw new IOException(member + " is no member: mount the manager's handler there at " + Handler.API, e);
        }
    }

    private static HttpsURLConnection connect(HostPort member) throws IOException {
        HttpsURLConnection connection = (HttpsURLConnection)
                URI.create("https://" + member + PATH).toURL().openConnection(Proxy.NO_PROXY);
        try {
            SSLContext tls = SSLContext.getInstance("TLSv1.3");
            tls.init(null, new TrustManager[] {new AnyServer()}, null);
            connection.setSSLSocketFactory(tls.getSocketFactory());
        } catch (GeneralSecurityException e) {
            throw new IOException("this Java has no TLS 1.3", e);
        }
        connection.setHostnameVerifier((host, session) -> true);
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(CONNECT_MILLIS);
        connection.setReadTimeout(READ_MILLIS);
        connection.setRequestProperty("Content-Type", "application/octet-stream");
        connection.setDoOutput(true);
        return connection;
    }

    /** Answers for a member that has no cluster. */
    CompletionStage<Response> answer(byte[] body, List<String> members) {
        return respond(body, question -> CompletableFuture.completedFuture(new Answer(members, null, null)));
    }

    /** Answers for a manager that serves. */
    CompletionStage<Response> answer(byte[] body, Core core) {
        return respond(body, question -> core.fabric().freshView().thenCompose(view -> admit(question, view, core)));
    }

    private CompletionStage<Response> respond(byte[] body, Function<Question, CompletionStage<Answer>> answers) {
        Question question;
        try {
            question = open(QUESTION, body, Question.class);
        } catch (CryptoException | JacksonException e) {
            return CompletableFuture.completedFuture(Problem.of(
                            403, Rejection.Reason.NOT_ALLOWED, "it has another secret; give all members the same one")
                    .response());
        }
        return answers.apply(question)
                .thenApply(answer -> new Response(
                        200, Map.of("Content-Type", "application/octet-stream"), seal(question.nonce(), answer), null))
                .exceptionally(failure -> Problem.of(failure).response());
    }

    private static CompletionStage<Answer> admit(Question question, FabricView view, Core core) {
        Node before = view.managers().stream()
                .filter(node -> node.name().text().equals(question.name())
                        || (node.services() != null && node.services().api().equals(question.api())))
                .findFirst()
                .orElse(null);
        if (before == null) {
            return issue(question, core);
        }
        if (core.fabric().log().status().connected().contains(before.id().text())) {
            throw new RejectedException(new Rejection(
                    Rejection.Reason.NAME_TAKEN,
                    "manager " + before.name() + " runs already with this name or address"));
        }
        if (!before.id().equals(question.replaces())) {
            return CompletableFuture.completedFuture(new Answer(null, null, before.id()));
        }
        Command removal = new Command.RemoveNode(before.id(), "its folder is lost, and its successor joins");
        return core.fabric()
                .submit(ACTOR, new RequestId("succeeded:" + before.id()), removal)
                .thenApply(Outcome::orThrow)
                .thenCompose(removed -> issue(question, core));
    }

    private static CompletionStage<Answer> issue(Question question, Core core) {
        return core.tokens()
                .issue(ACTOR, new RequestId(question.nonce()), CreateTokenRequest.of(Role.MGMT, TOKEN_LIFE, 1))
                .thenApply(issued -> new Answer(null, issued.text(), null));
    }

    private byte[] seal(String purpose, Object value) {
        return sealer.seal(purpose, Json.mapper().writeValueAsBytes(value)).toArray();
    }

    private <T> T open(String purpose, byte[] sealed, Class<T> type) {
        return Json.mapper().readValue(sealer.unseal(purpose, Bytes.of(sealed)), type);
    }

    /** Believes any server, since the seal of its answer says who it is. */
    private static final class AnyServer implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String authType) throws CertificateException {
            throw new CertificateException("this trust is for a client's servers");
        }

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String authType) {
            // See the class comment.
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
