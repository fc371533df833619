package live

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
)

// sockets are the listening sockets of a node.
type sockets struct {
	http, raft, gossip net.Listener
	packets            net.PacketConn
	addresses          Addresses
}

// withFaults routes the sockets through a [livenet.Host], which injects faults. It returns that
// host and the function with which the node must dial. If links is nil, faults are not allowed, and
// the host is nil.
func (s *sockets) withFaults(links livenet.Links) (*livenet.Host, dialFunc) {
	if links == nil {
		return nil, dialTCP
	}
	host := livenet.NewHost(links)
	s.putBehind(host)
	return host, host.Dial
}

func (s *sockets) close() error {
	var errs []error
	for _, socket := range []io.Closer{s.http, s.raft, s.gossip, s.packets} {
		if socket != nil {
			errs = append(errs, socket.Close())
		}
	}
	return errors.Join(errs...)
}

func listen(o NodeOptions, remembered identity) (*sockets, error) {
	s := &sockets{}
	var err error
	if s.http, err = net.Listen("tcp", o.HTTP); err != nil {
		return nil, fmt.Errorf("HTTP: %w", err)
	}

	if s.raft, err = net.Listen("tcp", portOf(o.Raft, remembered.Raft)); err != nil {
		// Another program may have taken the remembered port, so try the configured address.
		s.raft, err = net.Listen("tcp", o.Raft)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("raft: %w", err), s.close())
	}

	if err = s.listenGossip(portOf(o.Gossip, remembered.Gossip)); err != nil {
		err = s.listenGossip(o.Gossip)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("gossip: %w", err), s.close())
	}

	// Limit the connections to the Raft port. The gossip port needs no such wrapper, because [sessions] limits its
	// connections.
	s.raft = limitConnections(s.raft)
	s.addresses = Addresses{
		HTTP:   s.http.Addr().String(),
		Raft:   s.raft.Addr().String(),
		Gossip: s.gossip.Addr().String(),
	}
	// Clients cannot connect to a wildcard address such as 0.0.0.0, so report the IP address of
	// gossip instead.
	if at := *s.http.Addr().(*net.TCPAddr); at.IP.IsUnspecified() {
		at.IP = s.gossip.Addr().(*net.TCPAddr).IP
		s.addresses.HTTP = at.String()
	}
	return s, nil
}

// gossipTries is how many TCP ports listenGossip tries until the UDP port of the
// same number is free too.
const gossipTries = 20

// listenGossip opens a TCP and a UDP socket with the same port.
func (s *sockets) listenGossip(address string) (err error) {
	for range gossipTries {
		if s.gossip, err = net.Listen("tcp", address); err != nil {
			return err
		}
		if s.packets, err = net.ListenPacket("udp", s.gossip.Addr().String()); err == nil {
			return nil
		}
		err = errors.Join(err, s.gossip.Close())
		s.gossip = nil
	}
	return err
}

// portOf returns the address to try first, so that a restarted node keeps its port. That is
// remembered if address has port 0 (any free port) and the same host. Otherwise it is address.
func portOf(address, remembered string) string {
	if host, free := strings.CutSuffix(address, ":0"); free && strings.HasPrefix(remembered, host+":") {
		return remembered
	}
	return address
}
