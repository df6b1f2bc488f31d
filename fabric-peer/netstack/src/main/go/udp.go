package main

import (
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv6"
	"gvisor.dev/gvisor/pkg/tcpip/transport/udp"
	"gvisor.dev/gvisor/pkg/waiter"
)

const (
	maxFlowsPerSocket = 1 << 16
	flowTimeout       = 2 * time.Minute // RFC 4787 section 4.3
	udpBufferBytes    = 1 << 20
)

// flowTable remembers which end has started each exchange of a UDP socket, which decides the rules that apply.
type flowTable struct {
	port   uint16
	admit  func(attempt) bool
	config func() *config
	window func() uint64
	mu     sync.Mutex
	size   int
	flows  map[netip.Addr]*simplelru.LRU[netip.AddrPort, flowState] // by overlay address; all others are under the zero address
}

type flowState struct {
	inbound  bool
	lastUsed time.Time
	recorded uint64 // the last window of the flow log that has seen it as established and allowed
}

func newFlowTable(port uint16, admit func(attempt) bool, config func() *config, window func() uint64) *flowTable {
	return &flowTable{port: port, admit: admit, config: config, window: window, flows: map[netip.Addr]*simplelru.LRU[netip.AddrPort, flowState]{}}
}

// pass records a datagram from or to a remote endpoint, and returns whether it is allowed.
func (t *flowTable) pass(remote netip.AddrPort, inbound bool, now time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	var group netip.Addr
	if covers(t.config().Access.Pools, remote.Addr()) {
		group = remote.Addr()
	}
	var state flowState
	if flows := t.flows[group]; flows != nil {
		state, _ = flows.Peek(remote)
	}
	isKnown := now.Sub(state.lastUsed) < flowTimeout
	if isKnown {
		inbound = state.inbound
	}
	window := t.window()
	isRecorded := isKnown && state.recorded == window
	a := attempt{outboundFlow("udp", remote), t.port, isKnown, isRecorded}
	if inbound {
		a = attempt{inboundFlow("udp", remote.Addr(), t.port), remote.Port(), isKnown, isRecorded}
	}
	allowed := t.admit(a)
	if !allowed || !isKnown {
		window = 0
	}
	if allowed || isKnown {
		t.record(group, remote, flowState{inbound, now, window})
	}
	return allowed
}

// record stores a flow. A full table evicts from a group of at least average size, so a flood displaces its own flows.
func (t *flowTable) record(group netip.Addr, remote netip.AddrPort, state flowState) {
	if t.flows[group] == nil {
		t.flows[group], _ = simplelru.NewLRU[netip.AddrPort, flowState](maxFlowsPerSocket+1, nil)
	}
	if !t.flows[group].Contains(remote) {
		t.size++
	}
	t.flows[group].Add(remote, state)
	if t.size <= maxFlowsPerSocket {
		return
	}
	for other := range t.flows {
		if t.flows[group].Len() >= t.size/len(t.flows) {
			break
		}
		group = other
	}
	t.size--
	if t.flows[group].RemoveOldest(); t.flows[group].Len() == 0 {
		delete(t.flows, group)
	}
}

// serveUDP binds a port in both families. Each further frame is a remote endpoint and a datagram.
func (n *network) serveUDP(c client, port uint16) error {
	socket, err := n.bindUDP(port)
	if err != nil {
		return err
	}
	defer n.unbindUDP(port, socket)
	c.respond(nil, nil)
	flows := newFlowTable(port, n.admit, n.config.Load, n.currentWindow)
	go func() {
		frame := make([]byte, endpointBytes+maxDatagramBytes)
		for {
			size, sender, err := socket.ReadFrom(frame[endpointBytes:])
			if err == io.EOF {
				return
			}
			if err == nil {
				remote := parseEndpoint(appendEndpoint(frame[:0], sender.(*net.UDPAddr).AddrPort()))
				if flows.pass(remote, true, time.Now()) {
					c.send(frame[:endpointBytes+size])
				}
			}
		}
	}()
	for frame, _ := c.receive(nil); len(frame) >= endpointBytes; frame, _ = c.receive(frame) {
		if remote := parseEndpoint(frame); flows.pass(remote, false, time.Now()) {
			socket.WriteTo(frame[endpointBytes:], &net.UDPAddr{IP: frame[:net.IPv6len], Port: int(remote.Port())})
		}
	}
	return nil
}

func (n *network) bindUDP(port uint16) (*gonet.UDPConn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	// The JVM allocates the ports, so it has already closed a previous socket.
	if previous := n.udpSockets[port]; previous != nil {
		previous.Close()
	}
	var events waiter.Queue
	endpoint, err := n.stack.NewEndpoint(udp.ProtocolNumber, ipv6.ProtocolNumber, &events)
	if err != nil {
		return nil, toError(err)
	}
	endpoint.SocketOptions().SetReceiveBufferSize(udpBufferBytes, true)
	// The fragments of all datagrams would otherwise share one ID (findings/gvisor-udp-fragments-share-an-id.sh).
	endpoint.SetSockOptInt(tcpip.MTUDiscoverOption, int(tcpip.PMTUDiscoveryDont))
	if err := endpoint.Bind(tcpip.FullAddress{Port: port}); err != nil {
		endpoint.Close()
		return nil, toError(err)
	}
	n.udpSockets[port] = gonet.NewUDPConn(&events, endpoint)
	return n.udpSockets[port], nil
}

func (n *network) unbindUDP(port uint16, socket *gonet.UDPConn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	socket.Close()
	if n.udpSockets[port] == socket {
		delete(n.udpSockets, port)
	}
}
