#!/usr/bin/env bash
# A long-running 'nft -i' keeps about 512 KiB of private memory for each table of the host, even one with a single rule.
#
# A command that needs no cache, such as 'describe', frees that memory after the ruleset has changed. The system gets it
# back only if glibc's threshold for mmap is fixed, so neither measure helps alone.
#
# Observed with nftables 1.0.6 and glibc 2.36. The script fails if its output differs from the expected output below.
# Requires root and nft.
set -euo pipefail
[ "${1-}" = isolated ] || exec unshare --net "$0" isolated

# measure VARIABLE=VALUE COMMAND: prints nft's memory after it has created 20 tables and run the command.
measure() {
  local pid
  nft flush ruleset
  exec 3> >(exec env HOME=/dev/null "$1" nft -i >/dev/null)
  pid=$!
  { printf 'table inet t%d { chain c { tcp dport 1 accept; }; }\n' $(seq 20) && echo "$2"; } >&3
  for _ in $(seq 300); do
    if nft list table inet t20 >/dev/null 2>&1 && grep -q 'sleeping' "/proc/$pid/status"; then break; fi
    sleep 0.1
  done
  awk '/^RssAnon/ { print ($2 > 10240 ? "over 10 MiB" : $2 < 2048 ? "under 2 MiB" : $2 " KiB") }' "/proc/$pid/status"
  exec 3>&-
}

actual=$(for threshold in DEFAULT=1 MALLOC_MMAP_THRESHOLD_=131072; do
  for command in '' 'describe tcp dport'; do echo "${threshold%=*}, '$command': $(measure "$threshold" "$command")"; done
done)
echo "$actual"
diff - <(echo "$actual") <<'EXPECTED'
DEFAULT, '': over 10 MiB
DEFAULT, 'describe tcp dport': over 10 MiB
MALLOC_MMAP_THRESHOLD_, '': over 10 MiB
MALLOC_MMAP_THRESHOLD_, 'describe tcp dport': under 2 MiB
EXPECTED
