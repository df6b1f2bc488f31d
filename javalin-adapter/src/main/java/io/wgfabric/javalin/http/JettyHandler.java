package io.wgfabric.javalin.http;

import io.wgfabric.manager.http.RequestHandler;
import io.wgfabric.manager.http.RestRequest;
import io.wgfabric.manager.http.RestResponse;
import io.wgfabric.manager.rest.Problem;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http2.HTTP2Connection;
import org.eclipse.jetty.http2.frames.PingFrame;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.io.EndPoint.SslSessionData;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.Promise;
import org.jspecify.annotations.Nullable;

/**
 * Gives the requests below a path to a {@link RequestHandler} once their bodies are there, and all others to Javalin. A client
 * that sends or reads slowly holds no thread, which Javalin's own routes cannot promise; one that sends for too long is
 * refused, however little it pauses.
 */
final class JettyHandler extends org.eclipse.jetty.server.Handler.Wrapper {
    private final String prefix;
    private final RequestHandler handler;
    private final Duration limit;
    private final SourceCount gathering;
    private final Function<Problem, RestResponse> refusals;

    JettyHandler(
            String prefix, RequestHandler handler, ConnectionLimits limits, Function<Problem, RestResponse> refusals) {
        this.prefix = prefix;
        this.handler = handler;
        this.refusals = refusals;
        limit = limits.body();
        gathering = new SourceCount(limits.bodyKib(), limits.bodyKib() / ConnectionLimits.SHARE);
    }

    @Override
    public boolean handle(org.eclipse.jetty.server.Request in, org.eclipse.jetty.server.Response out, Callback callback)
            throws Exception {
        if (!String.valueOf(in.getHttpURI().getPath()).startsWith(prefix)) {
            return super.handle(in, out, callback);
        }
        Call call = new Call(in, out, callback);
        if (HttpMethod.GET.is(in.getMethod()) || HttpMethod.HEAD.is(in.getMethod()) || in.getLength() == 0) {
            pass(call, new byte[0]);
        } else if (in.getLength() > RequestHandler.MAX_BODY_BYTES) {
            refuse(call, 413);
        } else {
            gather(call);
        }
        return true;
    }

    private void gather(Call call) {
        String from = call.from();
        long most = call.in().getLength() < 0
                ? RequestHandler.MAX_BODY_BYTES
                : call.in().getLength();
        int kib = (int) (most / 1024) + 1;
        if (!gathering.take(from, kib)) {
            refuse(call, 503);
            return;
        }
        CompletableFuture<byte[]> body = new CompletableFuture<>();
        // The body is copied: a buffer from asByteBufferAsync is back in the pool by then, and gets another request's
        // bytes.
        Content.Source.asByteArrayAsync(
                call.in(),
                RequestHandler.MAX_BODY_BYTES,
                Promise.Invocable.from(InvocationType.NON_BLOCKING, (bytes, failure) -> {
                    if (failure == null) {
                        body.complete(bytes);
                    } else {
                        body.completeExceptionally(failure);
                    }
                }));
        Thread reader = Thread.currentThread();
        var unused = body.orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS).whenComplete((bytes, failure) -> {
            gathering.release(from, kib);
            if (failure != null) {
                refuse(
                        call,
                        failure instanceof TimeoutException
                                ? 408
                                : failure instanceof IllegalStateException ? 413 : 400);
            } else if (reader.equals(Thread.currentThread())) {
                pass(call, bytes);
            } else {
                passAside(call, bytes);
            }
        });
    }

    /** Passes a request on by another thread, since its body came in on one that serves many connections. */
    private void passAside(Call call, byte[] body) {
        try {
            getServer().getThreadPool().execute(() -> pass(call, body));
        } catch (RejectedExecutionException e) {
            refuse(call, 503);
        }
    }

    private void pass(Call call, byte[] body) {
        var unused = CompletableFuture.completedFuture(body)
                .thenCompose(bytes -> handler.handle(call.request(bytes)))
                .thenAccept(call::send)
                .exceptionally(failure -> {
                    call.callback().failed(failure);
                    return null;
                });
    }

    private void refuse(Call call, int status) {
        call.out().getHeaders().put(HttpHeader.CONNECTION, "close");
        call.send(refusals.apply(Problem.ofHttp(status)));
    }

    /** One request and its response, as Jetty has them. */
    record Call(org.eclipse.jetty.server.Request in, org.eclipse.jetty.server.Response out, Callback callback)
            implements RestResponse.StreamOutput {
        String from() {
            return org.eclipse.jetty.server.Request.getRemoteAddr(in);
        }

        RestRequest request(byte[] body) {
            return new RestRequest(
                    in.getMethod(),
                    in.getHttpURI().getPath(),
                    in.getHttpURI().getQuery(),
                    this::header,
                    body,
                    from(),
                    in.getAttribute(SslSessionData.ATTRIBUTE) instanceof SslSessionData tls
                            ? tls.peerCertificates()
                            : null,
                    ConnectionGuard.of(in));
        }

        /** HTTP/2 has the host elsewhere, and may send each cookie apart (RFC 9113 sections 8.3.1 and 8.2.3). */
        private @Nullable String header(String name) {
            if (HttpHeader.HOST.is(name)) {
                return in.getHttpURI().getAuthority();
            }
            return HttpHeader.COOKIE.is(name)
                    ? String.join("; ", in.getHeaders().getValuesList(name))
                    : in.getHeaders().get(name);
        }

        void send(RestResponse response) {
            out.setStatus(response.status());
            response.headers().forEach(out.getHeaders()::put);
            if (response.stream() == null) {
                out.write(true, ByteBuffer.wrap(response.body()), callback);
            } else {
                response.stream().accept(this);
            }
        }

        @Override
        public void write(ByteBuffer bytes, boolean last, Consumer<@Nullable Throwable> done) {
            out.write(last, bytes, Callback.from(() -> done.accept(null), done));
        }

        @Override
        public void end(@Nullable Throwable failure) {
            if (failure == null) {
                callback.succeeded();
            } else {
                callback.failed(failure);
            }
        }

        @Override
        public void onDisconnect(Consumer<Throwable> listener) {
            in.addFailureListener(listener);
        }

        @Override
        public BooleanSupplier probe() {
            if (!(in.getConnectionMetaData().getConnection() instanceof HTTP2Connection connection)) {
                return RestResponse.StreamOutput.super.probe();
            }
            long before = connection.getBytesIn();
            connection.getSession().ping(new PingFrame(false), Callback.NOOP);
            return () -> connection.getBytesIn() > before;
        }
    }
}
