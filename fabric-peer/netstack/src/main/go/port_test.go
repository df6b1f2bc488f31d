package main

import (
	"bytes"
	"net"
	"net/netip"
	"testing"
	"time"
)

func listen(t *testing.T) (*net.UDPConn, netip.AddrPort) {
	socket, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { socket.Close() })
	socket.SetDeadline(time.Now().Add(time.Minute))
	return socket, socket.LocalAddr().(*net.UDPAddr).AddrPort()
}

func expectDatagrams(t *testing.T, socket *net.UDPConn, want ...[]byte) {
	t.Helper()
	buffer := make([]byte, maxDatagramBytes)
	for i := range want {
		if size, err := socket.Read(buffer); err != nil || !bytes.Equal(buffer[:size], want[i]) {
			t.Fatalf("datagram %d: got %d bytes, want %d (%v)", i, size, len(want[i]), err)
		}
	}
}

func newTestPort(t *testing.T) *sharedPort {
	var port sharedPort
	socket, _ := listen(t)
	port.v4.Store(socket)
	return &port
}

func TestBatchKeepsDatagramBoundaries(t *testing.T) {
	receiver, destination := listen(t)
	var datagrams [][]byte
	for i, size := range []int{1400, 1400, 1400, 32, 1400, 96, 96} {
		datagrams = append(datagrams, bytes.Repeat([]byte{byte(i)}, size))
	}
	if err := newTestPort(t).write(datagrams, destination); err != nil {
		t.Fatal(err)
	}
	expectDatagrams(t, receiver, datagrams...)
}

func TestPortSeparatesTheAgentsDatagramsFromWireGuards(t *testing.T) {
	port := newTestPort(t)
	agentSocket, agent := listen(t)
	peerSocket, peer := listen(t)
	check, wireGuard := []byte{0, 1, 0, 0}, []byte{4, 0, 0, 0}
	encapsulated := append(appendEndpoint(nil, peer), check...)

	if kept := port.divert([][]byte{check, wireGuard}, peer, portSharing{Agent: agent.Port()}); len(kept) != 1 || !bytes.Equal(kept[0], wireGuard) {
		t.Errorf("WireGuard got %v", kept)
	}
	expectDatagrams(t, agentSocket, encapsulated)

	// Only the agent can send from the port.
	port.divert([][]byte{append(appendEndpoint(nil, peer), "other"...)}, peer, portSharing{Agent: agent.Port()})
	port.divert([][]byte{encapsulated}, agent, portSharing{Agent: agent.Port()})
	expectDatagrams(t, peerSocket, check)
}
