package main

import (
	"errors"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gvisor.dev/gvisor/pkg/buffer"
	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/header"
	"gvisor.dev/gvisor/pkg/tcpip/link/channel"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv6"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/transport/icmp"
	"gvisor.dev/gvisor/pkg/tcpip/transport/tcp"
	"gvisor.dev/gvisor/pkg/tcpip/transport/udp"
)

const (
	nic       = 1
	slotCount = 2
)

// config is the complete desired state, apart from WireGuard's own configuration. It is never modified.
type config struct {
	Slots     []int // the WireGuard interfaces that exist
	MTU       uint32
	Addresses []netip.Addr
	Routes    []struct { // the first match applies
		Destination netip.Prefix
		Slot        int
		MTU         uint32 // 0 for that of the link
	}
	SharedPorts []portSharing
	Listeners   []uint16          // the ports whose connections wait for an accept request
	Servers     map[uint16]string // the ports whose connections go to a Unix socket
	Access      access
}

func (c *config) isValid() bool {
	if c == nil || slices.Contains(c.Addresses, netip.Addr{}) {
		return false
	}
	for _, route := range c.Routes {
		if !route.Destination.IsValid() || !isSlot(route.Slot) || 0 < route.MTU && route.MTU < minRouteMTU {
			return false
		}
	}
	return true
}

func isSlot(slot int) bool { return 0 <= slot && slot < slotCount }

// network is a TCP/IP stack with one link, which distributes packets to the WireGuard interfaces. Connections therefore
// survive a move between them.
type network struct {
	*channel.Endpoint
	stack      *stack.Stack
	config     atomic.Pointer[config]
	tunnels    [slotCount]atomic.Pointer[tunnel]
	denials    denials
	flows      flowLog
	budget     *budget
	fragmenter *fragmenter
	trimmer    heapTrimmer
	isPaused   atomic.Bool // whether all packets are dropped; see followPulses

	mu         sync.Mutex
	sequence   int64 // of the current configuration
	backlogs   map[uint16]chan *stream
	draining   []uint16 // the ports that refuse new connections until they leave the configuration
	streams    map[*stream]struct{}
	udpSockets map[uint16]*gonet.UDPConn
}

func newNetwork(budgetBytes int) (*network, error) {
	n := &network{
		Endpoint: channel.New(0, 0, ""),
		stack: stack.New(stack.Options{
			NetworkProtocols:   []stack.NetworkProtocolFactory{ipv4.NewProtocol, ipv6.NewProtocol},
			TransportProtocols: []stack.TransportProtocolFactory{tcp.NewProtocol, udp.NewProtocol, icmp.NewProtocol4, icmp.NewProtocol6},
			HandleLocal:        true,
		}),
		budget:     newBudget(budgetBytes),
		fragmenter: newFragmenter(),
		flows:      flowLog{announce: func() {}},
		backlogs:   map[uint16]chan *stream{},
		streams:    map[*stream]struct{}{},
		udpSockets: map[uint16]*gonet.UDPConn{},
	}
	n.config.Store(&config{MTU: minMTU})
	// Unlike a listening socket, a forwarder cannot reuse the ports of a connection in TIME-WAIT.
	timeWait := tcpip.TCPTimeWaitTimeoutOption(time.Second / 2)
	maxRTO, retries := tcpip.TCPMaxRTOOption(probeInterval), tcpip.TCPMaxRetriesOption(maxRetries)
	for _, option := range []tcpip.SettableTransportProtocolOption{
		&timeWait,
		&maxRTO,
		&retries,
		&tcpip.TCPReceiveBufferSizeRangeOption{Min: minReceiveBytes, Default: minReceiveBytes, Max: maxReceiveBytes},
		&tcpip.TCPSendBufferSizeRangeOption{Min: minSendBytes, Default: minSendBytes, Max: maxSendBytes},
	} {
		if err := n.stack.SetTransportProtocolOption(tcp.ProtocolNumber, option); err != nil {
			return nil, toError(err)
		}
	}
	// These handlers get the packets that belong to no socket. A denied SYN or datagram gets no response.
	n.stack.SetTransportProtocolHandler(tcp.ProtocolNumber, tcp.NewForwarder(n.stack, minReceiveBytes, 2*n.budget.connections.capacity, n.onSYN).HandlePacket)
	n.stack.SetTransportProtocolHandler(udp.ProtocolNumber, func(id stack.TransportEndpointID, _ *stack.PacketBuffer) bool {
		return !n.admit(attempt{flow: inboundFlow("udp", id.Remote.Addr(), id.Local.Port()), clientPort: id.Remote.Port()})
	})
	return n, toError(n.stack.CreateNIC(nic, n))
}

