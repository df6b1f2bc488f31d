package main

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/header"
)

const (
	minMTU           = header.IPv6MinimumMTU
	maxICMPBytes     = 16 << 10
	maxRecentDenials = 256
	denialRetention  = 10 * time.Minute
)

// access lists the connections to allow.
type access struct {
	Pools             []netip.Prefix                // the ranges in which each address belongs to one node
	Owners            map[netip.Prefix]netip.Prefix // from a known node's addresses and subnets to its first address
	Inbound, Outbound []rule
	Unrecorded        *ruleSet // the allowed connections that flow logs omit; nil if they are off
}

type ruleSet struct{ Inbound, Outbound []rule }

// rule allows connections from or to remote addresses, by the server's port. An empty list matches nothing.
type rule struct {
	Remotes, Except []netip.Prefix
	Ports           []portRange
}

type portRange struct {
	Protocol    string
	First, Last uint16
}

// flow is an attempt to reach a port of this node or, if it is outbound, of the remote host. The port of ICMP is 0.
type flow struct {
	Protocol string     `json:"protocol"`
	Remote   netip.Addr `json:"remote"`
	Port     uint16     `json:"port"`
	Outbound bool       `json:"outbound"`
}

func inboundFlow(protocol string, client netip.Addr, port uint16) flow {
	return flow{protocol, client, port, false}
}

func outboundFlow(protocol string, server netip.AddrPort) flow {
	return flow{protocol, server.Addr(), server.Port(), true}
}

func (c *config) allows(f flow) bool { return ruleSet{c.Access.Inbound, c.Access.Outbound}.match(f) }

func (s ruleSet) match(f flow) bool {
	hasPort := func(r portRange) bool { return r.Protocol == f.Protocol && r.First <= f.Port && f.Port <= r.Last }
	rules := s.Inbound
	if f.Outbound {
		rules = s.Outbound
	}
	return slices.ContainsFunc(rules, func(r rule) bool {
		return slices.ContainsFunc(r.Ports, hasPort) && covers(r.Remotes, f.Remote) && !covers(r.Except, f.Remote)
	})
}

func covers(prefixes []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(address) })
}

// admit checks an attempt against the access policy, and records it.
func (n *network) admit(a attempt) bool {
	c := n.config.Load()
	allowed := c.allows(a.flow)
	n.flows.record(c, a, allowed)
	if !allowed {
		n.denials.record(a.flow)
	}
	return allowed
}

// accepts screens a packet before the stack parses it. TCP and UDP pass, because the policy applies to them after
// reassembly. The stack acts on ICMP by itself and trusts any sender, so only allowed pings and plausible path MTUs pass.
// WireGuard has checked the IP version, the total length and the source address.
func (n *network) accepts(packet []byte) bool {
	var source netip.Addr
	var protocol tcpip.TransportProtocolNumber
	var payload []byte
	var offset int
	if ip := header.IPv4(packet); ip.IsValid(len(packet)) {
		source, protocol, payload, offset = ip.SourceAddress(), ip.TransportProtocol(), ip.Payload(), int(ip.FragmentOffset())
	} else if ip := header.IPv6(packet); ip.IsValid(len(packet)) {
		source, protocol, payload = ip.SourceAddress(), ip.TransportProtocol(), ip.Payload()
		if fragment := header.IPv6Fragment(payload); protocol == header.IPv6FragmentHeader && fragment.IsValid() {
			protocol, payload, offset = fragment.TransportProtocol(), fragment.Payload(), 8*int(fragment.FragmentOffset())
		}
	}
	isV4, isV6 := source.Is4() && protocol == header.ICMPv4ProtocolNumber, source.Is6() && protocol == header.ICMPv6ProtocolNumber
	switch v4, v6 := header.ICMPv4(payload), header.ICMPv6(payload); {
	case source.Is4In6():
		// The JVM would take it for the IPv4 address of another node.
		return false
	case !isV4 && !isV6:
		return protocol == header.TCPProtocolNumber || protocol == header.UDPProtocolNumber
	case offset+len(payload) > maxICMPBytes || offset+len(payload) < header.ICMPv4MinimumSize:
		return false
	case offset > 0 || isV4 && v4.Type() == header.ICMPv4Echo || isV6 && v6.Type() == header.ICMPv6EchoRequest:
		return n.admit(attempt{flow: inboundFlow("icmp", source, 0)})
	case isV4:
		return v4.Type() == header.ICMPv4DstUnreachable && v4.Code() == header.ICMPv4FragmentationNeeded && v4.MTU() >= minMTU
	default:
		return v6.Type() == header.ICMPv6PacketTooBig && v6.MTU() >= minMTU
	}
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
