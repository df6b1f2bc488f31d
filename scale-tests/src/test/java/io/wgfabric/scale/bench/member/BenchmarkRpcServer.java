package io.wgfabric.scale.bench.member;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.CompletionStage;

/**
 * A minimal plaintext RPC server through which benchmark clients in other processes reach a cluster member. The same
 * server is used for each log implementation under comparison.
 */
public final class BenchmarkRpcServer {
    static final byte APPEND = 1;
    public static final byte STATUS = 2;
    public static final byte ADMINISTER = 3;
    static final byte OK = 4;
    static final byte ERROR = 5;

    /** The Raft implementation that handles this server's requests. */
    public interface LogBackend {
        CompletionStage<byte[]> append(byte[] command) throws Exception;

        /**
         * Returns a status line that starts with the member's Raft role. {@code WriteAvailabilityLogParser} parses the
         * line.
         */
        String status();

        /** Runs {@code add MEMBER}, {@code remove MEMBER} or {@code snapshot}. */
        default CompletionStage<Void> administer(String command) {
            throw new UnsupportedOperationException("this member accepts only writes");
        }
    }

    private final LogBackend backend;
    private final ServerSocket serverSocket;

    private BenchmarkRpcServer(LogBackend backend, ServerSocket serverSocket) {
        this.backend = backend;
        this.serverSocket = serverSocket;
    }

    public static void serve(InetSocketAddress address, LogBackend backend) throws IOException {
        ServerSocket serverSocket = new ServerSocket();
        serverSocket.setReuseAddress(true);
        serverSocket.bind(address);
        BenchmarkRpcServer rpcServer = new BenchmarkRpcServer(backend, serverSocket);
        Thread acceptThread = new Thread(rpcServer::acceptLoop, "rpc-accept");
        acceptThread.setDaemon(true);
        acceptThread.start();
    }

    private void acceptLoop() {
        try {
            while (true) {
                FramedConnection connection = new FramedConnection(serverSocket.accept());
                connection.start(new RpcRequestHandler(connection));
            }
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private final class RpcRequestHandler implements FramedConnection.FrameListener {
        private final FramedConnection connection;

        RpcRequestHandler(FramedConnection connection) {
            this.connection = connection;
        }

        @Override
        public void onFrame(byte type, long requestId, byte[] body) {
            try {
                switch (type) {
                    case APPEND -> respond(requestId, backend.append(body));
                    case ADMINISTER ->
                        respond(
                                requestId,
                                backend.administer(new String(body, UTF_8)).thenApply(done -> new byte[0]));
                    default -> connection.send(OK, requestId, backend.status().getBytes(UTF_8));
                }
            } catch (Exception e) {
                respondWithError(requestId, e);
            }
        }

        private void respond(long requestId, CompletionStage<byte[]> stage) {
            stage.whenComplete((response, failure) -> {
                if (failure == null) {
                    connection.send(OK, requestId, response == null ? new byte[0] : response);
                } else {
                    respondWithError(requestId, failure);
                }
            });
        }

        private void respondWithError(long requestId, Throwable failure) {
            connection.send(
                    ERROR, requestId, String.valueOf(failure.getMessage()).getBytes(UTF_8));
        }

        @Override
        public void onClosed() {
            // Requests in progress continue after the client disconnects.
        }
    }
}
