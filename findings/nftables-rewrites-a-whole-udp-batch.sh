#!/usr/bin/env bash
# An nftables rule that matches on the UDP payload sees a batch of datagrams (UDP_SEGMENT) as one packet.
#
# Over loopback, the batch is split only at the receiving socket. The rule reads the first datagram, and its
# rewrite applies to all. A program that separates two protocols on one port by content must not batch them together.
#
# Observed with Linux 7.3 and nftables 1.0.6. The script fails if its output differs from the expected output below.
# Requires Linux, root, iproute2, nftables and Python 3.
set -euo pipefail
[ "${1-}" = inside ] || exec unshare --net "$0" inside

ip link set lo up
# Deliver the datagrams that begin with 'B' to port 4001.
nft 'table inet t { chain c { type filter hook input priority 0; udp dport 4000 @th,64,8 0x42 udp dport set 4001; }; }'

actual=$(python3 - <<'PYTHON'
import select, socket, struct

UDP_SEGMENT = 103
sender, *receivers = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(3))
for port, receiver in enumerate(receivers, 4000):
    receiver.bind(("127.0.0.1", port))
sender.connect(("127.0.0.1", 4000))

def report(label):
    ports = {}
    for _ in range(2):
        receiver = select.select(receivers, [], [], 5)[0][0]
        ports[receiver.recv(99).decode()] = receiver.getsockname()[1]
    print(f"{label}: A to {ports['AAAA']}, B to {ports['BBBB']}")

sender.send(b"AAAA")
sender.send(b"BBBB")
report("separately")
for batch in "AAAABBBB", "BBBBAAAA":
    sender.sendmsg([batch.encode()], [(socket.SOL_UDP, UDP_SEGMENT, struct.pack("H", 4))])
    report(f"batch, {batch[0]} first")
PYTHON
)
echo "$actual"
diff - <(echo "$actual") <<'EXPECTED'
separately: A to 4000, B to 4001
batch, A first: A to 4000, B to 4000
batch, B first: A to 4001, B to 4001
EXPECTED
