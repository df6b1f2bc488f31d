#!/usr/bin/env bash
# Jetty ends an HTTP/2 stream with RST_STREAM(CANCEL) if it has sent a complete response before the request body arrived.
#
# RFC 9113 section 8.1 specifies NO_ERROR for this, so that the client keeps the response, and Jetty 12.1.9 sends that.
# Java 25's HttpClient reports a CANCEL as "RST_STREAM received Stream cancelled" instead of returning the status, for
# example the 401 of an upload. See https://github.com/jetty/jetty.project/issues/15290.
#
# Observed with Jetty 12.1.9 and 12.1.15. The script fails if its output differs from the expected output below.
# Requires JDK 17 and Maven. All packets stay on the loopback interface.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >EarlyResponse.java <<'JAVA'
import java.io.DataInputStream;
import java.net.Socket;
import java.util.HexFormat;
import org.eclipse.jetty.http2.ErrorCode;
import org.eclipse.jetty.http2.server.HTTP2CServerConnectionFactory;
import org.eclipse.jetty.server.*;
import org.eclipse.jetty.util.Callback;

public class EarlyResponse {
    public static void main(String[] arguments) throws Exception {
        Server server = new Server();
        var connector = new ServerConnector(server, new HTTP2CServerConnectionFactory(new HttpConfiguration()));
        connector.setHost("127.0.0.1");
        server.addConnector(connector);
        server.setHandler(new Handler.Abstract() {
            @Override
            public boolean handle(Request request, Response response, Callback callback) {
                response.setStatus(401);
                response.write(true, null, callback);
                return true;
            }
        });
        server.start();
        try (Socket socket = new Socket("127.0.0.1", connector.getLocalPort())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes());
            // Empty SETTINGS, and the HEADERS of "POST http://a/" without END_STREAM.
            socket.getOutputStream().write(HexFormat.of().parseHex("000000040000000000" + "000006010400000001838684010161"));
            var in = new DataInputStream(socket.getInputStream());
            for (int header = in.readInt(); (header & 0xff) != 3; header = in.readInt()) {
                in.skipNBytes(5 + (header >>> 8));
            }
            in.skipNBytes(5);
            System.out.println(arguments[0] + ": " + ErrorCode.from(in.readInt()));
        } finally {
            server.stop();
        }
    }
}
JAVA

for version in 12.1.9 12.1.15; do
  cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>finding</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency>
      <groupId>org.eclipse.jetty.http2</groupId><artifactId>jetty-http2-server</artifactId><version>$version</version>
    </dependency>
  </dependencies>
</project>
POM
  mvn -B -q "-Dmaven.repo.local=$work/repository" org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies \
    "-DoutputDirectory=$version" >&2
  java -cp "$version/*" EarlyResponse.java "$version" 2>/dev/null
done | tee actual
diff actual - <<'EXPECTED'
12.1.9: NO_ERROR
12.1.15: CANCEL_STREAM_ERROR
EXPECTED
echo 'reproduced'
