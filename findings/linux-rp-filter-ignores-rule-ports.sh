#!/usr/bin/env bash
# Whether Linux's reverse path filter honors the port in a routing rule depends on which unrelated rules exist.
#
# The kernel extracts the ports of a received packet only if some rule matches a protocol or port without 'iif lo'. The
# filter's lookup uses 'iif lo', so with only such rules it sees port 0 and drops the replies to packets that they route.
# Any other rule with a protocol, even one without effect, makes it accept them.
#
# Observed with Linux 7.3. The script fails if its output differs from the expected output below.
# Requires Linux, root, iproute2 and socat.
set -euo pipefail
[ "${1-}" = inside ] || exec unshare --net --mount "$0" inside
mount -t tmpfs tmpfs /run
cd /run

ip netns add server
ip link add name uplink up type veth peer name eth0 netns server
ip link add name tunnel up type veth peer name other
ip link set other up
ip addr add 198.51.100.2/24 dev uplink
ip route add default via 198.51.100.1
ip -n server link set eth0 up
ip -n server addr add 198.51.100.1/24 dev eth0
ip -n server addr add 192.0.2.1 dev eth0
ip netns exec server timeout 30 socat TCP-LISTEN:7443,fork SYSTEM:'echo connected' &
trap 'kill $!' EXIT

ip route add 192.0.2.1 dev tunnel table 100
ip rule add pref 10 iif lo dport 7443 lookup main
ip rule add pref 20 lookup 100

connect() { echo "$1: $(timeout 4 socat -u TCP:192.0.2.1:7443,retry=3 - 2>/dev/null || echo 'no reply')"; }
{
  echo 2 >/proc/sys/net/ipv4/conf/uplink/rp_filter
  connect loose
  echo 0 >/proc/sys/net/ipv4/conf/all/rp_filter
  echo 1 >/proc/sys/net/ipv4/conf/uplink/rp_filter
  connect strict
  ip rule add pref 30 ipproto 17 nop
  connect 'strict, with an unrelated rule'
} | tee actual
diff - actual <<'EXPECTED'
loose: connected
strict: no reply
strict, with an unrelated rule: connected
EXPECTED
