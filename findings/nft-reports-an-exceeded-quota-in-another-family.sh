#!/usr/bin/env bash
# When a packet exceeds a named quota of an inet table, 'nft monitor' reports the quota as added to a table of the
# packet's family, which does not exist. No end of a transaction follows, and later packets cause no event.
#
# Observed with nftables 1.0.6 on Linux 7.3. The script fails if its output differs from the expected output below.
# Requires root, nft, ip and ping.
set -euo pipefail
[ "${1-}" = isolated ] || exec unshare --net "$0" isolated

ip link set lo up
nft 'table inet t { quota q { over 1 bytes; }; chain out { type filter hook output priority 0; quota name q; }; }'
actual=$({
  timeout 5 nft monitor 2>/dev/null &
  # The monitor is ready once a netfilter socket has joined a multicast group.
  timeout 3 sh -c "until awk '\$2 == 12 && \$4 != \"00000000\"' /proc/net/netlink | grep -q .; do sleep 0.1; done"
  ping -c 3 -i 0.2 127.0.0.1 >/dev/null
} | sed 's/ *$//')
echo "$actual"
diff - <(echo "$actual") <<'EXPECTED'
add quota ip t q { over 1 bytes used 1 bytes }
EXPECTED
