#!/usr/bin/env bash
# wireguard-go replies to a handshake from the host's primary address, even if it arrived on a secondary address.
#
# The initiator then roams to the primary address or, behind a NAT or firewall, receives no reply. Version 0.0.20220316
# replies from the correct address.
#
# Observed with Debian's 0.0.20231211 and the module's snapshot of 2026-10-24, on Linux with UDP_GRO (5.12 or newer).
# The script fails if its output differs from the expected output below.
# Requires Linux, root, Go, iproute2 and wireguard-tools. It runs in private network and mount namespaces.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

GOBIN=$work GOFLAGS=-modcacherw GOMODCACHE=$work/modules \
  go install golang.zx2c4.com/wireguard@v0.0.0-20261024220952-b3bc704ef0ee 2>go.log || { cat go.log; exit 1; }

cat >scenario <<'SCENARIO'
mount -t tmpfs tmpfs /run
umask 077
ip netns add server
ip link add line type veth peer name line netns server
ip addr add 192.0.2.1/24 dev line
ip -n server addr add 192.0.2.2/24 dev line
ip -n server addr add 192.0.2.99/24 dev line
ip link set line up
ip -n server link set line up
wg genkey >server.key
wg genkey >client.key
ip netns exec server ./wireguard wg1 >/dev/null 2>&1
./wireguard wg0 >/dev/null 2>&1
ip -n server link set wg1 up
ip link set wg0 up
wg set wg1 private-key server.key listen-port 51820 peer "$(wg pubkey <client.key)"
wg set wg0 private-key client.key peer "$(wg pubkey <server.key)" endpoint 192.0.2.99:51820 persistent-keepalive 1
for _ in $(seq 300); do [ "$(wg show wg0 latest-handshakes | cut -f2)" = 0 ] || break; sleep 0.05; done
echo "sent to 192.0.2.99:51820, reply from $(wg show wg0 endpoints | cut -f2)"
ip link del wg0
ip -n server link del wg1
SCENARIO

unshare --net --mount bash -eu scenario | tee actual
diff - actual <<'EXPECTED'
sent to 192.0.2.99:51820, reply from 192.0.2.2:51820
EXPECTED
