#!/usr/bin/env bash
# 'nft list sets table inet a' also prints the sets of every other table of that family, with their elements.
# 'nft list counters table inet a' prints only the named table.
#
# Observed with nftables 1.0.6. The script fails if its output differs from the expected output below.
# Requires root and nft.
set -euo pipefail
[ "${1-}" = isolated ] || exec unshare --net "$0" isolated

nft 'table inet a { counter of_a {}; set of_a { type inet_service; elements = { 1 }; }; }
  table inet b { counter of_b {}; set of_b { type inet_service; elements = { 2 }; }; }'
actual=$(for type in counters sets; do
  echo "$type: $(nft list "$type" table inet a | grep -oE 'of_.|\{ [0-9] \}' | paste -sd ' ')"
done)
echo "$actual"
diff - <(echo "$actual") <<'EXPECTED'
counters: of_a
sets: of_a { 1 } of_b { 2 }
EXPECTED
