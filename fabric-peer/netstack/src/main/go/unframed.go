package main

import (
	"encoding/base64"
	"io"
	"net"
	"os"
	"time"
)

// dialServer connects to the Unix socket of an exposed port. It names its own socket after the overlay connection, so
// that the server's framework reports that connection as its remote address. The name is relative to the working
// directory, because an absolute one could exceed the limit for socket paths.
func dialServer(path string, description []byte) (*net.UnixConn, error) {
	name := base64.RawURLEncoding.EncodeToString(description)
	defer os.Remove(name)
	return net.DialUnix("unix", &net.UnixAddr{Name: name}, &net.UnixAddr{Name: path})
}

// pipeUnframed copies plain data until both directions have ended. Unlike pipe, it cannot signal a reset: the client
// reads the end of the stream, and its writes fail.
func (s *stream) pipeUnframed(c client) {
	received := make(chan struct{})
	go func() {
		defer close(received)
		if readErr, _ := s.receive.copy(s, c.write); readErr == nil || readErr == io.EOF {
			c.CloseWrite()
		} else {
			c.Close()
		}
	}()
	if _, writeErr := s.send.copy(c, func(data []byte) error { return s.writeFor(c, data) }); writeErr != nil {
		c.CloseRead()
	}
	s.CloseWrite()
	// Only an empty write shows whether the client has closed its socket, or just shut down its output.
	for c.write(nil) == nil {
		select {
		case <-received:
			return
		case <-time.After(orphanTimeout):
		}
	}
}

func (c client) write(data []byte) error {
	_, err := c.Write(data)
	return err
}
