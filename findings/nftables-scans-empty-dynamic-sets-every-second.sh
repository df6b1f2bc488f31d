#!/usr/bin/env bash
# The kernel collects garbage in each dynamic nftables set every second, even if the set is empty and has no timeouts.
# A scan takes time in proportion to the declared size, and is charged to kernel workers instead of any program.
# A longer gc-interval avoids that, but is accepted only together with the flag 'timeout'.
#
# Observed with nftables 1.0.6 on Linux 7.3. The script fails if its output differs from the expected output below.
# Requires root, nft, and the host's PID namespace.
set -euo pipefail
[ "${1-}" = isolated ] || exec unshare --net "$0" isolated

worker_ticks() {
  { cat /proc/[0-9]*/stat 2>/dev/null || true; } | awk '$2 ~ /^\(kworker\/[0-9]/ { sum += $15 } END { print sum }'
}

# Prints the CPU ticks of the kernel's workers in 10 seconds with 100 empty sets.
measure() {
  local before
  nft flush ruleset
  for i in $(seq 100); do echo "table inet t { set s$i { type ipv4_addr; size 40000; $1; }; }"; done | nft -f -
  sleep 2
  before=$(worker_ticks)
  sleep 10
  echo $(($(worker_ticks) - before))
}

usual=$(measure 'flags dynamic')
rare=$(measure 'flags dynamic, timeout; gc-interval 1h')
echo "CPU ticks: $usual by default, $rare with a gc-interval of one hour"
actual=$(
  [ "$usual" -le $((3 * rare + 3)) ] || echo 'the default costs more than three times as much'
  nft 'table inet t { set other { type ipv4_addr; flags dynamic; gc-interval 1h; }; }' 2>/dev/null ||
    echo 'gc-interval is rejected without the flag timeout'
)
echo "$actual"
diff - <(echo "$actual") <<'EXPECTED'
the default costs more than three times as much
gc-interval is rejected without the flag timeout
EXPECTED
