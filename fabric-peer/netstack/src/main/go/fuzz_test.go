package main

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"math"
	"net/netip"
	"testing"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip/header"
)

func framed(data []byte) []byte {
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...)
}

// FuzzRequest sends a request and the bytes that follow it. The handler must end once its client has.
func FuzzRequest(f *testing.F) {
	datagram := framed(append(appendEndpoint(nil, netip.MustParseAddrPort("10.0.0.1:53")), "query"...))
	for _, request := range []string{
		`{"op":"configure","sequence":1,"config":` + testConfig + `}`,
		`{"op":"configure"}`,
		`{"op":"configure","config":{"addresses":[""],"routes":[{"slot":2}]}}`,
		`{"op":"uapi","slot":2}`,
		`{"op":"statistics"}`,
		`{"op":"flows"}`,
		`{"op":"drain"}`,
		`{"op":"connect","remote":"10.0.0.1:81"}`,
		`{"op":"connect","remote":"[fd00::1]:80"}`,
		`{"op":"accept","port":80}`,
		`{"op":"reset","port":80,"remote":"10.0.0.2:9"}`,
		`{"op":"udp","port":53}`,
	} {
		f.Add([]byte(request), datagram)
	}
	f.Add([]byte(`{"op":"accept","port":80}`), binary.BigEndian.AppendUint32(nil, maxFrameBytes+1))
	newPair := newSocketPairs(f)
	f.Fuzz(func(t *testing.T, first, rest []byte) {
		n := newTestNetwork(t)
		defer n.configure(&config{MTU: minMTU}, math.MaxInt64)
		var r request
		if json.Unmarshal(first, &r) == nil && r.Op == "accept" {
			caller := dialTestListener(t, n)
			go func() { io.Copy(io.Discard, caller); caller.Close() }()
		} else {
			// A connection that is never accepted would linger for a minute.
			next := *n.config.Load()
			next.Listeners = nil
			require(t, n.configure(&next, 0))
		}
		jvm, helper := newPair(t)
		go func() { jvm.Write(append(framed(first), rest...)); jvm.CloseWrite() }()
		go io.Copy(io.Discard, jvm)
		ended := make(chan error, 1)
		go func() { ended <- n.handle(helper) }()
		select {
		case <-ended:
		case <-time.After(30 * time.Second):
			t.Fatal("the handler does not end")
		}
	})
}

// FuzzPacket passes the same bytes to the code that reads a stranger's datagram, and a member's decrypted packet.
func FuzzPacket(f *testing.F) {
	member := netip.MustParseAddr("10.0.0.2")
	for _, protocol := range []uint8{1, 6, 17, 44, 58} {
		v4, v6 := make(header.IPv4, 64), make(header.IPv6, 64)
		v4.Encode(&header.IPv4Fields{TotalLength: 64, Protocol: protocol, SrcAddr: member})
		v4.Payload()[0] = byte(header.ICMPv4Echo)
		v6.Encode(&header.IPv6Fields{PayloadLength: 24, SrcAddr: netip.MustParseAddr("fd00::2")})
		v6.SetNextHeader(protocol)
		f.Add([]byte(v4))
		f.Add([]byte(v6))
	}
	f.Add([]byte{4, 0, 0, 0, 1})
	n := newTestNetwork(f)
	stranger, agent := netip.MustParseAddrPort("192.0.2.1:1"), netip.MustParseAddrPort("127.0.0.1:1")
	f.Fuzz(func(t *testing.T, data []byte) {
		// The port is not open, so it sends nothing.
		var port sharedPort
		port.divert([][]byte{data}, agent, portSharing{Agent: agent.Port()})
		isCheck := bytes.HasPrefix(data[min(8, len(data)):], bytes.Repeat([]byte{0xff}, 8))
		isWireGuard := len(data) < 4 || bytes.Equal(data[1:4], []byte{0, 0, 0}) && !isCheck
		if kept := port.divert([][]byte{data}, stranger, portSharing{Agent: agent.Port()}); (len(kept) == 1) != isWireGuard {
			t.Error("the datagram went to the wrong receiver")
		}

		if ip := header.IPv4(data); n.accepts(data) && ip.IsValid(len(data)) {
			isPing := ip.Protocol() == 1 && ip.FragmentOffset() == 0 && header.ICMPv4(ip.Payload()).Type() == header.ICMPv4Echo
			if isPing && !covers(n.config.Load().Access.Pools, ip.SourceAddress()) {
				t.Error("a ping passed without a rule")
			}
		}
		if len(n.denials.recent) > maxRecentDenials {
			t.Error("the denials are unbounded")
		}
	})
}
