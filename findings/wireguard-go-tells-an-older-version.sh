#!/usr/bin/env bash
# The December 2023 snapshot of wireguard-go reports the February 2023 version, because only tagged releases update it.
#
# Distributions package snapshots under their own dates: this one is 0.0.20231211 in Debian 12 backports. Unlike the
# February release it supports UDP segmentation offload, so 'wireguard-go --version' cannot detect that feature.
#
# Observed with the module's snapshot of 2023-12-11. The script fails if its output differs from the expected output
# below.
# Requires Linux and Go.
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
} | tee actual
diff - actual <<'EXPECTED'
wireguard-go v0.0.20230223
built from v0.0.0-20231211153847-12269c276173
it has UDP segmentation offload
EXPECTED
