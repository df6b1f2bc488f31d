#!/usr/bin/env bash
# When one configuration request switches on a peer's persistent keepalive, wireguard-go also starts a handshake with
# the peers that follow it in the request, although they have no keepalive. It stops at a peer with an explicit "off".
#
# Observed with the module's snapshot of 2026-10-24.
# The script fails if its output differs from the expected output below.
# Requires Linux, root, Go, iproute2 and wireguard-tools. It runs in private network and mount namespaces.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

GOBIN=$work GOFLAGS=-modcacherw GOMODCACHE=$work/modules \
  go install golang.zx2c4.com/wireguard@v0.0.0-20261024220952-b3bc704ef0ee 2>go.log || { cat go.log; exit 1; }

cat >scenario <<'SCENARIO'
mount -t tmpfs tmpfs /run
umask 077
ip link set lo up
./wireguard wg0 >/dev/null 2>&1
trap 'ip link del wg0' EXIT
wg genkey >key
wg set wg0 private-key key
ip link set wg0 up
for _ in $(seq 300); do [ "$(wg show wg0 listen-port)" = 0 ] || break; sleep 0.05; done

settings=('' 'persistent-keepalive 25' '' 'persistent-keepalive off' '')
for i in "${!settings[@]}"; do
  keys[i]=$(wg genkey | wg pubkey)
  request+=(peer "${keys[i]}" endpoint 127.0.0.1:9 ${settings[i]})
done
wg set wg0 "${request[@]}"
for i in "${!settings[@]}"; do
  echo "${settings[i]:-no setting}: sent $(wg show wg0 transfer | grep -F "${keys[i]}" | cut -f3) bytes"
done
SCENARIO

unshare --net --mount bash -eu scenario | tee actual
diff - actual <<'EXPECTED'
no setting: sent 0 bytes
persistent-keepalive 25: sent 148 bytes
no setting: sent 148 bytes
persistent-keepalive off: sent 0 bytes
no setting: sent 0 bytes
EXPECTED
