package main

import (
	"math/rand/v2"
	"slices"
	"sync/atomic"

	"gvisor.dev/gvisor/pkg/tcpip/header"
)

// minRouteMTU leaves room for data after any headers.
const minRouteMTU = 576

// fragmenter splits the stack's packets to fit the MTU of their route. The stack applies that MTU only to the segment
// size of new TCP connections, and fragments everything else for the MTU of its link.
type fragmenter struct{ lastID atomic.Uint32 }

func newFragmenter() *fragmenter {
	var f fragmenter
	f.lastID.Store(rand.Uint32())
	return &f
}

// split returns the fragments of a packet, which may be a fragment itself.
func (f *fragmenter) split(packet []byte, mtu int) [][]byte {
	if header.IPVersion(packet) == header.IPv4Version {
		return f.splitV4(packet, mtu)
	}
	return f.splitV6(packet, mtu)
}

// splitV4 implements RFC 791 section 3.2.
func (f *fragmenter) splitV4(packet header.IPv4, mtu int) (fragments [][]byte) {
	id, offset := packet.ID(), int(packet.FragmentOffset())
	if packet.Flags()&header.IPv4FlagDontFragment != 0 {
		// Such a packet has no unique ID (RFC 6864 section 4.1).
		id = uint16(f.lastID.Add(1))
	}
	head, end := packet[:packet.HeaderLength()], offset+len(packet.Payload())
	for data := range slices.Chunk(packet.Payload(), (mtu-len(head))&^7) {
		var flags uint8
		if packet.More() || offset+len(data) < end {
			flags = header.IPv4FlagMoreFragments
		}
		fragment := slices.Concat(head, data)
		fragment.SetID(id)
		fragment.SetFlagsFragmentOffset(flags, uint16(offset))
		fragment.SetTotalLength(uint16(len(fragment)))
		fragment.SetChecksum(0)
		fragment.SetChecksum(^fragment.CalculateChecksum())
		fragments, offset = append(fragments, fragment), offset+len(data)
	}
	return fragments
}

// splitV6 implements RFC 8200 section 4.5. The stack's unicast packets have no other extension headers.
func (f *fragmenter) splitV6(packet header.IPv6, mtu int) (fragments [][]byte) {
	const headerBytes = header.IPv6MinimumSize + header.IPv6FragmentHeaderSize
	protocol, payload, id, offset, more := packet.TransportProtocol(), packet.Payload(), f.lastID.Add(1), 0, false
	if whole := header.IPv6Fragment(payload); protocol == header.IPv6FragmentHeader {
		protocol, payload = whole.TransportProtocol(), whole.Payload()
		id, offset, more = whole.ID(), 8*int(whole.FragmentOffset()), whole.More()
	}
	end := offset + len(payload)
	for data := range slices.Chunk(payload, (mtu-headerBytes)&^7) {
		fragment := append(make(header.IPv6, headerBytes, mtu), data...)
		fragment.Encode(&header.IPv6Fields{
			PayloadLength:     uint16(len(fragment) - header.IPv6MinimumSize),
			TransportProtocol: protocol,
			HopLimit:          packet.HopLimit(),
			SrcAddr:           packet.SourceAddress(),
			DstAddr:           packet.DestinationAddress(),
			ExtensionHeaders: header.IPv6ExtHdrSerializer{&header.IPv6SerializableFragmentExtHdr{
				FragmentOffset: uint16(offset / 8),
				M:              more || offset+len(data) < end,
				Identification: id,
			}},
		})
		fragments, offset = append(fragments, fragment), offset+len(data)
	}
	return fragments
}
