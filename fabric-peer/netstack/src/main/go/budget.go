package main

import (
	"cmp"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"gvisor.dev/gvisor/pkg/atomicbitops"
	"gvisor.dev/gvisor/pkg/tcpip"
	"gvisor.dev/gvisor/pkg/waiter"
)

const (
	budgetVariable   = "FABRIC_NETSTACK_MEMORY_MIB"
	defaultBudgetMiB = 256
	minBudgetMiB     = 16
	maxBudgetMiB     = 16 << 10

	minReceiveBytes    = 32 << 10
	minSendBytes       = 16 << 10
	initialBufferBytes = 256 << 10
	maxStepBytes       = 1 << 20
	maxSendBytes       = 4 << 20
	maxReceiveBytes    = 8 << 20 // the stack advertises half of a receive buffer

	// connectionBytes covers the smallest buffers, the endpoint and the goroutines of a connection.
	connectionBytes = minReceiveBytes + minSendBytes + 16<<10

	// headroomFactor keeps the first connections of a holder from taking its whole share.
	headroomFactor = 6

	// activityPeriod is the time over which a buffer's use is measured. It exceeds the usual round-trip times.
	activityPeriod = time.Second
)

// budget bounds the memory of all TCP connections. Three quarters of it give each connection the smallest buffers.
// The rest lets the buffers of busy connections grow, and is taken back from idle ones when another needs it.
type budget struct {
	connections *quota
	growth      *quota   // in bytes
	grown       sync.Map // the set of *socketBuffer that hold some of the growth
	reclaiming  atomic.Bool
}

func parseBudget(text string) (int, error) {
	mebibytes, err := strconv.Atoi(cmp.Or(text, strconv.Itoa(defaultBudgetMiB)))
	if err != nil || mebibytes < minBudgetMiB || mebibytes > maxBudgetMiB {
		return 0, fmt.Errorf("%s must be a number from %d to %d", budgetVariable, minBudgetMiB, maxBudgetMiB)
	}
	return mebibytes << 20, nil
}

// newBudget lets a lone owner have 7/8 of the connections and half of the growth. On one port, it gets 3/4 and a third.
func newBudget(bytes int) *budget {
	return &budget{connections: newQuota(bytes/4*3/connectionBytes, 7, 3), growth: newQuota(bytes/4, 1, 0.5)}
}

// newBuffers takes over the sizing of a connection's buffers from the stack, which limits only each one by itself.
func (b *budget) newBuffers(endpoint tcpip.Endpoint, h holder) (receive, send *socketBuffer) {
	options := endpoint.SocketOptions()
	receive = b.newBuffer(h, minReceiveBytes, maxReceiveBytes, options.SetReceiveBufferSize, func() bool { return receiveMemory(endpoint) == 0 })
	send = b.newBuffer(h, minSendBytes, maxSendBytes, options.SetSendBufferSize, func() bool {
		return endpoint.Readiness(waiter.WritableEvents)&waiter.WritableEvents != 0 && !hasUnacknowledgedFIN(endpoint)
	})
	return receive, send
}

func (b *budget) newBuffer(h holder, minimum, maximum int, setSize func(int64, bool), fits func() bool) *socketBuffer {
	s := &socketBuffer{budget: b, holder: h, minimum: minimum, maximum: maximum, setSize: setSize, fits: fits, size: minimum, since: time.Now()}
	s.mu.Lock()
	defer s.mu.Unlock()
	setSize(int64(minimum), true)
	s.grow(initialBufferBytes)
	return s
}

// reclaim shrinks the idle buffers in the background, at most once per activity period.
func (b *budget) reclaim() {
	if b.reclaiming.CompareAndSwap(false, true) {
		go func() {
			b.shrinkIdle(time.Now())
			time.AfterFunc(activityPeriod, func() { b.reclaiming.Store(false) })
		}()
	}
}

func (b *budget) shrinkIdle(now time.Time) {
	for s := range b.grown.Range {
		s.(*socketBuffer).shrinkIfIdle(now)
	}
}

// receiveMemory returns the bytes that an endpoint's received segments occupy. The stack's API omits those that are out
// of order, so this reads a private field.
func receiveMemory(endpoint tcpip.Endpoint) int64 {
	field := reflect.ValueOf(endpoint).Elem().FieldByName("rcvMemUsed")
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Interface().(*atomicbitops.Int64).Load()
}

// socketBuffer controls the size of a connection's send or receive buffer.
type socketBuffer struct {
	budget  *budget
	holder  holder
	minimum int
	maximum int
	setSize func(bytes int64, notify bool)
	fits    func() bool // whether the content fits, once the size is set to the minimum

	mu       sync.Mutex
	size     int       // 0 once released
	since    time.Time // the start of the current activity period
	bytes    int       // transferred in that period
	lastBusy time.Time // when more was last transferred than the smallest buffer could handle
}

// transferred doubles the buffer once half of it has passed in one period. That keeps pace with TCP's slow start. A large
// buffer grows at the same rate in smaller steps, because each step needs headroom in the budget.
func (s *socketBuffer) transferred(bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if now.Sub(s.since) > activityPeriod {
		s.since, s.bytes = now, 0
	}
	if s.bytes += bytes; s.bytes >= s.minimum/2 {
		s.lastBusy = now
	}
	if step := min(s.size, maxStepBytes); 0 < s.size && s.size < s.maximum && s.bytes >= step/2 {
		s.since, s.bytes = now, 0
		if !s.grow(max(s.size+step, initialBufferBytes)) && !s.grow(s.size+step) {
			s.budget.reclaim()
		}
	}
}

// grow enlarges the buffer if the budget allows it. The caller holds s.mu.
func (s *socketBuffer) grow(size int) bool {
	if !s.budget.growth.acquireLeaving(s.holder, size-s.size, headroomFactor*(size-s.size)) {
		return false
	}
	s.size, s.lastBusy = size, time.Now()
	s.setSize(int64(size), true)
	s.budget.grown.Store(s, nil)
	return true
}

func (s *socketBuffer) shrinkIfIdle(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.size <= s.minimum || now.Sub(s.lastBusy) < activityPeriod {
		return
	}
	// Shrink first, so that no data can arrive after the check.
	s.setSize(int64(s.minimum), true)
	if s.fits() {
		s.releaseGrowth()
	} else {
		s.setSize(int64(s.size), true)
	}
}

// copy moves data until the source or the destination fails, in parts that grow with the traffic.
func (s *socketBuffer) copy(source io.Reader, write func([]byte) error) (readErr, writeErr error) {
	for part := make([]byte, minReadBytes); ; {
		size, err := source.Read(part)
		if err != nil {
			return err, nil
		}
		s.transferred(size)
		if err := write(part[:size]); err != nil {
			return nil, err
		}
		if size == len(part) && size < s.copyBytes() {
			part = make([]byte, 2*size)
		}
	}
}

// copyBytes returns how much to copy from or to the JVM at once.
func (s *socketBuffer) copyBytes() int { return min(s.currentSize()/4, maxReadBytes) }

func (s *socketBuffer) currentSize() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

func (s *socketBuffer) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseGrowth()
	s.size = 0
}

func (s *socketBuffer) releaseGrowth() {
	s.budget.grown.Delete(s)
	s.budget.growth.release(s.holder, s.size-s.minimum)
	s.size = s.minimum
}
