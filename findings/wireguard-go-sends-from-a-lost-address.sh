#!/usr/bin/env bash
# Debian 12's wireguard-go stops sending for about 15 seconds after the host's address changes.
#
# It caches the source address for each peer. If that address is removed, e.g. by a network change or a new DHCP lease,
# every send fails with "Network is unreachable" until the next handshake attempt clears the cache. The remote peer
# still sends to the old address and cannot help. Setting the peer's endpoint again, to the same value, restores traffic
# immediately. The newer version is not affected.
#
# Observed with wireguard-go 0.0.20220316-1+b4 and 0.0.20250521. The script fails if its output differs from the
# expected output below.
# Requires root, Debian 12 with iproute2, iputils-ping and wireguard-tools, and Go 1.23 or newer. All packets stay in
# two network namespaces.
set -euo pipefail
work=$(mktemp -d)
one=found-$$-1
two=found-$$-2
clean() {
  for host in "$one" "$two"; do
    for process in $(ip netns pids "$host" 2>/dev/null); do kill -9 "$process" 2>/dev/null || :; done
    ip netns del "$host" 2>/dev/null || :
  done
}
trap 'clean; chmod -R u+w "$work"; rm -rf "$work"' EXIT
cd "$work"
umask 077

mkdir debian newer
(cd debian && apt-get download -qq wireguard-go=0.0.20220316-1+b4 && dpkg -x ./*.deb .)
GOPATH=$work/go GOBIN=$work/newer go install golang.zx2c4.com/wireguard@v0.0.0-20250521234502-f333402bd9cb 2>go.log

# Each host has a separate directory for its control sockets.
on() {
  local host=$1
  shift
  ip netns exec "$host" sh -c 'mount --bind "$0" /run && exec "$@"' "$work/run-$host" "$@"
}

try() {
  local program=$1 host
  ip netns add "$one"
  ip netns add "$two"
  ip link add up0 netns "$one" type veth peer name up0 netns "$two"
  for host in "$one" "$two"; do
    mkdir -p "run-$host/wireguard"
    wg genkey >"$host.key"
    ip -n "$host" link set lo up
    ip -n "$host" link set up0 up
  done
  ip -n "$one" addr add 192.0.2.1/24 dev up0
  ip -n "$two" addr add 192.0.2.2/24 dev up0
  for host in "$one" "$two"; do on "$host" "$program" wg0 >/dev/null 2>&1; done
  on "$one" wg set wg0 listen-port 5555 private-key "$work/$one.key" \
    peer "$(wg pubkey <"$two.key")" allowed-ips 10.1.0.2/32 endpoint 192.0.2.2:5555
  on "$two" wg set wg0 listen-port 5555 private-key "$work/$two.key" \
    peer "$(wg pubkey <"$one.key")" allowed-ips 10.1.0.1/32
  ip -n "$one" addr add 10.1.0.1/24 dev wg0
  ip -n "$two" addr add 10.1.0.2/24 dev wg0
  ip -n "$one" link set wg0 up
  ip -n "$two" link set wg0 up
  on "$one" ping -q -c 5 -i 0.2 -w 10 10.1.0.2 >/dev/null

  ip -n "$one" addr del 192.0.2.1/24 dev up0
  ip -n "$one" addr add 192.0.2.9/24 dev up0
  local start=$SECONDS
  for _ in $(seq 1 60); do
    if on "$one" ping -q -c 1 -W 1 10.1.0.2 >/dev/null; then break; fi
  done
  if [ $((SECONDS - start)) -ge 10 ]; then echo 'outage of more than 10 s'; else echo 'no long outage'; fi
  clean
}

{
  echo "0.0.20220316 after an address change: $(try "$work/debian/usr/bin/wireguard-go")"
  echo "0.0.20250521 after an address change: $(try "$work/newer/wireguard")"
} | tee actual
diff actual - <<'EXPECTED'
0.0.20220316 after an address change: outage of more than 10 s
0.0.20250521 after an address change: no long outage
EXPECTED
echo 'reproduced'
