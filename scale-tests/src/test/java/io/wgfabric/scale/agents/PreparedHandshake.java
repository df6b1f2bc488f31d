package io.wgfabric.scale.agents;

import io.wgfabric.protocol.internal.crypto.ClusterClientHello;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;

/** A full TLS handshake whose ClientHello is computed in advance, so that one CPU can start many per second. */
final class PreparedHandshake {
    /** An agent's first connect timeout. */
    private static final int TIMEOUT_MILLIS = 1_500;

    private static final int RECORD_HEADER_BYTES = 5;

    private final SSLEngine engine;
    private final byte[] hello;

    PreparedHandshake(SSLContext tls) throws IOException {
        engine = tls.createSSLEngine();
        engine.setUseClientMode(true);
        engine.setSSLParameters(ClusterClientHello.parameters(tls));
        hello = wrap();
    }

    /** Returns whether the server has accepted the client's certificate in time. Closes the connection in any case. */
    boolean run(InetSocketAddress server) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            // A manager would prefer connections from its own address.
            ThreadLocalRandom random = ThreadLocalRandom.current();
            socket.bind(new InetSocketAddress("127.1." + random.nextInt(256) + "." + random.nextInt(256), 0));
            socket.connect(server, TIMEOUT_MILLIS);
            socket.getOutputStream().write(hello);
            var input = new DataInputStream(socket.getInputStream());
            while (engine.getHandshakeStatus() != SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING) {
                switch (engine.getHandshakeStatus()) {
                    case NEED_TASK -> engine.getDelegatedTask().run();
                    case NEED_WRAP -> socket.getOutputStream().write(wrap());
                    default -> unwrap(input);
                }
            }
            // The session ticket shows that the server has finished too.
            unwrap(input);
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private byte[] wrap() throws IOException {
        ByteBuffer output = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), output);
        return Arrays.copyOf(output.array(), output.position());
    }

    private void unwrap(DataInputStream input) throws IOException {
        byte[] header = new byte[RECORD_HEADER_BYTES];
        input.readFully(header);
        int length = ByteBuffer.wrap(header).getChar(RECORD_HEADER_BYTES - Character.BYTES);
        byte[] record = Arrays.copyOf(header, header.length + length);
        input.readFully(record, header.length, length);
        engine.unwrap(ByteBuffer.wrap(record), ByteBuffer.allocate(record.length));
    }
}
