// Command fabric-netstack is the data plane of a userspace peer: wireguard-go on gVisor's TCP/IP stack.
//
// The JVM starts it with a private directory, in which it listens on a Unix socket. It prints a line once it is ready,
// and another whenever a window of the flow log gets its first flow. Its standard input carries the pulses of
// a replica, and it exits when that input closes. It decides nothing and stores nothing.
//
// Each connection to the socket serves one request, and carries frames: a 32-bit big-endian length and that many
// bytes. The first frame is the request in JSON. The response starts with a status frame, which is empty or has an
// error message. The handlers describe what follows.
package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	psnet "github.com/shirou/gopsutil/v4/net"
)

const (
	readyLine     = "fabric-netstack protocol 1"
	flowsLine     = "flows recorded"
	lengthBytes   = 4
	endpointBytes = 18
	maxFrameBytes = 64 << 20
)

type request struct {
	Op       string
	Slot     int
	Port     uint16
	Remote   netip.AddrPort
	Config   *config
	Sequence int64
	Unframed bool
	Replica  bool         // whether Remote is a replica of a service
	Departed []netip.Addr // the addresses whose node is gone
	Drain    struct {
		Ports           []uint16 // nil for all
		UntilUnixMillis int64
	}
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("fabric-netstack is started by 'fabric peer join --userspace' and by the fabric-peer library")
	}
	directory := os.Args[1]
	if err := os.Chdir(directory); err != nil {
		log.Fatal(err)
	}
	// Terminals and service managers signal all processes, and the JVM's shutdown hooks may still need the network.
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	budgetBytes, err := parseBudget(os.Getenv(budgetVariable))
	if err != nil {
		log.Fatal(err)
	}
	n, err := newNetwork(budgetBytes)
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(directory, "socket")})
	if err != nil {
		log.Fatal(err)
	}
	n.flows.announce = func() { fmt.Println(flowsLine) }
	go n.serve(listener)
	fmt.Println(readyLine)

	n.followPulses(os.Stdin)
	listener.Close()
	os.Remove(filepath.Join(directory, "fabric-netstack"))
	os.Chdir("..") // Windows cannot remove a working directory.
	os.Remove(directory)
	for _, path := range n.config.Load().Servers {
		os.Remove(path)
		os.Remove(filepath.Dir(path))
	}
	n.drain(nil, 500*time.Millisecond)
}

func (n *network) serve(listener *net.UnixListener) {
	for {
		conn, err := listener.AcceptUnix()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			log.Print(err)
			time.Sleep(time.Second)
			continue
		}
		go func() {
			defer conn.Close()
			if err := n.handle(client{conn}); err != nil {
				client{conn}.send([]byte(err.Error()))
			}
		}()
	}
}

// handle serves a request. It returns an error only if it has not sent a status.
func (n *network) handle(c client) error {
	frame, err := c.receive(nil)
	if err != nil {
		return err
	}
	var r request
	if err := json.Unmarshal(frame, &r); err != nil {
		return err
	}
	switch r.Op {
	case "configure":
		return c.respond(nil, n.configure(r.Config, r.Sequence))
	case "uapi":
		return c.respond(n.uapi(c, r.Slot))
	case "statistics":
		return c.respond(json.Marshal(n.statistics()))
	case "flows":
		return c.respond(json.Marshal(n.flows.take()))
	case "clients":
		return c.respond(clientsOfParent(r.Remote))
	case "drain":
		n.drain(r.Drain.Ports, time.Until(time.UnixMilli(r.Drain.UntilUnixMillis)))
		return c.respond(nil, nil)
	case "connect":
		return n.connect(c, r.Remote, r.Unframed, r.Replica)
	case "accept":
		return n.accept(c, r.Port)
	case "reset":
		n.resetIf(func(s *stream) bool { return s.local.Port() == r.Port && s.remote == r.Remote })
		return c.respond(nil, nil)
	case "departed":
		n.resetDeparted(r.Departed)
		return c.respond(nil, nil)
	case "udp":
		return n.serveUDP(c, r.Port)
	}
	return fmt.Errorf("unknown operation %q", r.Op)
}

// clientsOfParent returns the local endpoints of the JVM's own TCP connections to its server, if it has also accepted
// them. One that is still in the backlog must not vouch for a closed connection from the same port.
func clientsOfParent(server netip.AddrPort) ([]byte, error) {
	parse := func(endpoint psnet.Addr) netip.AddrPort {
		address, _ := netip.ParseAddr(endpoint.IP)
		return netip.AddrPortFrom(address.Unmap(), uint16(endpoint.Port))
	}
	var endpoints []byte
	parent := int32(os.Getppid())
	connections, err := psnet.ConnectionsPidWithoutUids("tcp", parent)
	type socket struct{ local, remote netip.AddrPort }
	own := map[socket]bool{}
	for _, connection := range connections {
		if connection.Pid == parent {
			own[socket{parse(connection.Laddr), parse(connection.Raddr)}] = true
		}
	}
	for s := range own {
		if s.remote == server && own[socket{server, s.local}] {
			endpoints = appendEndpoint(endpoints, s.local)
		}
	}
	return endpoints, err
}

// client is a connection from the JVM.
type client struct{ *net.UnixConn }

// receive reads a frame, into buffer if it fits. A partial or oversized frame yields io.ErrUnexpectedEOF.
func (c client) receive(buffer []byte) ([]byte, error) {
	size, err := c.receiveLength()
	if err != nil {
		return nil, err
	}
	return c.receiveBytes(buffer, size)
}

func (c client) receiveLength() (int, error) {
	var length [lengthBytes]byte
	if n, err := io.ReadFull(c, length[:]); n == 0 {
		return 0, io.EOF
	} else if err != nil {
		return 0, io.ErrUnexpectedEOF
	}
	size := int(binary.BigEndian.Uint32(length[:]))
	if size > maxFrameBytes {
		return 0, fmt.Errorf("frame of %d bytes exceeds the limit: %w", size, io.ErrUnexpectedEOF)
	}
	return size, nil
}

func (c client) receiveBytes(buffer []byte, size int) ([]byte, error) {
	if size > cap(buffer) {
		buffer = make([]byte, size)
	}
	if _, err := io.ReadFull(c, buffer[:size]); err != nil {
		return nil, io.ErrUnexpectedEOF
	}
	return buffer[:size], nil
}

func (c client) send(frame []byte) error {
	parts := net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(frame))), frame}
	_, err := parts.WriteTo(c.UnixConn)
	return err
}

// respond sends a successful status and a result frame, unless there is an error to return.
func (c client) respond(result []byte, err error) error {
	if err == nil && c.send(nil) == nil {
		c.send(result)
	}
	return err
}

// appendEndpoint encodes an IPv6 or IPv4-mapped address and a big-endian port.
func appendEndpoint(buffer []byte, endpoint netip.AddrPort) []byte {
	address := endpoint.Addr().As16()
	return binary.BigEndian.AppendUint16(append(buffer, address[:]...), endpoint.Port())
}

func parseEndpoint(buffer []byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(buffer)).Unmap(), binary.BigEndian.Uint16(buffer[16:]))
}
