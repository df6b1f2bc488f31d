#!/usr/bin/env bash
# gVisor's netstack fragments a large UDP datagram, but gives every fragment the flag "don't fragment" and the ID 0.
#
# RFC 6864 section 4.3 requires a unique ID, because a receiver otherwise joins the fragments of different datagrams when
# one is lost or late. The MTU of the route has no effect on the fragments. Turning off path MTU discovery restores the IDs.
#
# Observed with the module's snapshot of 2026-09-15. The script fails if its output differs from the expected output
# below. Requires Go.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >main.go <<'GO'
package main

import (
	"bytes"
	"fmt"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/header"
	"gvisor.dev/gvisor/pkg/tcpip/link/channel"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/transport/udp"
	"gvisor.dev/gvisor/pkg/waiter"
)

func main() {
	s := stack.New(stack.Options{
		NetworkProtocols:   []stack.NetworkProtocolFactory{ipv4.NewProtocol},
		TransportProtocols: []stack.TransportProtocolFactory{udp.NewProtocol},
	})
	link := channel.New(8, 1420, "")
	from, to := tcpip.AddrFrom4([4]byte{192, 0, 2, 1}), tcpip.AddrFrom4([4]byte{192, 0, 2, 2})
	s.CreateNIC(1, link)
	s.AddProtocolAddress(1, tcpip.ProtocolAddress{Protocol: ipv4.ProtocolNumber, AddressWithPrefix: from.WithPrefix()}, stack.AddressProperties{})
	s.AddRoute(tcpip.Route{Destination: header.IPv4EmptySubnet, NIC: 1, MTU: 1200})
	socket, _ := s.NewEndpoint(udp.ProtocolNumber, ipv4.ProtocolNumber, &waiter.Queue{})
	send := func(label string) {
		socket.Write(bytes.NewReader(make([]byte, 2000)), tcpip.WriteOptions{To: &tcpip.FullAddress{Addr: to, Port: 9}})
		ip := header.IPv4(link.Read().ToView().AsSlice())
		fmt.Println(label, len(ip), "bytes, MF", ip.More(), "DF", ip.Flags()&header.IPv4FlagDontFragment != 0, "ID is 0", ip.ID() == 0)
		link.Drain()
	}
	send("first:")
	send("second:")
	socket.SetSockOptInt(tcpip.MTUDiscoverOption, int(tcpip.PMTUDiscoveryDont))
	send("without discovery:")
}
GO
export GOFLAGS='-modcacherw -trimpath' GOMODCACHE=$work/.modules CGO_ENABLED=0
{ go mod init example && go get gvisor.dev/gvisor/pkg/tcpip/stack@v0.0.0-20260915211658-a6f909f08a72; } 2>go.log || { cat go.log; exit 1; }
go run . | tee actual
diff - actual <<'EXPECTED'
first: 1420 bytes, MF true DF true ID is 0 true
second: 1420 bytes, MF true DF true ID is 0 true
without discovery: 1420 bytes, MF true DF false ID is 0 false
EXPECTED
