package main

import (
	"encoding/binary"
	"errors"
	"math"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"

	"golang.zx2c4.com/wireguard/conn"
)

const (
	socketBufferBytes = 7 << 20
	maxDatagramBytes  = 1 << 16
)

// sharedPort is the UDP port of a WireGuard interface, which the agent also uses for its checks and relays. Datagrams
// between the port and the agent's loopback socket start with the remote endpoint.
//
// It implements conn.Bind. The standard implementation sends to wrong addresses once it has used both IP families
// (findings/wireguard-go-sends-to-a-wrong-ipv6-address.sh), and the agent always uses IPv4.
type sharedPort struct {
	config func() *config
	v4, v6 atomic.Pointer[net.UDPConn]
}

func (p *sharedPort) Open(port uint16) ([]conn.ReceiveFunc, uint16, error) {
	v4, err := net.ListenUDP("udp4", &net.UDPAddr{Port: int(port)})
	if err != nil {
		return nil, 0, err
	}
	p.v4.Store(v4)
	port = v4.LocalAddr().(*net.UDPAddr).AddrPort().Port()
	receivers := []conn.ReceiveFunc{p.receiver(v4, port)}
	// The host may lack IPv6.
	if v6, err := net.ListenUDP("udp6", &net.UDPAddr{Port: int(port)}); err == nil {
		p.v6.Store(v6)
		receivers = append(receivers, p.receiver(v6, port))
	}
	return receivers, port, nil
}

func (p *sharedPort) receiver(socket *net.UDPConn, port uint16) conn.ReceiveFunc {
	socket.SetReadBuffer(socketBufferBytes)
	socket.SetWriteBuffer(socketBufferBytes)
	read := batchReader(socket)
	var pending [][]byte
	var sender netip.AddrPort
	return func(buffers [][]byte, sizes []int, endpoints []conn.Endpoint) (count int, err error) {
		if len(pending) == 0 {
			if pending, sender, err = read(); errors.Is(err, net.ErrClosed) {
				return 0, err
			}
			// Any other error concerns one datagram, but would make WireGuard stop receiving.
			pending = p.divert(pending, sender, p.sharingOf(port))
		}
		endpoint := &conn.StdNetEndpoint{AddrPort: sender}
		for ; count < len(buffers) && len(pending) > 0; count++ {
			sizes[count], endpoints[count], pending = copy(buffers[count], pending[0]), endpoint, pending[1:]
		}
		return count, nil
	}
}

// portSharing states which datagrams at a WireGuard port go to the agent, in addition to those that are always for it.
type portSharing struct {
	WireGuard, Agent uint16
	Diverted         []netip.AddrPort // the senders of those datagrams
}

func (p *sharedPort) sharingOf(port uint16) portSharing {
	for _, shared := range p.config().SharedPorts {
		if shared.WireGuard == port {
			return shared
		}
	}
	return portSharing{}
}

// isForAgent reports whether a datagram cannot be a WireGuard message, whose reserved bytes are zero and whose counter
// never has all bits set (WireGuard paper, sections 5.4 and 6.1). Connectivity checks use that counter.
func isForAgent(datagram []byte) bool {
	return len(datagram) >= 4 && [3]byte(datagram[1:]) != [3]byte{} ||
		len(datagram) >= 16 && binary.LittleEndian.Uint64(datagram[8:]) == math.MaxUint64
}

// divert forwards the datagrams from and for the agent, and returns WireGuard's.
func (p *sharedPort) divert(batch [][]byte, sender netip.AddrPort, sharing portSharing) [][]byte {
	if sender.Addr().Is4In6() {
		return nil
	}
	var diverted [][]byte
	agent := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), sharing.Agent)
	destination := agent
	batch = slices.DeleteFunc(batch, func(datagram []byte) bool {
		switch {
		case sender == agent && len(datagram) > endpointBytes:
			// The agent batches only datagrams with the same destination.
			destination = parseEndpoint(datagram)
			diverted = append(diverted, datagram[endpointBytes:])
		case isForAgent(datagram) || slices.Contains(sharing.Diverted, sender):
			diverted = append(diverted, append(appendEndpoint(nil, sender), datagram...))
		default:
			return false
		}
		return true
	})
	p.write(diverted, destination)
	return batch
}

func (p *sharedPort) write(datagrams [][]byte, destination netip.AddrPort) error {
	socket := p.v4.Load()
	if destination.Addr().Is6() {
		socket = p.v6.Load()
	}
	if socket == nil {
		return net.ErrClosed
	}
	for len(datagrams) > 0 {
		count := writeBatch(socket, datagrams, destination)
		if count == 0 {
			if _, err := socket.WriteToUDPAddrPort(datagrams[0], destination); err != nil {
				return err
			}
		}
		datagrams = datagrams[max(count, 1):]
	}
	return nil
}

func (p *sharedPort) Send(datagrams [][]byte, endpoint conn.Endpoint) error {
	return p.write(datagrams, endpoint.(*conn.StdNetEndpoint).AddrPort)
}

func (p *sharedPort) Close() error {
	for _, socket := range []*net.UDPConn{p.v4.Swap(nil), p.v6.Swap(nil)} {
		if socket != nil {
			socket.Close()
		}
	}
	return nil
}

func (p *sharedPort) ParseEndpoint(text string) (conn.Endpoint, error) {
	endpoint, err := netip.ParseAddrPort(text)
	return &conn.StdNetEndpoint{AddrPort: endpoint}, err
}

func (p *sharedPort) SetMark(uint32) error { return nil }
func (p *sharedPort) BatchSize() int       { return batchSize }
