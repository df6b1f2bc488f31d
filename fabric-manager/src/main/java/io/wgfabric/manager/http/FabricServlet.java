package io.wgfabric.manager.http;

import jakarta.servlet.AsyncContext;
import jakarta.servlet.AsyncEvent;
import jakarta.servlet.AsyncListener;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.OutputStream;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * Serves a {@link RequestHandler} in a Jakarta Servlet container (tested with Tomcat 11). Map it to {@code /v1/*} in
 * the root context, with async support enabled. Thread-safe.
 */
public final class FabricServlet extends HttpServlet {
    private static final long serialVersionUID = 1L;

    private final transient RequestHandler handler;

    public FabricServlet(RequestHandler handler) {
        this.handler = handler;
    }

    @Override
    protected void service(HttpServletRequest in, HttpServletResponse out) throws IOException {
        // Copy everything now: the container later recycles the request object for another client.
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Host", in.getServerName() + ":" + in.getServerPort());
        Collections.list(in.getHeaderNames()).forEach(name -> headers.put(name, in.getHeader(name)));
        RestRequest request = new RestRequest(
                in.getMethod(),
                in.getRequestURI(),
                in.getQueryString(),
                headers::get,
                in.getInputStream().readNBytes(RequestHandler.MAX_BODY_BYTES + 1),
                in.getRemoteAddr(),
                in.getAttribute("jakarta.servlet.request.X509Certificate") instanceof X509Certificate[] chain
                        ? chain
                        : null,
                RestRequest.Connection.NOOP);
        ServletChannel channel = new ServletChannel(in.startAsync(), out);
        handler.handle(request).thenAccept(response -> BlockingResponseWriter.send(response, channel));
    }

    /**
     * An output stream for an asynchronous servlet response. It stops writing once the response completes, because the
     * container then reuses the response for another client.
     */
    private static final class ServletChannel extends OutputStream
            implements BlockingResponseWriter.ResponseChannel, AsyncListener {
        private final AsyncContext async;
        private final HttpServletResponse out;
        private boolean complete;

        ServletChannel(AsyncContext async, HttpServletResponse out) {
            this.async = async;
            this.out = out;
            async.setTimeout(0);
            async.addListener(this);
        }

        private HttpServletResponse activeResponse() throws IOException {
            if (complete) {
                throw new IOException("client disconnected");
            }
            return out;
        }

        @Override
        public synchronized OutputStream open(RestResponse response, int length) throws IOException {
            activeResponse().setStatus(response.status());
            response.headers().forEach(out::setHeader);
            if (length > 0) {
                out.setContentLength(length);
            }
            return this;
        }

        @Override
        public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public synchronized void write(byte[] bytes, int offset, int length) throws IOException {
            activeResponse().getOutputStream().write(bytes, offset, length);
            out.flushBuffer();
        }

        @Override
        public void close() {
            try {
                if (markComplete()) {
                    async.complete();
                }
            } catch (IllegalStateException e) {
                // The container detected a failure first and completes the response itself.
            }
        }

        private synchronized boolean markComplete() {
            boolean first = !complete;
            complete = true;
            return first;
        }

        @Override
        public void onComplete(AsyncEvent event) {
            markComplete();
        }

        @Override
        public void onError(AsyncEvent event) {
            if (markComplete()) {
                async.complete();
            }
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            onError(event);
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            // Async processing is started only once per request.
        }
    }
}
