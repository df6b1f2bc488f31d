package main

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// burstPackets is the traffic within one trimInterval that can have filled WireGuard's queues.
	burstPackets = 1_000
	trimInterval = 5 * time.Second
)

// heapTrimmer returns memory to the system when a burst of traffic has ended. WireGuard holds 64 KiB for each queued
// packet, and pools these buffers. An idle process collects no garbage, so it would keep them for minutes. No timer runs
// without traffic.
type heapTrimmer struct {
	packets  atomic.Int64 // in the current interval
	watching atomic.Bool
}

func (t *heapTrimmer) count(packets int) {
	t.packets.Add(int64(packets))
	if t.watching.CompareAndSwap(false, true) {
		go t.watch()
	}
}

func (t *heapTrimmer) watch() {
	defer t.watching.Store(false)
	hadBurst := false
	for time.Sleep(trimInterval); t.packets.Swap(0) >= burstPackets; time.Sleep(trimInterval) {
		hadBurst = true
	}
	if hadBurst {
		// A pool's content survives one collection.
		runtime.GC()
		debug.FreeOSMemory()
	}
}
