// Command baseline is the bare wireguard-go netstack program that UserspacePeerBenchmark compares with. It is not shipped.
//
// It is a module of its own, because wireguard-go's netstack package does not compile with the helper's newer gVisor.
//
// Its arguments are an address and a UAPI configuration file. It discards data on TCP port 9 (RFC 863), and sends
// data without end on port 19.
package main

import (
	"log"
	"net"
	"net/netip"
	"os"

	"golang.zx2c4.com/wireguard/conn"
	"golang.zx2c4.com/wireguard/device"
	"golang.zx2c4.com/wireguard/tun/netstack"
)

func main() {
	tun, stack, err := netstack.CreateNetTUN([]netip.Addr{netip.MustParseAddr(os.Args[1])}, nil, device.DefaultMTU)
	check(err)
	config, err := os.ReadFile(os.Args[2])
	check(err)
	check(device.NewDevice(tun, conn.NewDefaultBind(), device.NewLogger(device.LogLevelError, "")).IpcSet(string(config)))
	go serve(stack, 9, net.Conn.Read)
	serve(stack, 19, net.Conn.Write)
}

func serve(stack *netstack.Net, port int, transfer func(net.Conn, []byte) (int, error)) {
	listener, err := stack.ListenTCP(&net.TCPAddr{Port: port})
	check(err)
	for {
		connection, err := listener.Accept()
		check(err)
		go func() {
			defer connection.Close()
			for buffer := make([]byte, 64<<10); err == nil; {
				_, err = transfer(connection, buffer)
			}
		}()
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
