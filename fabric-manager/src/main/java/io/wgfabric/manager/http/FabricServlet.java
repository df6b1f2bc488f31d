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
 * Serves a {@link Handler} in a Jakarta Servlet container; it is tested in Tomcat 11. Map it to {@code /v1/*} of the root context, with
 * asynchronous requests allowed. Thread-safe.
 */
public final class FabricServlet extends HttpServlet {
    private static final long serialVersionUID = 1L;

    private final transient Handler handler;

    public FabricServlet(Handler handler) {
        this.handler = handler;
    }

    @Override
    protected void service(HttpServletRequest in, HttpServletResponse out) throws IOException {
        // The container uses its request for another client later, so nothing may be read from it then.
        Map<String, String> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Host", in.getServerName() + ":" + in.getServerPort());
        Collections.list(in.getHeaderNames()).forEach(name -> headers.put(name, in.getHeader(name)));
        Request request = new Request(
                in.getMethod(),
                in.getRequestURI(),
                in.getQueryString(),
                headers::get,
                in.getInputStream().readNBytes(Handler.MAX_BODY + 1),
                in.getRemoteAddr(),
                in.getAttribute("jakarta.servlet.request.X509Certificate") instanceof X509Certificate[] chain
                        ? chain
                        : null,
                Request.Connection.ANY);
        Line line = new Line(in.startAsync(), out);
        handler.handle(request).thenAccept(response -> BlockingOutput.send(response, line));
    }

    /** A response belongs to another client once the container has completed it, so nothing is written after that. */
    private static final class Line extends OutputStream implements BlockingOutput.Line, AsyncListener {
        private final AsyncContext async;
        private final HttpServletResponse out;
        private boolean complete;

        Line(AsyncContext async, HttpServletResponse out) {
            this.async = async;
            this.out = out;
            async.setTimeout(0);
            async.addListener(this);
        }

        private HttpServletResponse whileOurs() throws IOException {
            if (complete) {
                throw new IOException("the client has gone");
            }
            return out;
        }

        @Override
        public synchronized OutputStream open(Response response, int length) throws IOException {
            whileOurs().setStatus(response.status());
            response.headers().forEach(out::setHeader);
            if (length > 0) {
                out.setContentLength(length);
            }
            return this;
        }

        @Override
        public void write(int one) throws IOException {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public synchronized void write(byte[] bytes, int from, int length) throws IOException {
            whileOurs().getOutputStream().write(bytes, from, length);
            out.flushBuffer();
        }

        @Override
        public void close() {
            try {
                if (finish()) {
                    async.complete();
                }
            } catch (IllegalStateException e) {
                // The container has noticed a failure first, and completes the response itself.
            }
        }

        private synchronized boolean finish() {
            boolean first = !complete;
            complete = true;
            return first;
        }

        @Override
        public void onComplete(AsyncEvent event) {
            finish();
        }

        @Override
        public void onError(AsyncEvent event) {
            if (finish()) {
                async.complete();
            }
        }

        @Override
        public void onTimeout(AsyncEvent event) {
            onError(event);
        }

        @Override
        public void onStartAsync(AsyncEvent event) {
            // A request is made asynchronous once.
        }
    }
}
