#!/usr/bin/env bash
# wireguard-go sends to a wrong IPv6 address once it has sent to a peer on IPv4.
#
# It reuses one buffer for the destinations of both families, and then copies only the first four bytes of an IPv6
# address into it. The rest is what was there before. An interface with peers of one family alone is not affected, nor is
# version 0.0.20220316. The mend was proposed as its pull request 135.
#
# Seen with the module's snapshots of 2023-12-11 and 2026-10-24; the output is below, and the script fails if it changes.
# Needs Linux, root, Go, iproute2, wireguard-tools and nftables. It runs in network and mount namespaces of its own.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

GOBIN=$work GOFLAGS=-modcacherw GOMODCACHE=$work/modules \
  go install golang.zx2c4.com/wireguard@v0.0.0-20261024220952-b3bc704ef0ee 2>go.log || { cat go.log; exit 1; }

cat >story <<'STORY'
mount -t tmpfs tmpfs /run
ip link add line type veth peer name other-end
ip addr add 192.0.2.1/24 dev line
ip addr add 2001:db8::1/32 dev line nodad
ip link set other-end up
ip link set line up
nft 'table inet seen { set to { type ipv6_addr; flags dynamic; }; chain out { type filter hook output priority 0; udp dport 51820 add @to { ip6 daddr }; }; }'
# With one processor Go has one pool of buffers, so the order below decides.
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
STORY

{
  unshare --net --mount bash -eu story '[2001:db8:1::2]'
  unshare --net --mount bash -eu story 192.0.2.2 '[2001:db8:1::2]'
} | tee seen
diff - seen <<'SEEN'
peers at [2001:db8:1::2]: sent to 2001:db8:1::2
peers at 192.0.2.2 [2001:db8:1::2]: sent to 2001:db8::
SEEN
