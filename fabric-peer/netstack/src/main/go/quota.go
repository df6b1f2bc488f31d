package main

import (
	"cmp"
	"net/netip"
	"sync"
)

// holder is the party to which a connection is charged.
type holder struct {
	owner netip.Prefix // identifies the node that can send from the remote address; zero if it is unknown
	flow  flow
}

func (c *config) holderOf(f flow) holder {
	if covers(c.Access.Pools, f.Remote) {
		address := netip.PrefixFrom(f.Remote, f.Remote.BitLen())
		return holder{cmp.Or(c.Access.Owners[address], address), f}
	}
	for bits := f.Remote.BitLen(); bits > 0; bits-- {
		if owner, isKnown := c.Access.Owners[netip.PrefixFrom(f.Remote, bits).Masked()]; isKnown {
			return holder{owner, f}
		}
	}
	return holder{flow: f}
}

// quota shares a resource. A holder may have a multiple of what is still free, so it always leaves room for another
// owner or port (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998).
type quota struct {
	capacity                int
	ownerFactor, flowFactor float64

	mu      sync.Mutex
	used    int
	byOwner map[netip.Prefix]int
	byFlow  map[flow]int
}

func newQuota(capacity int, ownerFactor, flowFactor float64) *quota {
	return &quota{
		capacity:    capacity,
		ownerFactor: ownerFactor,
		flowFactor:  flowFactor,
		byOwner:     map[netip.Prefix]int{},
		byFlow:      map[flow]int{},
	}
}

func (q *quota) acquire(h holder, amount int) bool { return q.acquireLeaving(h, amount, 0) }

// acquireLeaving takes an amount if the holder could afterwards still take the headroom.
func (q *quota) acquireLeaving(h holder, amount, headroom int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	wanted := amount + headroom
	free := float64(q.capacity - q.used - wanted)
	if float64(q.byOwner[h.owner]+wanted) > q.ownerFactor*free || float64(q.byFlow[h.flow]+wanted) > q.flowFactor*free {
		return false
	}
	q.add(h, amount)
	return true
}

func (q *quota) release(h holder, amount int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.add(h, -amount)
}

func (q *quota) add(h holder, amount int) {
	q.used += amount
	if q.byOwner[h.owner] += amount; q.byOwner[h.owner] == 0 {
		delete(q.byOwner, h.owner)
	}
	if q.byFlow[h.flow] += amount; q.byFlow[h.flow] == 0 {
		delete(q.byFlow, h.flow)
	}
}
