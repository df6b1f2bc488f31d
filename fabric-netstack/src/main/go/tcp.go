package main

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/transport/tcp"
	"gvisor.dev/gvisor/pkg/waiter"
)

const (
	// backlog limits the incomplete handshakes of a source, and the connections of a port that await "accept".
	backlog = 1024

	// orphanTimeout is how long a connection may stall after the JVM has closed it.
	orphanTimeout = time.Minute

	minReadBytes = 2 << 10
	maxReadBytes = 64 << 10
)

// stream is an established TCP connection.
type stream struct {
	*gonet.TCPConn
	endpoint      tcpip.Endpoint
	local, remote netip.AddrPort
	inbound       bool
	opened        time.Time
}

func (c *config) permits(s *stream) bool {
	return slices.Contains(c.Addresses, s.local.Addr()) &&
		(!s.inbound || c.allows(flow{"tcp", s.remote.Addr(), s.local.Port()}))
}

// reconcileStreams opens and closes listeners, and resets forbidden connections. The caller holds n.mu.
func (n *network) reconcileStreams(next *config) {
	for _, port := range next.Listeners {
		if n.backlogs[port] == nil {
			n.backlogs[port] = make(chan *stream, backlog)
		}
	}
	for port, waiting := range n.backlogs {
		if !slices.Contains(next.Listeners, port) {
			delete(n.backlogs, port)
			close(waiting)
			for s := range waiting {
				n.reset(s)
			}
		}
	}
	for s := range n.streams {
		if !next.permits(s) {
			n.reset(s)
		}
	}
}

// reset aborts a connection. The caller holds n.mu.
func (n *network) reset(s *stream) {
	delete(n.streams, s)
	s.endpoint.Abort()
	s.endpoint.Close()
}

// resetOne aborts a connection ahead of the frames that it has yet to send.
func (n *network) resetOne(port uint16, remote netip.AddrPort) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := range n.streams {
		if s.local.Port() == port && s.remote == remote {
			n.reset(s)
		}
	}
}

// countHandshakes changes the number of a source's incomplete handshakes, and returns it.
func (n *network) countHandshakes(source netip.Addr, change int) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.handshakes[source] += change; n.handshakes[source] == 0 {
		delete(n.handshakes, source)
	}
	return n.handshakes[source]
}

func (n *network) backlogOf(port uint16) chan *stream {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.backlogs[port]
}

// onSYN completes an inbound handshake if the policy allows it and the port has a listener.
func (n *network) onSYN(request *tcp.ForwarderRequest) {
	id, opened := request.ID(), time.Now()
	local := netip.AddrPortFrom(toAddr(id.LocalAddress), id.LocalPort)
	remote := netip.AddrPortFrom(toAddr(id.RemoteAddress), id.RemotePort)
	if !n.admit(flow{"tcp", remote.Addr(), local.Port()}) {
		request.Complete(false)
		return
	}
	incomplete := n.countHandshakes(remote.Addr(), 1)
	defer n.countHandshakes(remote.Addr(), -1)
	if waiting := n.backlogOf(local.Port()); waiting == nil || len(waiting) == backlog || incomplete > backlog {
		request.Complete(waiting == nil)
		return
	}
	var events waiter.Queue
	endpoint, err := request.CreateEndpoint(&events)
	request.Complete(false)
	if err != nil {
		return
	}
	s := &stream{gonet.NewTCPConn(&events, endpoint), endpoint, local, remote, true, opened}

	n.mu.Lock()
	defer n.mu.Unlock()
	if waiting := n.backlogs[local.Port()]; len(waiting) < cap(waiting) && n.config.Load().permits(s) {
		n.streams[s] = struct{}{}
		waiting <- s
	} else {
		n.reset(s)
	}
}

// accept waits for a connection to a port, and pipes it.
func (n *network) accept(c client, port uint16) error {
	waiting := n.backlogOf(port)
	if waiting == nil {
		return net.ErrClosed
	}
	s, isOpen := <-waiting
	if !isOpen {
		return net.ErrClosed
	}
	n.pipe(c, s)
	return nil
}

