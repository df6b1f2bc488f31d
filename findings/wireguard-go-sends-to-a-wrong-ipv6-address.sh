#!/usr/bin/env bash
# wireguard-go sends to the wrong IPv6 address after it has sent to an IPv4 peer.
#
# It reuses one destination buffer for both address families, and then copies only the first four bytes of an IPv6
# address into it; the remaining bytes are stale. Interfaces whose peers all use one family are not affected, nor is
# version 0.0.20220316. A fix was proposed in upstream pull request 135.
#
# Observed with the module's snapshots of 2023-12-11 and 2026-10-24. The script fails if its output differs from the
# expected output below.
# Requires Linux, root, Go, iproute2, wireguard-tools and nftables. It runs in private network and mount namespaces.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

GOBIN=$work GOFLAGS=-modcacherw GOMODCACHE=$work/modules \
  go install golang.zx2c4.com/wireguard@v0.0.0-20261024220952-b3bc704ef0ee 2>go.log || { cat go.log; exit 1; }

cat >scenario <<'SCENARIO'
mount -t tmpfs tmpfs /run
ip link add line type veth peer name other-end
ip addr add 192.0.2.1/24 dev line
ip addr add 2001:db8::1/32 dev line nodad
ip link set other-end up
ip link set line up
nft 'table inet seen { set to { type ipv6_addr; flags dynamic; }; chain out { type filter hook output priority 0; udp dport 51820 add @to { ip6 daddr }; }; }'
# With GOMAXPROCS=1 there is a single buffer pool, so the result depends only on the order below.
GOMAXPROCS=1 ./wireguard wg0 >/dev/null 2>&1
wg genkey | wg set wg0 private-key /dev/stdin
ip link set wg0 up
for _ in $(seq 100); do [ "$(wg show wg0 listen-port)" = 0 ] || break; sleep 0.05; done
for endpoint in "$@"; do
  wg set wg0 peer "$(wg genkey | wg pubkey)" endpoint "$endpoint:51820" persistent-keepalive 25
done
for _ in $(seq 100); do ! nft list set inet seen to | grep -q elements || break; sleep 0.05; done
echo "peers at $*: sent to $(nft list set inet seen to | sed -n 's/.*elements = { \(.*\) }/\1/p')"
ip link del wg0
SCENARIO

{
  unshare --net --mount bash -eu scenario '[2001:db8:1::2]'
  unshare --net --mount bash -eu scenario 192.0.2.2 '[2001:db8:1::2]'
} | tee actual
diff - actual <<'EXPECTED'
peers at [2001:db8:1::2]: sent to 2001:db8:1::2
peers at 192.0.2.2 [2001:db8:1::2]: sent to 2001:db8::
EXPECTED
