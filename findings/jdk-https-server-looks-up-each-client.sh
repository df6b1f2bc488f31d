#!/usr/bin/env bash
# The JDK's HttpsServer asks DNS for the name of each client before it answers the TLS handshake; its HttpServer does not.
#
# No handler has asked for that name. Where the name server is silent, as behind a firewall that drops, each new
# connection waits for the resolver's timeout, 10 s with the C library's defaults. With -Djdk.net.hosts.file Java asks no
# name server at all, and the wait is gone.
#
# Seen with OpenJDK 17.0.18 and 25.0.2 of conda-forge; the output is below, and the script fails if it changes. Needs root,
# micromamba, curl, iproute2 and python3. All packets stay on the loopback interface of a network namespace.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
versions='17.0.18 25.0.2'
for version in $versions; do micromamba create -q -y -r "$work/mamba" -p "$work/$version" -c conda-forge "openjdk=$version" >/dev/null; done

"$work/17.0.18/bin/keytool" -genkeypair -keyalg EC -dname CN=test -keystore keys.p12 -storepass secret 2>/dev/null
cat >Server.java <<'JAVA'
import com.sun.net.httpserver.*;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLContext;

public class Server {
    public static void main(String[] arguments) throws Exception {
        HttpsServer secure = HttpsServer.create(new InetSocketAddress(8443), 0);
        secure.setHttpsConfigurator(new HttpsConfigurator(SSLContext.getDefault()));
        for (HttpServer server : new HttpServer[] {secure, HttpServer.create(new InetSocketAddress(8080), 0)}) {
            server.createContext("/", exchange -> exchange.sendResponseHeaders(204, -1));
            server.start();
        }
        System.out.println("up");
    }
}
JAVA
echo 'nameserver 127.0.0.1' >resolv.conf

unshare --net --mount --pid --fork --mount-proc bash -eu -s $versions <<'INSIDE' | tee seen
mount --bind resolv.conf /etc/resolv.conf
ip link set lo up
ip addr add 192.0.2.7/32 dev lo
python3 -c 'import socket, signal; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("127.0.0.1", 53)); signal.pause()' &
ask() {
  curl -ks --noproxy '*' -w '%{time_total}\n' "$1" | awk '{ print ($1 > 9 ? "waits" : "at once") }'
}
for version in "$@"; do
  for option in -Dnothing -Djdk.net.hosts.file=/etc/hosts; do
    : >log
    "$version/bin/java" "$option" -Djavax.net.ssl.keyStore=keys.p12 -Djavax.net.ssl.keyStorePassword=secret Server.java >log </dev/null &
    for _ in $(seq 300); do grep -q up log && break; sleep 0.1; done
    echo "$version $option: http $(ask http://192.0.2.7:8080), https $(ask https://192.0.2.7:8443)"
    kill $!
    wait $! || :
  done
done
INSIDE
diff seen - <<'SEEN'
17.0.18 -Dnothing: http at once, https waits
17.0.18 -Djdk.net.hosts.file=/etc/hosts: http at once, https at once
25.0.2 -Dnothing: http at once, https waits
25.0.2 -Djdk.net.hosts.file=/etc/hosts: http at once, https at once
SEEN
echo 'as described'
