package main

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"
)

const (
	maxBatchBytes     = 65507
	maxBatchDatagrams = 64
)

var batchBuffers = sync.Pool{New: func() any { return new([maxBatchBytes]byte) }}

// batchReader returns a function that reads datagrams of one sender (UDP_GRO in udp(7)). It reuses its buffers.
func batchReader(socket *net.UDPConn) func() ([][]byte, netip.AddrPort, error) {
	if raw, err := socket.SyscallConn(); err == nil {
		raw.Control(func(fd uintptr) { unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_GRO, 1) })
	}
	buffer, control := make([]byte, maxDatagramBytes), make([]byte, unix.CmsgSpace(4))
	var batch [][]byte
	return func() ([][]byte, netip.AddrPort, error) {
		size, controlSize, _, sender, err := socket.ReadMsgUDPAddrPort(buffer, control)
		if err != nil {
			return nil, sender, err
		}
		segment := size
		if controlSize > 0 {
			segment = int(binary.NativeEndian.Uint32(control[unix.CmsgLen(0):]))
		}
		batch = slices.AppendSeq(batch[:0], slices.Chunk(buffer[:size], max(segment, 1)))
		return batch, sender, nil
	}
}

// hasSegmentation detects UDP_SEGMENT. A kernel that does not know it would send a batch as one datagram.
var hasSegmentation = sync.OnceValue(func() bool {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err == nil {
		defer unix.Close(fd)
		_, err = unix.GetsockoptInt(fd, unix.SOL_UDP, unix.UDP_SEGMENT)
	}
	return err == nil
})

// writeBatch sends the leading datagrams of equal size with one system call. It returns their number, or 0 if it cannot.
func writeBatch(socket *net.UDPConn, datagrams [][]byte, destination netip.AddrPort) int {
	size, count := len(datagrams[0]), 1
	for count < min(len(datagrams), maxBatchDatagrams, maxBatchBytes/size) && len(datagrams[count]) == size {
		count++
	}
	if count == 1 || !hasSegmentation() {
		return 0
	}
	buffer := batchBuffers.Get().(*[maxBatchBytes]byte)
	defer batchBuffers.Put(buffer)
	for i, datagram := range datagrams[:count] {
		copy(buffer[i*size:], datagram)
	}
	control := make([]byte, unix.CmsgSpace(2))
	message := (*unix.Cmsghdr)(unsafe.Pointer(&control[0]))
	message.Level, message.Type = unix.SOL_UDP, unix.UDP_SEGMENT
	message.SetLen(unix.CmsgLen(2))
	binary.NativeEndian.PutUint16(control[unix.CmsgLen(0):], uint16(size))
	if _, _, err := socket.WriteMsgUDPAddrPort(buffer[:count*size], control, destination); err != nil {
		return 0
	}
	return count
}
