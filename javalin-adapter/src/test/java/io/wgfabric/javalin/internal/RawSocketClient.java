package io.wgfabric.javalin.internal;

import io.wgfabric.manager.internal.rest.TestManager;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/** A raw connection to a manager, for sending requests that a regular HTTP client cannot produce. */
final class RawSocketClient implements AutoCloseable {
    // The types of HTTP/2 frames (RFC 9113 section 6).
    static final int DATA = 0;
    static final int HEADERS = 1;
    static final int RST_STREAM = 3;
    static final int SETTINGS = 4;
    static final int PING = 6;
    static final int CONTINUATION = 9;

    /** The HTTP/2 frame flag that marks the end of a stream. */
    static final int END_STREAM = 1;

    static final int END_HEADERS = 4;

    private static final int TIMEOUT_MILLIS = 20_000;

    private final Socket raw;
    private final @Nullable SSLSocket tls;

    private RawSocketClient(Socket raw, @Nullable SSLSocket tls) {
        this.raw = raw;
        this.tls = tls;
    }

    static RawSocketClient tcp(TestManager manager) throws IOException {
        Socket socket = new Socket();
        // Use a small buffer so that unread responses fill it quickly.
        socket.setReceiveBufferSize(4_096);
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), manager.port()), TIMEOUT_MILLIS);
        return new RawSocketClient(socket, null);
    }

    static RawSocketClient tls(TestManager manager, String protocol) throws IOException, GeneralSecurityException {
        return tls(manager, context(manager), protocol);
    }

    static RawSocketClient tls(TestManager manager, SSLContext identity, String protocol) throws IOException {
        RawSocketClient tcp = tcp(manager);
        SSLSocket socket =
                (SSLSocket) identity.getSocketFactory().createSocket(tcp.raw, "127.0.0.1", manager.port(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setApplicationProtocols(new String[] {protocol});
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return new RawSocketClient(tcp.raw, socket);
    }

    /** Connects, performs the TLS handshake and sends the HTTP/2 preface. */
    static RawSocketClient http2(TestManager manager, byte[] settings) throws IOException, GeneralSecurityException {
        RawSocketClient client = tls(manager, "h2");
        client.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        client.write(frame(SETTINGS, 0, 0, settings));
        return client;
    }

    private static SSLContext context(TestManager manager) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(null, new TrustManager[] {manager.trust()}, null);
        return context;
    }

    static byte[] clientHello(TestManager manager) throws IOException, GeneralSecurityException {
        SSLEngine engine = context(manager).createSSLEngine();
        engine.setUseClientMode(true);
        engine.beginHandshake();
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        byte[] bytes = new byte[hello.flip().remaining()];
        hello.get(bytes);
        return bytes;
    }

    static byte[] frame(int type, int flags, int stream, byte[] payload) {
        return ByteBuffer.allocate(9 + payload.length)
                .putInt(payload.length << 8 | type)
                .put((byte) flags)
                .putInt(stream)
                .put(payload)
                .array();
    }

    static byte[] getRequestFrame(int stream, String path) {
        return frame(HEADERS, END_STREAM | END_HEADERS, stream, headerBlock("GET", path));
    }

    /** Encodes a request header block using the HPACK static table and literals (RFC 7541). */
    static byte[] headerBlock(String method, String path) {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        block.write(0x87);
        writeLiteral(block, 0x02, method);
        writeLiteral(block, 0x04, path);
        writeLiteral(block, 0x01, "127.0.0.1");
        return block.toByteArray();
    }

    private static void writeLiteral(ByteArrayOutputStream block, int nameIndex, String value) {
        block.write(nameIndex);
        block.write(value.length());
        block.writeBytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    void write(byte[] bytes) throws IOException {
        Socket socket = tls == null ? raw : tls;
        socket.getOutputStream().write(bytes);
        socket.getOutputStream().flush();
    }

    void write(String text) throws IOException {
        write(text.getBytes(StandardCharsets.US_ASCII));
    }

    int read() throws IOException {
        Socket socket = tls == null ? raw : tls;
        return socket.getInputStream().read();
    }

    /** Skips HTTP/2 frames until one of this type arrives, and returns its payload. */
    ByteBuffer awaitFrame(int type) throws IOException {
        var in = new DataInputStream((tls == null ? raw : tls).getInputStream());
        for (int i = 0; i < 100; i++) {
            int lengthAndType = in.readInt();
            in.skipNBytes(5); // the flags and the stream ID
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            if ((lengthAndType & 0xff) == type) {
                return ByteBuffer.wrap(payload);
            }
        }
        throw new IOException("no frame of type " + type);
    }

    /** Returns whether the connection is still open. Waits up to {@code millis} for data, which is discarded. */
    boolean isOpen(int millis) throws IOException {
        raw.setSoTimeout(millis);
        try {
            return raw.getInputStream().read(new byte[65_536]) >= 0;
        } catch (SocketTimeoutException e) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        raw.close();
    }
}
