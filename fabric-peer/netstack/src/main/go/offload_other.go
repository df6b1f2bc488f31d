//go:build !linux

package main

import (
	"net"
	"net/netip"
)

func batchReader(socket *net.UDPConn) func() ([][]byte, netip.AddrPort, error) {
	buffer := make([]byte, maxDatagramBytes)
	return func() ([][]byte, netip.AddrPort, error) {
		size, sender, err := socket.ReadFromUDPAddrPort(buffer)
		if err != nil {
			return nil, sender, err
		}
		return [][]byte{buffer[:size]}, sender, nil
	}
}

func writeBatch(*net.UDPConn, [][]byte, netip.AddrPort) int { return 0 }
