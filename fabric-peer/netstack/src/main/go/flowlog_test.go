package main

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

func newRecordingNetwork(t *testing.T) *network {
	n := newTestNetwork(t)
	next := *n.config.Load()
	next.Access.Unrecorded = &ruleSet{Inbound: []rule{{next.Access.Pools, nil, []portRange{{"icmp", 0, 0}}}}}
	require(t, n.configure(&next, 0))
	return n
}

func TestRetransmissionIsNoNewConnection(t *testing.T) {
	n, client := newRecordingNetwork(t), netip.MustParseAddr("10.0.0.2")
	n.admit(attempt{flow: inboundFlow("icmp", client, 0)})
	for _, want := range []uint64{2, 0} {
		for _, port := range []uint16{4000, 4000, 4001} {
			n.admit(attempt{flow: inboundFlow("tcp", client, 22), clientPort: port})
		}
		denied := loggedFlow{client, netip.MustParseAddr("10.0.0.1"), "tcp", 22, false}
		if got := n.flows.take().Flows; !slices.Equal(got, []countedFlow{{denied, want}}) {
			t.Errorf("got %v, want %d connections", got, want)
		}
	}
}

func TestForgedSubnetSourcesLeaveRoomForNodes(t *testing.T) {
	n, forged, node := newRecordingNetwork(t), netip.MustParseAddr("192.168.0.0"), netip.MustParseAddr("10.0.0.2")
	for range maxLoggedFlows {
		forged = forged.Next()
		n.admit(attempt{flow: inboundFlow("tcp", forged, 22)})
	}
	n.admit(attempt{flow: inboundFlow("tcp", node, 22)})
	w := n.flows.take()
	if w.Flows[maxSubnetFlows].Source != node || w.Lost != maxLoggedFlows-maxSubnetFlows-maxOverflowSources {
		t.Errorf("%d flows, %d overflows, %d lost", len(w.Flows), len(w.Overflows), w.Lost)
	}
}

func TestForgedSubnetSourcesLeaveRoomForOtherRouters(t *testing.T) {
	c, w := *newRecordingNetwork(t).config.Load(), newFlowWindow()
	forged, honest := netip.MustParseAddr("192.168.0.0"), netip.MustParseAddr("172.16.0.0")
	c.Access.Owners = map[netip.Prefix]netip.Prefix{netip.PrefixFrom(honest, 24): netip.MustParsePrefix("10.0.0.3/32")}
	for range maxLoggedFlows {
		forged = forged.Next()
		w.add(&c, loggedFlow{Source: forged}, true, 0)
	}
	w.add(&c, loggedFlow{Source: honest}, true, 0)
	if last := w.Flows[len(w.Flows)-1]; last.Source != honest || w.Lost != 1 {
		t.Errorf("last flow %v, %d lost", last, w.Lost)
	}
}

func TestEstablishedUDPFlowIsRecordedOncePerWindow(t *testing.T) {
	n, remote := newRecordingNetwork(t), netip.MustParseAddrPort("10.0.0.2:4000")
	admit := func(a attempt) bool { n.flows.record(n.config.Load(), a, true); return true }
	flows := newFlowTable(53, admit, n.config.Load, n.currentWindow)
	for i, want := range []bool{true, true, false, true, false} {
		n.flows.window = nil
		flows.pass(remote, true, time.Now())
		if got := n.flows.window != nil; got != want {
			t.Errorf("datagram %d: recorded is %v", i, got)
		}
		if !want {
			n.flows.take()
		}
	}
}
