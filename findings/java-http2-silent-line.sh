#!/usr/bin/env bash
# The JDK's HttpClient keeps reusing a dead HTTP/2 connection.
#
# When a firewall drops its state, a cable is unplugged or an address changes, the connection dies without being closed.
# A request timeout does not evict it, so later requests time out too, although a new connection would succeed. This
# lasts until TCP retransmission gives up, after about 15 minutes on Linux. The workaround is to create a new client
# after a timeout.
#
# Observed with OpenJDK 17.0.15 and 25.0.3, and Hypercorn 0.17.3. The script fails if its output differs from the
# expected output below.
# Requires JDK 17 or newer, Python 3 with pip and venv, and openssl. Uses only the loopback interface.
set -euo pipefail
work=$(mktemp -d)
server=
trap 'if [ -n "$server" ]; then kill "$server" 2>/dev/null || :; fi; rm -rf "$work"' EXIT
cd "$work"

python3 -m venv python
python/bin/pip -q --disable-pip-version-check install hypercorn==0.17.3 h2==4.4.1
openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -days 2 -subj /CN=localhost \
  -addext subjectAltName=DNS:localhost 2>/dev/null
keytool -importcert -noprompt -alias server -file cert.pem -keystore trust.p12 -storepass changeit 2>/dev/null
cat >hello.py <<'PY'
async def app(scope, receive, send):
    if scope["type"] == "http":
        await send({"type": "http.response.start", "status": 200, "headers": []})
        await send({"type": "http.response.body", "body": b"hello"})
PY
port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
python/bin/hypercorn --certfile cert.pem --keyfile key.pem --bind "127.0.0.1:$port" hello:app >server.log 2>&1 &
server=$!
for _ in $(seq 1 100); do (: <"/dev/tcp/127.0.0.1/$port") 2>/dev/null && break; sleep 0.1; done

cat >Silent.java <<'JAVA'
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

class Silent {
    static final AtomicInteger connections = new AtomicInteger();
    static volatile int silentUpTo;

    public static void main(String[] arguments) throws Exception {
        ServerSocket front = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        daemon(() -> {
            while (true) {
                Socket client = front.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(arguments[0]));
                int number = connections.incrementAndGet();
                daemon(() -> forward(client, server, number));
                daemon(() -> forward(server, client, number));
            }
        });
        URI uri = URI.create("https://localhost:" + front.getLocalPort() + "/");
        HttpClient client = HttpClient.newHttpClient();
        System.out.println("initial request: " + send(client, uri));
        silentUpTo = connections.get();
        for (int i = 1; i <= 3; i++) {
            System.out.println("request " + i + " on a dead connection: " + send(client, uri));
        }
        System.out.println("connections of this client: " + connections.get());
        System.out.println("a new client: " + send(HttpClient.newHttpClient(), uri));
    }

    static String send(HttpClient client, URI uri) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(uri).timeout(Duration.ofSeconds(3)).build();
        try {
            var response = client.send(request, BodyHandlers.ofString());
            return response.version() + " " + response.statusCode();
        } catch (HttpTimeoutException e) {
            return "timed out";
        }
    }

    interface Task {
        void run() throws IOException;
    }

    static void daemon(Task task) {
        Thread thread = new Thread(() -> {
            try {
                task.run();
            } catch (IOException e) {
                return;
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    static void forward(Socket from, Socket to, int number) throws IOException {
        byte[] bytes = new byte[8192];
        for (int read = from.getInputStream().read(bytes); read >= 0; read = from.getInputStream().read(bytes)) {
            if (number > silentUpTo) {
                to.getOutputStream().write(bytes, 0, read);
            }
        }
    }
}
JAVA
java -version 2>&1 | head -n 1
java -Djavax.net.ssl.trustStore=trust.p12 -Djavax.net.ssl.trustStorePassword=changeit Silent.java "$port" | tee actual
diff actual - <<'EXPECTED'
initial request: HTTP_2 200
request 1 on a dead connection: timed out
request 2 on a dead connection: timed out
request 3 on a dead connection: timed out
connections of this client: 1
a new client: HTTP_2 200
EXPECTED
echo 'reproduced'
