package main

import (
	"encoding/json"
	"io"
	"net"
	"net/netip"
	"path/filepath"
	"testing"
	"time"

	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/tcpip/adapters/gonet"
	"gvisor.dev/gvisor/pkg/tcpip/network/ipv4"
)

const testConfig = `{"mtu":1420,"addresses":["10.0.0.1"],"listeners":[80],
"routes":[{"destination":"10.0.0.0/24","slot":0},{"destination":"192.168.0.0/16","slot":0}],
"access":{"pools":["10.0.0.0/24"],"owners":{"192.168.0.0/16":"10.0.0.3/32"},
"inbound":[{"remotes":["10.0.0.0/24"],"ports":[{"protocol":"tcp","first":80,"last":81},{"protocol":"icmp"}]}],
"outbound":[{"remotes":["10.0.0.0/24"],"ports":[{"protocol":"tcp","first":80,"last":81},{"protocol":"udp","last":99}]}]}}`

func require(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newTestNetwork returns a stack without WireGuard interfaces, which can reach only itself.
func newTestNetwork(t testing.TB) *network {
	n, err := newNetwork(defaultBudgetMiB << 20)
	require(t, err)
	var c config
	require(t, json.Unmarshal([]byte(testConfig), &c))
	require(t, n.configure(&c, 0))
	t.Cleanup(n.stack.Close)
	return n
}

func dialTestListener(t testing.TB, n *network) net.Conn {
	caller, err := gonet.DialTCP(n.stack, tcpip.FullAddress{Addr: n.config.Load().Addresses[0], Port: 80}, ipv4.ProtocolNumber)
	require(t, err)
	return caller
}

// newSocketPairs returns a function that connects a JVM's end to a helper's end.
func newSocketPairs(t testing.TB) func(testing.TB) (jvm, helper client) {
	address := &net.UnixAddr{Name: filepath.Join(t.TempDir(), "s")}
	listener, err := net.ListenUnix("unix", address)
	require(t, err)
	t.Cleanup(func() { listener.Close() })
	return func(t testing.TB) (client, client) {
		jvm, err := net.DialUnix("unix", nil, address)
		require(t, err)
		helper, err := listener.AcceptUnix()
		require(t, err)
		t.Cleanup(func() { jvm.Close(); helper.Close() })
		return client{jvm}, client{helper}
	}
}

func eventually(t *testing.T, description string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(30 * time.Second); !condition(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for " + description)
		}
	}
}

func (q *quota) isUnused() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.used == 0 && len(q.byOwner) == 0 && len(q.byFlow) == 0
}

func TestNoHolderTakesAllConnections(t *testing.T) {
	n := newTestNetwork(t)
	fill := func(address netip.Addr, port uint16) (count int) {
		for h := n.config.Load().holderOf(inboundFlow("tcp", address, port)); n.budget.connections.acquire(h, 1); {
			count++
		}
		return count
	}
	host := netip.MustParseAddr("192.168.0.1")
	if first, second := fill(host, 1), fill(host, 2); first != 2304 || second != 384 {
		t.Errorf("two ports got %d and %d connections", first, second)
	}
	if count := fill(host.Next(), 3) + fill(netip.MustParseAddr("10.0.0.3"), 3); count != 0 {
		t.Errorf("other addresses of the same node got %d connections", count)
	}
	if count := fill(netip.MustParseAddr("10.0.0.2"), 1); count != 288 {
		t.Errorf("another node got %d connections", count)
	}
}

func TestOnlyEmptyBuffersShrink(t *testing.T) {
	n := newTestNetwork(t)
	caller := dialTestListener(t, n)
	s := <-n.backlogOf(80)
	for range 8 {
		s.send.transferred(maxSendBytes)
	}
	_, err := caller.Write([]byte{1})
	require(t, err)
	_, err = s.Write(make([]byte, initialBufferBytes))
	require(t, err)
	eventually(t, "the data to arrive", func() bool {
		queued, _ := s.endpoint.GetSockOptInt(tcpip.ReceiveQueueSizeOption)
		return queued > 0
	})
	later := time.Now().Add(time.Hour)
	n.budget.shrinkIdle(later)
	if s.receive.currentSize() != initialBufferBytes || s.send.currentSize() != maxSendBytes {
		t.Fatalf("buffers with data have %d and %d bytes", s.receive.currentSize(), s.send.currentSize())
	}

	go io.Copy(io.Discard, caller)
	go io.Copy(io.Discard, s)
	eventually(t, "the buffers to shrink", func() bool {
		n.budget.shrinkIdle(later)
		return n.budget.growth.isUnused()
	})
}

func TestBudgetIsReturned(t *testing.T) {
	n, newPair := newTestNetwork(t), newSocketPairs(t)
	// The first is accepted, the second stays in the backlog, the third is refused and the last is denied.
	for _, port := range []uint16{80, 80, 81, 82} {
		jvm, helper := newPair(t)
		go func() {
			n.connect(helper, netip.AddrPortFrom(n.config.Load().Addresses[0], port), false, false)
			helper.Close()
		}()
		if _, err := jvm.receive(nil); (err == nil) != (port == 80) {
			t.Fatalf("port %d: %v", port, err)
		}
		jvm.Close()
	}
	jvm, helper := newPair(t)
	jvm.Close()
	require(t, n.accept(helper, 80))
	next := *n.config.Load()
	next.Listeners = nil
	require(t, n.configure(&next, 1))
	eventually(t, "an unused budget", func() bool { return n.budget.connections.isUnused() && n.budget.growth.isUnused() })
}
