package main

import (
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// The limits of a window, like those of the kernel's packet filter.
const (
	flowsPerSource     = 512
	maxLoggedFlows     = 12000
	maxSubnetFlows     = 2000 // from outside the pools, where a router can choose any source address
	reservedPerRouter  = 512  // available even if other routers have used up maxSubnetFlows
	maxOverflowSources = 512
	maxAttempts        = 3000
)

// attempt is a packet or a request that belongs to a flow.
type attempt struct {
	flow
	clientPort  uint16
	established bool
	recorded    bool // whether the current window has already seen it as established and allowed
}

type loggedFlow struct {
	Source      netip.Addr `json:"source"`
	Destination netip.Addr `json:"destination"`
	Protocol    string     `json:"protocol"`
	Port        uint16     `json:"port"`
	Allowed     bool       `json:"allowed"`
}

type countedFlow struct {
	loggedFlow
	Connections uint64 `json:"connections"`
}

// share identifies a limit on flows. Established connections have their own, so that a scan does not hide them.
type share struct {
	source               netip.Addr // zero for all sources outside the pools together
	allowed, established bool
	routed               bool // for the subnets behind the source
}

type flowWindow struct {
	Flows     []countedFlow         `json:"flows"`
	Overflows map[netip.Addr]uint64 `json:"overflows"`
	Lost      uint64                `json:"lost"`
	indexes   map[loggedFlow]int
	used      map[share]int
}

func newFlowWindow() *flowWindow {
	return &flowWindow{[]countedFlow{}, map[netip.Addr]uint64{}, 0, map[loggedFlow]int{}, map[share]int{}}
}

// flowLog counts the connections of the current window.
type flowLog struct {
	announce func()        // called when a window gets its first flow
	ended    atomic.Uint64 // the number of earlier windows

	mu       sync.Mutex
	window   *flowWindow // nil while it is empty
	attempts *simplelru.LRU[judgedAttempt, time.Time]
}

type judgedAttempt struct {
	attempt
	allowed bool
}

func (l *flowLog) record(c *config, a attempt, allowed bool) {
	if c.Access.Unrecorded == nil || allowed && (a.recorded || c.Access.Unrecorded.match(a.flow)) {
		return
	}
	own := slices.IndexFunc(c.Addresses, func(address netip.Addr) bool { return address.Is4() == a.Remote.Is4() })
	if own < 0 || slices.Contains(c.Addresses, a.Remote) {
		return
	}
	f := loggedFlow{a.Remote, c.Addresses[own], a.Protocol, a.Port, allowed}
	if a.Outbound {
		f.Source, f.Destination = f.Destination, f.Source
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.window == nil {
		l.window = newFlowWindow()
		l.announce()
	}
	var connections uint64
	if l.isNew(a, allowed) {
		connections = 1
	}
	l.window.add(c, f, a.established, connections)
}

// isNew tells a new connection from a repeated packet for which the stack keeps no state, such as a denied SYN.
func (l *flowLog) isNew(a attempt, allowed bool) bool {
	if a.established && allowed {
		return false
	}
	if a.Protocol == "tcp" && (allowed || a.Outbound) {
		return true
	}
	if l.attempts == nil {
		l.attempts, _ = simplelru.NewLRU[judgedAttempt, time.Time](maxAttempts, nil)
	}
	a.recorded = false
	key, now := judgedAttempt{a, allowed}, time.Now()
	last, _ := l.attempts.Peek(key)
	l.attempts.Add(key, now)
	return now.Sub(last) >= flowTimeout
}

func (w *flowWindow) add(c *config, f loggedFlow, established bool, connections uint64) {
	if index, isKnown := w.indexes[f]; isKnown {
		w.Flows[index].Connections += connections
		return
	}
	own, subnets := share{f.Source, f.Allowed, established, false}, share{allowed: f.Allowed}
	router := share{c.holderOf(flow{Remote: f.Source}).owner.Addr(), f.Allowed, established, true}
	isNode := covers(c.Access.Pools, f.Source)
	hasRoom := isNode || w.used[subnets] < maxSubnetFlows || w.used[router] < reservedPerRouter
	switch {
	case len(w.Flows) < maxLoggedFlows && w.used[own] < flowsPerSource && hasRoom:
		w.used[own]++
		if !isNode {
			w.used[subnets]++
			w.used[router]++
		}
		w.indexes[f] = len(w.Flows)
		w.Flows = append(w.Flows, countedFlow{f, connections})
	case w.Overflows[f.Source] > 0 || len(w.Overflows) < maxOverflowSources:
		w.Overflows[f.Source] = max(1, w.Overflows[f.Source]+connections)
	default:
		w.Lost = max(1, w.Lost+connections)
	}
}

// take returns the current window, and starts the next one.
func (l *flowLog) take() *flowWindow {
	l.mu.Lock()
	defer l.mu.Unlock()
	ended := l.window
	l.window = nil
	l.ended.Add(1)
	if ended == nil {
		return newFlowWindow()
	}
	return ended
}

// currentWindow returns the number of the current window, or 0 while flow logs are off.
func (n *network) currentWindow() uint64 {
	if n.config.Load().Access.Unrecorded == nil {
		return 0
	}
	return n.flows.ended.Load() + 1
}

// trafficRecorder returns the function that a connection calls when it carries data. It records once per window.
func (n *network) trafficRecorder(f flow) func() {
	var recorded atomic.Uint64
	return func() {
		if window := n.currentWindow(); recorded.Swap(window) != window {
			n.flows.record(n.config.Load(), attempt{flow: f, established: true}, true)
		}
	}
}