// connect opens a connection and pipes it. It gives up when the client disconnects.
func (n *network) connect(c client, remote netip.AddrPort) error {
	var events waiter.Queue
	endpoint, err := n.stack.NewEndpoint(tcp.ProtocolNumber, familyOf(remote.Addr()), &events)
	if err != nil {
		return toError(err)
	}
	defer endpoint.Close()
	entry, completed := waiter.NewChannelEntry(waiter.WritableEvents)
	events.EventRegister(&entry)
	err = endpoint.Connect(tcpip.FullAddress{Addr: fromAddr(remote.Addr()), Port: remote.Port()})
	if _, isPending := err.(*tcpip.ErrConnectStarted); isPending {
		if !c.await(completed) {
			return net.ErrClosed
		}
		err = endpoint.LastError()
	}
	events.EventUnregister(&entry)
	if err != nil {
		return toError(err)
	}
	bound, _ := endpoint.GetLocalAddress()
	local := netip.AddrPortFrom(toAddr(bound.Addr), bound.Port)
	s := &stream{gonet.NewTCPConn(&events, endpoint), endpoint, local, remote, false, time.Now()}
	n.mu.Lock()
	n.streams[s] = struct{}{}
	n.mu.Unlock()
	n.pipe(c, s)
	return nil
}

// await waits for an event while the client waits for its status. It returns false if the client disconnects first.
func (c client) await(event <-chan struct{}) bool {
	readEnded := make(chan struct{})
	go func() {
		c.Read(make([]byte, 1))
		close(readEnded)
	}()
	select {
	case <-readEnded:
		return false
	case <-event:
		c.SetReadDeadline(time.Now())
		<-readEnded
		return c.SetReadDeadline(time.Time{}) == nil
	}
}

// pipe responds with the local and the remote endpoint and the opening time in Unix nanoseconds,
// then copies data in frames until the client disconnects.
// An empty frame ends one direction. The helper signals a reset by disconnecting without one, and the client by
// disconnecting within a frame.
func (n *network) pipe(c client, s *stream) {
	s.endpoint.SocketOptions().SetKeepAlive(true)
	endpoints := appendEndpoint(appendEndpoint(nil, s.local), s.remote)
	c.respond(binary.BigEndian.AppendUint64(endpoints, uint64(s.opened.UnixNano())), nil)
	received := make(chan struct{})
	go func() {
		defer close(received)
		if s.copyTo(c) != nil {
			c.CloseWrite()
		}
	}()
	switch err := s.copyFrom(c); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		s.endpoint.Abort()
	case !errors.Is(err, io.EOF):
		// Let the client's writes fail, but deliver the data that has arrived.
		c.CloseRead()
		io.Copy(io.Discard, c)
		<-received
	}
	timeout := tcpip.TCPUserTimeoutOption(orphanTimeout)
	s.endpoint.SetSockOpt(&timeout)
	s.Close()
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.streams, s)
}

func (s *stream) copyTo(c client) error {
	buffer := make([]byte, minReadBytes)
	for {
		size, err := s.Read(buffer)
		// The stack reports a reset only once, possibly to a writer, and EOF afterwards.
		if err == io.EOF && tcp.EndpointState(s.endpoint.State()) != tcp.StateError {
			return c.send(nil)
		}
		if err == nil {
			err = c.send(buffer[:size])
		}
		if err != nil {
			return err
		}
		if size == len(buffer) && size < maxReadBytes {
			buffer = make([]byte, 2*size)
		}
	}
}

func (s *stream) copyFrom(c client) (err error) {
	for frame := []byte(nil); err == nil; {
		if frame, err = c.receive(frame); len(frame) > 0 {
			err = s.writeFor(c, frame)
		} else if err == nil {
			err = s.CloseWrite()
		}
	}
	return err
}

// writeFor blocks while the remote end does not read, unless the client has disconnected in the meantime.
func (s *stream) writeFor(c client, data []byte) error {
	var probing sync.Mutex
	for {
		s.SetWriteDeadline(time.Now().Add(orphanTimeout))
		written, err := s.Write(data)
		if !os.IsTimeout(err) {
			return err
		}
		data = data[written:]
		// An empty write detects that, but waits for its turn while a connected client is not reading.
		if probing.TryLock() {
			go func() {
				defer probing.Unlock()
				if _, err := c.Write(nil); err != nil {
					s.endpoint.Abort()
				}
			}()
		}
	}
}

// drain waits until all connections are closed and their data is acknowledged. A kernel does this after a process exits.
func (n *network) drain(timeout time.Duration) {
	sending := []tcp.EndpointState{tcp.StateEstablished, tcp.StateFinWait1, tcp.StateCloseWait, tcp.StateClosing, tcp.StateLastAck}
	isSending := func(endpoint stack.TransportEndpoint) bool {
		connection, isTCP := endpoint.(*tcp.Endpoint)
		return isTCP && slices.Contains(sending, connection.EndpointState())
	}
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		if !slices.ContainsFunc(n.stack.RegisteredEndpoints(), isSending) {
			return
		}
	}
}
