#!/usr/bin/env bash
# If nftables rewrites the source port of a UDP batch (UDP_SEGMENT) and the interface has no checksum offload, every datagram
# of the batch leaves with a wrong checksum. The sender gets no error, and single datagrams are fine.
#
# A raw write, for which nftables adjusts no checksum, has the opposite effect: it suits the batch, but not a single datagram.
#
# Observed with Linux 7.3 and nftables 1.0.6. The script fails if its output differs from the expected output below.
# Requires root, nft, ethtool and Python.
set -euo pipefail
[ "${1-}" = isolated ] || exec unshare --net --mount "$0" isolated
mount -t tmpfs tmpfs /run
ip netns add sender
ip link add link0 up type veth peer name link1 netns sender
ip addr add 192.0.2.1/24 dev link0
ip netns exec sender sh -c 'ip addr add 192.0.2.2/24 dev link1; ip link set link1 up'
ethtool -K link0 rx off >/dev/null

send='
import socket
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 4000))
s.sendto(b"s" * 100, ("192.0.2.1", 9))
s.setsockopt(socket.SOL_UDP, 103, 100)  # UDP_SEGMENT
s.sendto(b"b" * 300, ("192.0.2.1", 9))'
receive='
import contextlib, socket, subprocess, sys
s = socket.socket(type=socket.SOCK_DGRAM)
s.bind(("", 9))
s.settimeout(2)
subprocess.run(sys.argv[1:], check=True)
received = b""
with contextlib.suppress(TimeoutError):
    for _ in range(4):
        received += s.recv(1)
print(received.count(b"s"), "single,", received.count(b"b"), "batched")'

for offload in on off; do
  ip netns exec sender ethtool -K link1 tx $offload tx-udp-segmentation off >/dev/null
  for statement in accept 'udp sport set 4001' '@th,0,16 set 4001'; do
    ip netns exec sender nft "flush ruleset; table inet t { chain c { type filter hook output priority 0; udp sport 4000 $statement; }; }"
    echo "offload $offload, $statement: $(python3 -c "$receive" ip netns exec sender python3 -c "$send")"
  done
done | tee /run/actual
diff - /run/actual <<'EXPECTED'
offload on, accept: 1 single, 3 batched
offload on, udp sport set 4001: 1 single, 3 batched
offload on, @th,0,16 set 4001: 1 single, 3 batched
offload off, accept: 1 single, 3 batched
offload off, udp sport set 4001: 1 single, 0 batched
offload off, @th,0,16 set 4001: 0 single, 3 batched
EXPECTED
