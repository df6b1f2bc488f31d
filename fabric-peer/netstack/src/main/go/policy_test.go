package main

import (
	"net/netip"
	"testing"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip/header"
)

func TestRuleMatchesSourceProtocolAndPort(t *testing.T) {
	c := config{Access: access{Inbound: []rule{
		{Remotes: prefixes("10.0.0.0/24"), Ports: []portRange{{"tcp", 80, 81}}},
		{Remotes: prefixes("0.0.0.0/0")},
		{Ports: []portRange{{"tcp", 0, 65535}}},
	}, Outbound: []rule{{prefixes("0.0.0.0/0"), prefixes("10.0.0.0/24"), []portRange{{"tcp", 443, 443}}}}}}
	inside, outside := netip.MustParseAddr("10.0.0.9"), netip.MustParseAddr("10.0.1.9")
	for f, want := range map[flow]bool{
		inboundFlow("tcp", inside, 80):                        true,
		inboundFlow("tcp", inside, 81):                        true,
		inboundFlow("tcp", inside, 79):                        false,
		inboundFlow("tcp", inside, 82):                        false,
		inboundFlow("udp", inside, 80):                        false,
		inboundFlow("tcp", outside, 80):                       false,
		inboundFlow("tcp", outside, 443):                      false,
		outboundFlow("tcp", netip.AddrPortFrom(outside, 443)): true,
		outboundFlow("tcp", netip.AddrPortFrom(inside, 443)):  false,
		outboundFlow("tcp", netip.AddrPortFrom(inside, 80)):   false,
	} {
		if got := c.allows(f); got != want {
			t.Errorf("allows(%v) = %v", f, got)
		}
	}
}

func TestUDPRepliesPassUntilTheFlowExpires(t *testing.T) {
	n := newTestNetwork(t)
	flows := newFlowTable(4000, func(f attempt) bool { return f.Outbound }, n.config.Load, n.currentWindow)
	server, now := netip.MustParseAddrPort("10.0.0.9:53"), time.Now()
	if flows.pass(server, true, now) {
		t.Error("an unsolicited datagram passed")
	}
	if !flows.pass(server, false, now) || !flows.pass(server, true, now) {
		t.Error("a request or its reply was dropped")
	}
	if flows.pass(netip.MustParseAddrPort("10.0.0.9:54"), true, now) {
		t.Error("a datagram from another port passed")
	}
	if flows.pass(server, true, now.Add(flowTimeout)) {
		t.Error("a late reply passed")
	}
}

func TestSendingDoesNotReopenARevokedUDPFlow(t *testing.T) {
	allowed := true
	n := newTestNetwork(t)
	flows := newFlowTable(53, func(f attempt) bool { return allowed || f.Outbound }, n.config.Load, n.currentWindow)
	client, now := netip.MustParseAddrPort("10.0.0.9:4000"), time.Now()
	if !flows.pass(client, true, now) {
		t.Fatal("an allowed datagram was dropped")
	}
	allowed = false
	for range 4 {
		if now = now.Add(flowTimeout / 2); flows.pass(client, false, now) {
			t.Error("a reply passed without a rule")
		}
	}
}

func TestOnlyAllowedPingsAndPathMTUsReachTheStack(t *testing.T) {
	var n network
	n.config.Store(&config{Access: access{Inbound: []rule{{prefixes("10.0.0.1/32"), nil, []portRange{{"icmp", 0, 0}}}}}})
	for _, test := range []struct {
		source string
		kind   header.ICMPv4Type
		code   header.ICMPv4Code
		mtu    uint16
		want   bool
	}{
		{"10.0.0.1", header.ICMPv4Echo, 0, 0, true},
		{"10.0.0.2", header.ICMPv4Echo, 0, 0, false},
		{"10.0.0.1", header.ICMPv4Timestamp, 0, 0, false},
		{"10.0.0.2", header.ICMPv4DstUnreachable, header.ICMPv4FragmentationNeeded, minMTU, true},
		{"10.0.0.2", header.ICMPv4DstUnreachable, header.ICMPv4FragmentationNeeded, minMTU - 1, false},
	} {
		ip := make(header.IPv4, 64)
		ip.Encode(&header.IPv4Fields{TotalLength: 64, Protocol: 1, SrcAddr: netip.MustParseAddr(test.source)})
		message := header.ICMPv4(ip.Payload())
		message.SetType(test.kind)
		message.SetCode(test.code)
		message.SetMTU(test.mtu)
		if n.accepts(ip) != test.want {
			t.Errorf("wrong verdict for %+v", test)
		}
	}
}

func prefixes(text string) []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix(text)} }

func TestUDPFloodDisplacesOnlyItsOwnFlows(t *testing.T) {
	n := newTestNetwork(t)
	flows := newFlowTable(53, func(f attempt) bool { return !f.Outbound }, n.config.Load, n.currentWindow)
	admin, now := netip.MustParseAddrPort("10.0.0.9:4000"), time.Now()
	flows.pass(admin, true, now)
	guest := netip.MustParseAddr("192.168.0.0")
	for range 2 * maxFlowsPerSocket {
		guest = guest.Next()
		flows.pass(netip.AddrPortFrom(guest, 1), true, now)
	}
	if !flows.pass(admin, false, now) || flows.size != maxFlowsPerSocket {
		t.Errorf("the reply was dropped, or the table has grown: %d flows", flows.size)
	}
}
