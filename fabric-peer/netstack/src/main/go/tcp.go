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
	"syscall"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/stack"
	"gvisor.dev/gvisor/pkg/tcpip/transport/tcp"
	"gvisor.dev/gvisor/pkg/waiter"
)

const (
	// orphanTimeout is how long a connection may stall after the JVM has closed it.
	orphanTimeout = time.Minute
	maxOrphanAge  = time.Hour
	drainInterval = 10 * time.Millisecond

	minReadBytes = 2 << 10
	maxReadBytes = 64 << 10
)

// stream is an established TCP connection.
type stream struct {
	*gonet.TCPConn
	endpoint      tcpip.Endpoint
	local, remote netip.AddrPort
	flow          flow
	opened        time.Time
	receive, send *socketBuffer
	onTraffic     func()
}

func (n *network) newStream(events *waiter.Queue, endpoint tcpip.Endpoint, remote netip.AddrPort, h holder, opened time.Time) *stream {
	local := endpoint.Info().(*stack.TransportEndpointInfo).ID.Local
	keepAlive(endpoint, userTimeout/2)
	receive, send := n.budget.newBuffers(endpoint, h)
	return &stream{gonet.NewTCPConn(events, endpoint), endpoint, local, remote, h.flow, opened, receive, send, n.trafficRecorder(h.flow)}
}

func (c *config) permits(s *stream) bool {
	return slices.Contains(c.Addresses, s.local.Addr()) && c.allows(s.flow)
}

func (c *config) hasPort(port uint16) bool {
	return c.Servers[port] != "" || slices.Contains(c.Listeners, port)
}

