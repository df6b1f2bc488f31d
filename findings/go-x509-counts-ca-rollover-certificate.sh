#!/usr/bin/env bash
# Go's crypto/x509 counts a self-issued key rollover certificate against the path length constraint of a CA.
#
# RFC 5280 section 4.2.1.9 exempts self-issued certificates, and OpenSSL follows it. When a CA with path length 0 certifies
# its own next key, curl keeps working with the old CA file, but Go programs such as Prometheus do not.
#
# Observed with Go 1.25.5 and OpenSSL 3.5.4. The script fails if its output differs from the expected output below.
# Requires micromamba.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
micromamba create -qy -p "$work/env" -c conda-forge go-nocgo=1.25.5 openssl=3.5.4 >/dev/null
PATH=$work/env/bin:$PATH

cat >verify.go <<'GO'
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
)

func pool(file string) *x509.CertPool {
	text, _ := os.ReadFile(file)
	certificates := x509.NewCertPool()
	certificates.AppendCertsFromPEM(text)
	return certificates
}

func main() {
	pair, _ := tls.LoadX509KeyPair("leaf.pem", "leaf.key")
	_, err := pair.Leaf.Verify(x509.VerifyOptions{Roots: pool("old.pem"), Intermediates: pool("new.pem")})
	fmt.Println(err)
}
GO
env -u GOROOT CGO_ENABLED=0 GOCACHE="$work/cache" go build verify.go

# issue FILE SUBJECT CONSTRAINTS [ISSUER]
issue() {
  openssl req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout "$1.key" -out "$1.pem" -subj "/CN=$2" \
    -addext "basicConstraints=critical,$3" ${4:+-CA "$4.pem" -CAkey "$4.key"} 2>/dev/null
}

for length in 0 1; do
  issue old ca "CA:true,pathlen:$length"
  issue new ca CA:true,pathlen:0 old
  issue leaf server CA:false new
  echo "path length $length, OpenSSL: $(openssl verify -CAfile old.pem -untrusted new.pem leaf.pem)"
  echo "path length $length, Go: $(./verify)"
done | tee actual

diff - actual <<'EXPECTED'
path length 0, OpenSSL: leaf.pem: OK
path length 0, Go: x509: too many intermediates for path length constraint
path length 1, OpenSSL: leaf.pem: OK
path length 1, Go: <nil>
EXPECTED
