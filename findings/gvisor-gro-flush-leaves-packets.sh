#!/usr/bin/env bash
# gVisor's receive offload (pkg/tcpip/stack/gro) keeps packets after Flush, which is documented to send all of them.
#
# A call delivers only the first packet of each of its eight hash buckets. Segments of other TCP connections in the same
# bucket wait for a later call. The hash is the sum of addresses and ports, so source ports 8 apart share a bucket.
#
# Observed with the module's snapshot of 2025-05-03, which wireguard-go requires. The script fails if its output differs
# from the expected output below. Requires Go.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >main.go <<'GO'
package main

import (
	"fmt"

	"gvisor.dev/gvisor/pkg/buffer"
	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/header"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/stack/gro"
)

type counter struct {
	stack.NetworkDispatcher
	packets int
}

func (c *counter) DeliverNetworkPacket(tcpip.NetworkProtocolNumber, *stack.PacketBuffer) { c.packets++ }

func segment(port uint16) *stack.PacketBuffer {
	from, to := tcpip.AddrFrom4([4]byte{192, 0, 2, 1}), tcpip.AddrFrom4([4]byte{192, 0, 2, 2})
	ip := make(header.IPv4, 140)
	ip.Encode(&header.IPv4Fields{TotalLength: 140, TTL: 64, Protocol: 6, SrcAddr: from, DstAddr: to})
	ip.SetChecksum(^ip.CalculateChecksum())
	tcp := header.TCP(ip.Payload())
	tcp.Encode(&header.TCPFields{SrcPort: port, DstPort: 80, DataOffset: 20, Flags: header.TCPFlagAck})
	tcp.SetChecksum(^tcp.CalculateChecksum(header.PseudoHeaderChecksum(6, from, to, 120)))
	packet := stack.NewPacketBuffer(stack.PacketBufferOptions{Payload: buffer.MakeWithData(ip)})
	packet.NetworkProtocolNumber = header.IPv4ProtocolNumber
	return packet
}

func main() {
	for _, ports := range [][]uint16{{4000, 4001, 4002}, {4000, 4008, 4016}} {
		var delivered counter
		offload := gro.GRO{Dispatcher: &delivered}
		offload.Init(true)
		for _, port := range ports {
			offload.Enqueue(segment(port))
		}
		fmt.Print("ports ", ports, ", delivered after each flush:")
		for range ports {
			offload.Flush()
			fmt.Print(" ", delivered.packets)
		}
		fmt.Println()
	}
}
GO
export GOFLAGS='-modcacherw -trimpath' GOMODCACHE=$work/.modules CGO_ENABLED=0
{ go mod init example && go get gvisor.dev/gvisor/pkg/tcpip/stack/gro@v0.0.0-20250503011706-39ed1f5ac29c; } 2>go.log || { cat go.log; exit 1; }
go run . | tee actual
diff - actual <<'EXPECTED'
ports [4000 4001 4002], delivered after each flush: 3 3 3
ports [4000 4008 4016], delivered after each flush: 1 2 3
EXPECTED