// reconcileStreams opens and closes listeners, and resets forbidden connections. The caller holds n.mu.
func (n *network) reconcileStreams(next *config) {
	n.draining = slices.DeleteFunc(n.draining, func(port uint16) bool { return !next.hasPort(port) })
	for _, port := range next.Listeners {
		if n.backlogs[port] == nil {
			n.backlogs[port] = make(chan *stream, n.budget.connections.capacity)
		}
	}
	for port, waiting := range n.backlogs {
		if !slices.Contains(next.Listeners, port) {
			delete(n.backlogs, port)
			close(waiting)
			for s := range waiting {
				n.reset(s)
				n.release(s)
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

// resetIf aborts the matching connections, ahead of the frames that they have yet to send.
func (n *network) resetIf(matches func(*stream) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for s := range n.streams {
		if matches(s) {
			n.reset(s)
		}
	}
}

// release returns the memory of a closed connection to the budget.
func (n *network) release(s *stream) {
	s.receive.release()
	s.send.release()
	n.budget.connections.release(s.send.holder, 1)
}

func (n *network) backlogOf(port uint16) chan *stream {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.backlogs[port]
}

func (n *network) isListening(port uint16) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.config.Load().hasPort(port) && !slices.Contains(n.draining, port)
}

// onSYN completes an inbound handshake if the policy allows it and the port has a listener. A caller that has used its
// share gets no response, so that it retries as it would with a full backlog.
func (n *network) onSYN(request *tcp.ForwarderRequest) {
	id, opened := request.ID(), time.Now()
	h := n.config.Load().holderOf(inboundFlow("tcp", id.Remote.Addr(), id.Local.Port()))
	if !n.admit(attempt{flow: h.flow, clientPort: id.Remote.Port()}) {
		request.Complete(false)
		return
	}
	serverPath, isExposed := n.config.Load().Servers[id.Local.Port()]
	if isClosed := !n.isListening(id.Local.Port()); isClosed || !n.budget.connections.acquire(h, 1) {
		request.Complete(isClosed)
		return
	}
	var server client
	if isExposed {
		// Connect first, so that a caller is refused while the server is down, and can try another one.
		conn, err := dialServer(serverPath, describe(id.Local, id.Remote, opened))
		if err != nil {
			n.budget.connections.release(h, 1)
			request.Complete(!errors.Is(err, syscall.EAGAIN))
			return
		}
		defer conn.Close()
		server = client{conn}
	}
	var events waiter.Queue
	endpoint, err := request.CreateEndpoint(&events)
	request.Complete(false)
	if err != nil {
		n.budget.connections.release(h, 1)
		return
	}
	s := n.newStream(&events, endpoint, id.Remote, h, opened)
	if isExposed {
		n.track(s)
		s.pipeUnframed(server)
		n.finish(server, s)
	} else {
		n.enqueue(s)
	}
}

// track subjects a new connection to the policy, which may have changed during the handshake.
func (n *network) track(s *stream) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.streams[s] = struct{}{}
	if !n.config.Load().permits(s) {
		n.reset(s)
	}
}

// enqueue adds a connection to the backlog of its port, unless the configuration has changed during the handshake.
func (n *network) enqueue(s *stream) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if waiting := n.backlogs[s.local.Port()]; waiting != nil && n.config.Load().permits(s) {
		n.streams[s] = struct{}{}
		// This cannot block, because a backlog has room for all connections of the budget.
		waiting <- s
	} else {
		n.reset(s)
		n.release(s)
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
	c.respond(describe(s.local, s.remote, s.opened), nil)
	s.pipe(c)
	n.finish(c, s)
	return nil
}

// connect opens a connection and pipes it. Unframed data starts after an empty frame from the client, which therefore
// cannot read any of it along with the response.
func (n *network) connect(c client, remote netip.AddrPort, unframed, isReplica bool) error {
	h, opened := n.config.Load().holderOf(outboundFlow("tcp", remote)), time.Now()
	if !n.admit(attempt{flow: h.flow}) {
		return errors.New("denied by the access policy")
	}
	if !n.budget.connections.acquire(h, 1) {
		return errors.New("too many connections; close some, or raise " + budgetVariable)
	}
	var events waiter.Queue
	endpoint, err := n.dial(c, &events, remote)
	if err != nil {
		n.budget.connections.release(h, 1)
		return err
	}
	s := n.newStream(&events, endpoint, remote, h, opened)
	n.track(s)
	if isReplica {
		keepAlive(endpoint, probeInterval)
		go n.resetIfSilent(s)
	}
	c.respond(describe(s.local, s.remote, s.opened), nil)
	if !unframed {
		s.pipe(c)
	} else if _, err := c.receive(nil); err == nil {
		s.pipeUnframed(c)
	}
	n.finish(c, s)
	return nil
}

// dial performs an outbound handshake. It gives up when the client disconnects.
func (n *network) dial(c client, events *waiter.Queue, remote netip.AddrPort) (tcpip.Endpoint, error) {
	endpoint, err := n.stack.NewEndpoint(tcp.ProtocolNumber, familyOf(remote.Addr()), events)
	if err != nil {
		return nil, toError(err)
	}
	entry, completed := waiter.NewChannelEntry(waiter.WritableEvents)
	events.EventRegister(&entry)
	defer events.EventUnregister(&entry)
	err = endpoint.Connect(tcpip.FullAddress{Addr: remote.Addr(), Port: remote.Port()})
	if _, isPending := err.(*tcpip.ErrConnectStarted); isPending && c.await(completed) {
		err = endpoint.LastError()
	}
	if err != nil {
		endpoint.Close()
	}
	return endpoint, toError(err)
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

// describe encodes the endpoints of a connection, and its opening time in Unix nanoseconds.
func describe(local, remote netip.AddrPort, opened time.Time) []byte {
	return binary.BigEndian.AppendUint64(appendEndpoint(appendEndpoint(nil, local), remote), uint64(opened.UnixNano()))
}

// pipe copies data in frames until the client disconnects. An empty frame ends one direction. The helper signals a reset
// by disconnecting without one, and the client by disconnecting within a frame.
func (s *stream) pipe(c client) {
	received := make(chan struct{})
	go func() {
		defer close(received)
		if readErr, _ := s.receive.copy(s, c.send); readErr != io.EOF || c.send(nil) != nil {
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
}

// finish closes both sides of a connection, and waits until its memory is free.
func (n *network) finish(c client, s *stream) {
	timeout := tcpip.TCPUserTimeoutOption(orphanTimeout)
	s.endpoint.SetSockOpt(&timeout)
	s.Close()
	c.Close()
	n.mu.Lock()
	delete(n.streams, s)
	n.mu.Unlock()
	s.awaitClosed()
	n.release(s)
}

// awaitClosed waits while a closed connection still occupies memory. The stack sends no event for TIME-WAIT.
func (s *stream) awaitClosed() {
	closed := []tcp.EndpointState{tcp.StateTimeWait, tcp.StateClose, tcp.StateError}
	deadline := time.Now().Add(maxOrphanAge)
	for delay := time.Millisecond; !slices.Contains(closed, tcp.EndpointState(s.endpoint.State())); delay = min(2*delay, time.Second) {
		if time.Now().After(deadline) {
			s.endpoint.Abort()
			return
		}
		time.Sleep(delay)
	}
}

// Read returns io.EOF only after a FIN. The stack reports a reset only once, possibly to a writer, and EOF afterwards.
func (s *stream) Read(buffer []byte) (int, error) {
	size, err := s.TCPConn.Read(buffer)
	if size > 0 {
		s.onTraffic()
	}
	if err == io.EOF && tcp.EndpointState(s.endpoint.State()) == tcp.StateError {
		err = syscall.ECONNRESET
	}
	return size, err
}

// copyFrom reads each frame in parts, so that a stalled connection holds little more than its send buffer.
func (s *stream) copyFrom(c client) (err error) {
	for part, remaining := []byte(nil), 0; err == nil; {
		if remaining == 0 {
			if remaining, err = c.receiveLength(); err == nil && remaining == 0 {
				err = s.CloseWrite()
			}
		} else if part, err = c.receiveBytes(part, min(remaining, s.send.copyBytes())); err == nil {
			remaining -= len(part)
			s.send.transferred(len(part))
			err = s.writeFor(c, part)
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
		if written > 0 {
			s.onTraffic()
		}
		if !os.IsTimeout(err) {
			return err
		}
		data = data[written:]
		// An empty write detects that, but waits for its turn while a connected client is not reading.
		if probing.TryLock() {
			go func() {
				defer probing.Unlock()
				if c.write(nil) != nil {
					s.endpoint.Abort()
				}
			}()
		}
	}
}

// hasUnacknowledgedFIN returns whether an endpoint may hold unsent data although it reports being writable.
func hasUnacknowledgedFIN(endpoint tcpip.Endpoint) bool {
	state := tcp.EndpointState(endpoint.State())
	return state == tcp.StateFinWait1 || state == tcp.StateClosing || state == tcp.StateLastAck
}

// sending returns the connections of some local ports, or of all, that have not yet delivered the end of their data.
func (n *network) sending(ports []uint16) []stack.TransportEndpoint {
	states := []tcp.EndpointState{tcp.StateSynRecv, tcp.StateEstablished, tcp.StateFinWait1, tcp.StateCloseWait, tcp.StateClosing, tcp.StateLastAck}
	return slices.DeleteFunc(n.stack.RegisteredEndpoints(), func(endpoint stack.TransportEndpoint) bool {
		connection, isTCP := endpoint.(*tcp.Endpoint)
		return !isTCP || !slices.Contains(states, connection.EndpointState()) ||
			ports != nil && !slices.Contains(ports, connection.Info().(*stack.TransportEndpointInfo).ID.Local.Port())
	})
}

// drain waits until connections have delivered their data, as a kernel does after a process exits. It resets the others,
// so that their remote ends neither wait nor take partial data for complete.
// The given ports refuse new connections, but those in their backlogs can still be accepted.
func (n *network) drain(ports []uint16, timeout time.Duration) {
	n.mu.Lock()
	n.draining = append(n.draining, ports...)
	n.mu.Unlock()
	for deadline := time.Now().Add(timeout); len(n.sending(ports)) > 0 && time.Now().Before(deadline); {
		time.Sleep(drainInterval)
	}
	if unfinished := n.sending(ports); len(unfinished) > 0 {
		for _, endpoint := range unfinished {
			endpoint.Abort()
		}
		// WireGuard does not report when it has sent the resets, and this process may be about to end.
		time.Sleep(5 * drainInterval)
	}
}