// configure applies a configuration, and resets the connections that it no longer permits.
func (n *network) configure(next *config, sequence int64) error {
	if !next.isValid() {
		return errors.New("invalid configuration")
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if sequence < n.sequence {
		return errors.New("a later configuration has been applied")
	}
	n.sequence = sequence
	previous := n.config.Swap(next)
	n.reconcileStreams(next)
	if (previous.Access.Unrecorded == nil) != (next.Access.Unrecorded == nil) {
		n.flows.take()
	}

	var errs []error
	for _, address := range previous.Addresses {
		if !slices.Contains(next.Addresses, address) {
			errs = append(errs, toError(n.stack.RemoveAddress(nic, address)))
		}
	}
	for _, address := range next.Addresses {
		if !slices.Contains(previous.Addresses, address) {
			added := tcpip.ProtocolAddress{Protocol: familyOf(address), AddressWithPrefix: netip.PrefixFrom(address, address.BitLen())}
			errs = append(errs, toError(n.stack.AddProtocolAddress(nic, added, stack.AddressProperties{})))
		}
	}
	var routes []tcpip.Route
	for _, route := range next.Routes {
		routes = append(routes, tcpip.Route{Destination: route.Destination.Masked(), NIC: nic, MTU: route.MTU})
	}
	n.stack.SetRouteTable(routes)

	for slot := range n.tunnels {
		exists, wanted := n.tunnels[slot].Load() != nil, slices.Contains(next.Slots, slot)
		if exists && !wanted {
			n.tunnels[slot].Swap(nil).device.Close()
		} else if wanted && !exists {
			n.tunnels[slot].Store(newTunnel(n))
			errs = append(errs, n.tunnels[slot].Load().device.Up())
		} else if exists && next.MTU != previous.MTU {
			n.tunnels[slot].Load().onMTUChange()
		}
	}
	return errors.Join(errs...)
}

// DeliverNetworkPacket implements stack.NetworkDispatcher. It bypasses the NIC, which would forget that the checksums of
// merged segments have been verified, and drop them.
func (n *network) DeliverNetworkPacket(family tcpip.NetworkProtocolNumber, packet *stack.PacketBuffer) {
	if endpoint, err := n.stack.GetNetworkEndpoint(nic, family); err == nil {
		endpoint.HandlePacket(packet)
	}
}

// DeliverLinkPacket implements stack.NetworkDispatcher. There are no packet sockets.
func (n *network) DeliverLinkPacket(tcpip.NetworkProtocolNumber, *stack.PacketBuffer) {}

// MTU implements stack.LinkEndpoint.
func (n *network) MTU() uint32 { return n.config.Load().MTU }

// WritePackets implements stack.LinkEndpoint.
func (n *network) WritePackets(packets stack.PacketBufferList) (int, tcpip.Error) {
	for _, packet := range packets.AsSlice() {
		view := packet.ToView()
		switch t, mtu := n.route(destinationOf(view.AsSlice())); {
		case t == nil || n.isPaused.Load():
			view.Release()
		case mtu == 0 || view.Size() <= mtu:
			t.enqueue(view)
		default:
			for _, fragment := range n.fragmenter.split(view.AsSlice(), mtu) {
				t.enqueue(buffer.NewViewWithData(fragment))
			}
			view.Release()
		}
	}
	return packets.Len(), nil
}

func (n *network) route(destination netip.Addr) (t *tunnel, mtu int) {
	for _, route := range n.config.Load().Routes {
		if route.Destination.Contains(destination) {
			return n.tunnels[route.Slot].Load(), int(route.MTU)
		}
	}
	return nil, 0
}

func (n *network) statistics() map[string]any {
	ip := n.stack.Stats().IP
	denied, recentlyDenied := n.denials.snapshot()
	n.mu.Lock()
	defer n.mu.Unlock()
	return map[string]any{
		"received":       ip.PacketsReceived.Value(),
		"sent":           ip.PacketsSent.Value(),
		"sockets":        len(n.streams) + len(n.udpSockets),
		"denied":         denied,
		"recentlyDenied": recentlyDenied,
	}
}

func destinationOf(packet []byte) netip.Addr {
	if header.IPVersion(packet) == header.IPv4Version {
		return header.IPv4(packet).DestinationAddress()
	}
	return header.IPv6(packet).DestinationAddress()
}

func familyOf(address netip.Addr) tcpip.NetworkProtocolNumber {
	if address.Is4() {
		return ipv4.ProtocolNumber
	}
	return ipv6.ProtocolNumber
}

func toError(err tcpip.Error) error {
	if err == nil {
		return nil
	}
	return errors.New(err.String())
}
