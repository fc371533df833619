package netsim

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Config describes a network. Zero fields have the defaults below.
type Config struct {
	// Seed determines all random choices.
	Seed uint64
	// Link is the behaviour of every link between two hosts, unless SetLink changes it.
	// Default: a latency of 1ms..5ms.
	Link Faults
	// Loopback is the link of a host to itself, which partitions do not affect.
	// Default: a latency of 10µs..30µs.
	Loopback Faults
	// Window is the number of unread bytes of a stream, per direction, at which writers
	// block. Default: 65,536, as in TCP without scaling.
	Window int
	// Queue is the number of datagrams that can wait in a socket. Others are dropped.
	// Default: 1,024.
	Queue int
	// InFlight is the number of datagrams that can travel on a link at the same time.
	// Others are dropped. Default: 16,384.
	InFlight int
	// Backlog is the number of connections that can wait to be accepted. Others are
	// refused. Default: 1,024.
	Backlog int
	// DialTimeout is how long a dial waits for an answer. Default: 127 s, as in Linux.
	DialTimeout time.Duration
	// Retransmit is the time until a lost message of a stream is sent again. It doubles
	// for each loss, up to 120 s. Default: 200 ms, as in Linux.
	Retransmit time.Duration
	// Taps receive every byte that is sent. Default: none.
	Taps []Tap
	// Observe is called after each event, in order, by the network's goroutine. For a message that
	// [Network.Deliver] delivers, it is called by the caller's goroutine instead. It must not block
	// or call Close. Default: none.
	Observe func(Delivery)
}

// filled returns the config with defaults for its zero fields.
func (c Config) filled() Config {
	c.Link.Latency = cmp.Or(c.Link.Latency, &Range{Min: time.Millisecond, Max: 5 * time.Millisecond})
	c.Loopback.Latency = cmp.Or(c.Loopback.Latency, &Range{Min: 10 * time.Microsecond, Max: 30 * time.Microsecond})
	c.Window = cmp.Or(c.Window, 1<<16)
	c.Queue = cmp.Or(c.Queue, 1024)
	c.InFlight = cmp.Or(c.InFlight, 16384)
	c.Backlog = cmp.Or(c.Backlog, 1024)
	c.DialTimeout = cmp.Or(c.DialTimeout, 127*time.Second)
	c.Retransmit = cmp.Or(c.Retransmit, 200*time.Millisecond)
	return c
}

// check returns all errors of a config.
func (c Config) check() error {
	errs := []error{named("link", c.Link.check()), named("loopback", c.Loopback.check())}
	positive := func(name string, value int64) {
		if value <= 0 {
			errs = append(errs, fmt.Errorf("%s %d must be positive", name, value))
		}
	}
	positive("window", int64(c.Window))
	positive("queue", int64(c.Queue))
	positive("in flight", int64(c.InFlight))
	positive("backlog", int64(c.Backlog))
	positive("dial timeout", int64(c.DialTimeout))
	positive("retransmit", int64(c.Retransmit))
	return errors.Join(errs...)
}

func named(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}
