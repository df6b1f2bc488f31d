#!/usr/bin/env bash
# The JDK's HttpsServer does a reverse DNS lookup of each client before the TLS handshake. HttpServer does not.
#
# The lookup happens even if no handler uses the name. If the DNS server does not respond, e.g. behind a firewall, each
# new connection waits for the resolver timeout, 10 s with the libc defaults. -Djdk.net.hosts.file disables DNS lookups
# and removes the delay.
#
# Observed with OpenJDK 17.0.18 and 25.0.2 from conda-forge. The script fails if its output differs from the expected
# output below.
# Requires root, micromamba, curl, iproute2 and python3. All packets stay on the loopback interface of a network
# namespace.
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

unshare --net --mount --pid --fork --mount-proc bash -eu -s $versions <<'INSIDE' | tee actual
mount --bind resolv.conf /etc/resolv.conf
ip link set lo up
ip addr add 192.0.2.7/32 dev lo
python3 -c 'import socket, signal; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("127.0.0.1", 53)); signal.pause()' &
probe() {
  curl -ks --noproxy '*' -w '%{time_total}\n' "$1" | awk '{ print ($1 > 9 ? "delayed" : "immediate") }'
}
for version in "$@"; do
  for option in -Dnothing -Djdk.net.hosts.file=/etc/hosts; do
    : >log
    "$version/bin/java" "$option" -Djavax.net.ssl.keyStore=keys.p12 -Djavax.net.ssl.keyStorePassword=secret Server.java >log </dev/null &
    for _ in $(seq 300); do grep -q up log && break; sleep 0.1; done
    echo "$version $option: http $(probe http://192.0.2.7:8080), https $(probe https://192.0.2.7:8443)"
    kill $!
    wait $! || :
  done
done
INSIDE
diff actual - <<'EXPECTED'
17.0.18 -Dnothing: http immediate, https delayed
17.0.18 -Djdk.net.hosts.file=/etc/hosts: http immediate, https immediate
25.0.2 -Dnothing: http immediate, https delayed
25.0.2 -Djdk.net.hosts.file=/etc/hosts: http immediate, https immediate
EXPECTED
echo 'reproduced'
