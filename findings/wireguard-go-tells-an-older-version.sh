#!/usr/bin/env bash
# wireguard-go of December 2023 tells the version of February 2023, since only tagged releases change that text.
#
# Distributions package such snapshots under their own dates: Debian 12's backports have this one as 0.0.20231211. It
# has UDP segmentation offload, which that release had not, so 'wireguard-go --version' cannot tell whether a program has that.
#
# Seen with the module's snapshot of 2023-12-11; the output is below, and the script fails if it changes.
# Needs Linux and Go.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

GOBIN=$work GOFLAGS=-modcacherw GOMODCACHE=$work/modules \
  go install golang.zx2c4.com/wireguard@v0.0.0-20231211153847-12269c276173 2>go.log || { cat go.log; exit 1; }

{
  ./wireguard --version | sed -n 1p
  go version -m wireguard | awk '$1 == "mod" { print "built from " $3 }'
  grep -l UDP_SEGMENT modules/golang.zx2c4.com/wireguard@*/conn/*.go >/dev/null && echo 'it has UDP segmentation offload'
} | tee seen
diff - seen <<'SEEN'
wireguard-go v0.0.20230223
built from v0.0.0-20231211153847-12269c276173
it has UDP segmentation offload
SEEN
