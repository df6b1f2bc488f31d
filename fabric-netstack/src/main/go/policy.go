package main

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip/header"
)

const (
	maxRecentDenials = 256
	denialRetention  = 10 * time.Minute
)

// rule allows sources to open connections to ports of this node. An empty list matches nothing.
type rule struct {
	From  []netip.Prefix
	Ports []portRange
}

type portRange struct {
	Protocol    string
	First, Last uint16
}

// flow is an attempt to reach a port of this node. The port of ICMP is 0.
type flow struct {
	Protocol string     `json:"protocol"`
	From     netip.Addr `json:"from"`
	Port     uint16     `json:"port"`
}

func (c *config) allows(f flow) bool {
	hasPort := func(r portRange) bool { return r.Protocol == f.Protocol && r.First <= f.Port && f.Port <= r.Last }
	hasSource := func(p netip.Prefix) bool { return p.Contains(f.From) }
	return slices.ContainsFunc(c.Rules, func(r rule) bool {
		return slices.ContainsFunc(r.Ports, hasPort) && slices.ContainsFunc(r.From, hasSource)
	})
}

// admit checks a flow against the access policy, and records a denial.
func (n *network) admit(f flow) bool {
	allowed := n.config.Load().allows(f)
	if !allowed {
		n.denials.record(f)
	}
	return allowed
}

// inspect reads the headers of a packet that the local stack has built.
func inspect(packet []byte) (destination netip.Addr, isEchoReply bool) {
	if header.IPVersion(packet) == header.IPv4Version {
		ip := header.IPv4(packet)
		return toAddr(ip.DestinationAddress()), ip.TransportProtocol() == header.ICMPv4ProtocolNumber &&
			ip.FragmentOffset() == 0 && header.ICMPv4(ip.Payload()).Type() == header.ICMPv4EchoReply
	}
	ip := header.IPv6(packet)
	protocol, payload := ip.TransportProtocol(), ip.Payload()
	if fragment := header.IPv6Fragment(payload); protocol == header.IPv6FragmentHeader && fragment.FragmentOffset() == 0 {
		protocol, payload = fragment.TransportProtocol(), fragment.Payload()
	}
	return toAddr(ip.DestinationAddress()),
		protocol == header.ICMPv6ProtocolNumber && header.ICMPv6(payload).Type() == header.ICMPv6EchoReply
}

// denials counts denied packets, and remembers the recent flows.
type denials struct {
	mu     sync.Mutex
	total  uint64
	recent map[flow]time.Time
}

func (d *denials) record(f flow) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.total++
	if d.recent == nil || len(d.recent) == maxRecentDenials {
		d.recent = map[flow]time.Time{}
	}
	d.recent[f] = time.Now()
}

func (d *denials) snapshot() (uint64, []flow) {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.recent, func(_ flow, at time.Time) bool { return time.Since(at) > denialRetention })
	return d.total, slices.AppendSeq([]flow{}, maps.Keys(d.recent))
}
