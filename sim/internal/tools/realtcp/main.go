package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"sync"
	"time"
)

// trial is one case, with its own connection. Its times are seconds since the start of the partition.
type trial struct {
	Writes         []float64 `json:"writes"`                    // when the sender writes each message
	Close          float64   `json:"close,omitempty"`           // when the sender closes its socket, or 0 for never
	Killed         bool      `json:"killed,omitempty"`          // The socket closes because its process is killed.
	ReceiverCloses float64   `json:"receiver_closes,omitempty"` // 0 for never
	OnlyAcks       bool      `json:"only_acks,omitempty"`       // The filter drops only the receiver's packets.
	Heal           float64   `json:"heal"`
	Arrivals       []float64 `json:"arrivals"` // when each message was read; the remaining messages were lost
}

const (
	messageBytes = 200
	patience     = 235 // seconds; an open socket retransmits after about 106 s, and again after about 215 s
)

func trials() (all []trial) {
	for _, heal := range []float64{20, 40, 50, 60, 65, 80, 100, 130} {
		for _, t := range []trial{
			{Writes: []float64{0.1}},
			{Writes: []float64{0.1}, Close: 1},
			{Writes: []float64{0.1}, Close: 33},
			{Writes: []float64{0.1}, Close: 70},
			{Writes: []float64{0.1}, Close: 120},
			{Writes: []float64{0.1}, Close: 33, Killed: true},
			{Writes: []float64{0.1}, Close: 33, ReceiverCloses: 15},
			{Writes: []float64{19}, Close: 33},
			{Writes: []float64{0.1, 19}, Close: 33},
		} {
			t.Heal = heal
			all = append(all, t)
		}
	}
	return append(all,
		trial{Writes: []float64{1}, OnlyAcks: true, Heal: 10},
		trial{Writes: []float64{8}, OnlyAcks: true, Heal: 10},
		trial{Writes: []float64{1, 1.05, 1.1}, OnlyAcks: true, Heal: 10},
		trial{Writes: []float64{1, 2, 5}, OnlyAcks: true, Heal: 10},
	)
}

func main() {
	if len(os.Args) == 1 {
		inside := exec.Command("unshare", "--net", must(os.Executable()), "inside")
		inside.Stdout, inside.Stderr = os.Stdout, os.Stderr
		check(inside.Run())
		return
	}
	if must(net.InterfaceByName("lo")).Flags&net.FlagUp != 0 {
		log.Fatal("this is no new network namespace: run realtcp without arguments")
	}
	run("ip", "link", "set", "lo", "up", "mtu", "1500")
	run("nft", `table ip partition {
		set blocked { type inet_service . inet_service; }
		chain input { type filter hook input priority 0; tcp sport . tcp dport @blocked drop; }
	}`)

	all := trials()
	var running sync.WaitGroup
	for i := range all {
		running.Go(all[i].measure)
		time.Sleep(100 * time.Millisecond) // The calls of nft would otherwise delay each other.
	}
	running.Wait()
	for _, t := range all {
		check(json.NewEncoder(os.Stdout).Encode(t))
	}
}

// measure plays the trial, and fills in its arrivals.
func (t *trial) measure() {
	sender, receiver := connect()
	defer sender.Close()
	defer receiver.Close()
	from, to := sender.LocalAddr().(*net.TCPAddr).Port, receiver.LocalAddr().(*net.TCPAddr).Port
	blocked := fmt.Sprintf("{ %d . %d, %d . %d }", to, from, from, to)
	if t.OnlyAcks {
		blocked = fmt.Sprintf("{ %d . %d }", to, from)
	}
	run("nft", "add element ip partition blocked", blocked)

	start := time.Now()
	at := func(seconds float64, do func()) {
		if seconds > 0 {
			time.AfterFunc(time.Duration(seconds*float64(time.Second)), do)
		}
	}
	for _, seconds := range t.Writes {
		at(seconds, func() { must(sender.Write(make([]byte, messageBytes))) })
	}
	at(t.Close, func() { t.end(sender) })
	at(t.ReceiverCloses, func() { check(receiver.Close()) })
	at(t.Heal, func() { run("nft", "delete element ip partition blocked", blocked) })

	t.Arrivals = []float64{}
	check(receiver.SetReadDeadline(start.Add(patience * time.Second)))
	for range t.Writes {
		if _, err := io.ReadFull(receiver, make([]byte, messageBytes)); err != nil {
			break // The message is lost, which its missing arrival records.
		}
		t.Arrivals = append(t.Arrivals, float64(time.Since(start).Milliseconds()/100)/10)
	}
	time.Sleep(time.Until(start.Add(patience * time.Second))) // A later close would otherwise find no socket.
}

// end closes the sender's socket, or hands it to a process and kills that process.
func (t *trial) end(sender *net.TCPConn) {
	if !t.Killed {
		check(sender.Close())
		return
	}
	socket := must(sender.File())
	holder := exec.Command("sleep", "60")
	holder.ExtraFiles = []*os.File{socket}
	check(holder.Start())
	check(socket.Close())
	check(sender.Close())
	check(holder.Process.Kill())
	must(holder.Process.Wait())
}

// connect returns both ends of a connection that has been in use, so that Linux knows its round-trip time.
func connect() (sender, receiver *net.TCPConn) {
	listener := must(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	defer listener.Close()
	sender = must(net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr)))
	receiver = must(listener.AcceptTCP())
	// Go probes an idle connection after 15 s. OpenSearch waits five minutes, which is longer than any trial.
	check(sender.SetKeepAlive(false))
	check(receiver.SetKeepAlive(false))
	message := make([]byte, messageBytes)
	for range 20 {
		must(sender.Write(message))
		must(io.ReadFull(receiver, message))
		must(receiver.Write(message))
		must(io.ReadFull(sender, message))
	}
	time.Sleep(time.Second) // Let the last acknowledgement arrive.
	return sender, receiver
}

func run(name string, args ...string) {
	if output, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		log.Fatalf("%s: %v: %s", name, err, output)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
