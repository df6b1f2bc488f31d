package main

import (
	"bytes"
	"errors"
	"os"
	"sync"

	"golang.zx2c4.com/wireguard/device"
	"golang.zx2c4.com/wireguard/tun"
	"gvisor.dev/gvisor/pkg/buffer"
	"gvisor.dev/gvisor/pkg/tcpip/header"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/stack/gro"
)

// batchSize is the number of packets that WireGuard handles at once. Each occupies a buffer of 64 KiB.
const batchSize = 32

// A flush delivers only one packet of each hash bucket (findings/gvisor-gro-flush-leaves-packets.sh).
const coalescerBucketSize = 8

// coalescers merge the TCP segments of a batch, so that the stack handles and acknowledges them together.
var coalescers = sync.Pool{New: func() any {
	var coalescer gro.GRO
	coalescer.Init(true)
	return &coalescer
}}

// tunnel is one WireGuard interface. It implements tun.Device.
type tunnel struct {
	network  *network
	device   *device.Device
	outbound chan *buffer.View
	events   chan tun.Event
	closed   chan struct{}
}

func newTunnel(n *network) *tunnel {
	t := &tunnel{
		network:  n,
		outbound: make(chan *buffer.View, 4*batchSize),
		events:   make(chan tun.Event),
		closed:   make(chan struct{}),
	}
	t.device = device.NewDevice(t, &sharedPort{config: n.config.Load}, device.NewLogger(device.LogLevelSilent, ""))
	return t
}

// uapi executes the request in the next frame (wireguard.com/xplatform). The result has no errno line.
func (n *network) uapi(c client, slot int) ([]byte, error) {
	request, err := c.receive(nil)
	if err != nil {
		return nil, err
	}
	var t *tunnel
	if isSlot(slot) {
		t = n.tunnels[slot].Load()
	}
	if t == nil {
		return nil, errors.New("the interface does not exist")
	}
	if settings, isSet := bytes.CutPrefix(request, []byte("set=1\n")); isSet {
		return nil, t.device.IpcSetOperation(bytes.NewReader(settings))
	}
	var state bytes.Buffer
	err = t.device.IpcGetOperation(&state)
	return state.Bytes(), err
}

func (t *tunnel) enqueue(packet *buffer.View) {
	select {
	case t.outbound <- packet:
	case <-t.closed:
		packet.Release()
	}
}

func (t *tunnel) Read(buffers [][]byte, sizes []int, offset int) (count int, err error) {
	for ; count == 0 || count < len(buffers) && len(t.outbound) > 0; count++ {
		select {
		case packet := <-t.outbound:
			sizes[count] = copy(buffers[count][offset:], packet.AsSlice())
			packet.Release()
		case <-t.closed:
			return count, os.ErrClosed
		}
	}
	t.network.trimmer.count(count)
	return count, nil
}

// Write delivers decrypted packets to the stack.
func (t *tunnel) Write(buffers [][]byte, offset int) (int, error) {
	coalescer := coalescers.Get().(*gro.GRO)
	defer coalescers.Put(coalescer)
	coalescer.Dispatcher = t.network
	t.network.trimmer.count(len(buffers))
	for _, data := range buffers {
		data, family := data[offset:], header.IPv4ProtocolNumber
		if t.network.isPaused.Load() || !t.network.accepts(data) {
			continue
		}
		if header.IPVersion(data) == header.IPv6Version {
			family = header.IPv6ProtocolNumber
		}
		packet := stack.NewPacketBuffer(stack.PacketBufferOptions{Payload: buffer.MakeWithData(data)})
		packet.NetworkProtocolNumber = family
		coalescer.Enqueue(packet)
		packet.DecRef()
	}
	for range coalescerBucketSize {
		coalescer.Flush()
	}
	return len(buffers), nil
}

func (t *tunnel) Close() error {
	close(t.closed)
	close(t.events)
	return nil
}

func (t *tunnel) onMTUChange()             { t.events <- tun.EventMTUUpdate }
func (t *tunnel) MTU() (int, error)        { return int(t.network.MTU()), nil }
func (t *tunnel) Events() <-chan tun.Event { return t.events }
func (t *tunnel) BatchSize() int           { return batchSize }
func (t *tunnel) Name() (string, error)    { return "netstack", nil }
func (t *tunnel) File() *os.File           { return nil }
