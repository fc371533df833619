package control

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"time"
)

// StallTimeout is how long a cluster's start-up may make no progress before its [Barrier] lets the clients in
// anyway.
const StallTimeout = 10 * time.Second

// settlePollInterval is how often [settle] checks a node. It is short, because clients are waiting, and most nodes
// catch up within milliseconds.
const settlePollInterval = 20 * time.Millisecond

// Barrier keeps HTTP clients waiting until wlmsim up has set up its cluster, or until the start-up has stalled (see
// [Barrier.OpenOnStall]). Their connections stay in the kernel's queue. A 503 would not do, because many scripts
// wait only for the port, or for any response.
//
// The nodes that run inside the process of wlmsim up share one barrier. A node in a child process has a barrier of
// its own, which is not told of any progress, and opens only on a [Call] from the parent. A Barrier is safe for
// concurrent use.
type Barrier struct {
	opened  context.Context
	open    context.CancelFunc
	closed  context.Context
	close   context.CancelFunc
	work    sync.WaitGroup
	advance chan struct{} // holds a value if there was progress that OpenOnStall has not seen yet

	mu    sync.Mutex
	nodes map[string]*Instance // by name
}

// NewBarrier returns a barrier that is not open yet.
func NewBarrier() *Barrier {
	b := &Barrier{advance: make(chan struct{}, 1), nodes: map[string]*Instance{}}
	b.opened, b.open = context.WithCancel(context.Background())
	b.closed, b.close = context.WithCancel(context.Background())
	return b
}

// Close ends the goroutines of [Barrier.Add] and [Barrier.OpenOnStall].
func (b *Barrier) Close() {
	b.close()
	b.work.Wait()
}

// Add records that a node has started. When b opens, the node is told to open its own barrier too.
func (b *Barrier) Add(name string, node *Instance) {
	b.mu.Lock()
	b.nodes[name] = node
	b.mu.Unlock()
	b.Progress()
	b.work.Go(func() {
		select {
		case <-b.opened.Done():
			// Ignore an error. If the node has ended, the controller reports that.
			_, _ = node.Call(b.closed, Call{OpenBarrier: true})
		case <-b.closed.Done():
		}
	})
}

// Progress records that a node has started or has become ready, or that one of the writes that set up the cluster
// was committed. This restarts the timer of [Barrier.OpenOnStall]. An election does not count as progress, since a
// cluster without a quorum can hold elections forever. On a nil barrier, Progress does nothing.
func (b *Barrier) Progress() {
	if b == nil {
		return
	}
	select {
	case b.advance <- struct{}{}:
	default:
	}
}

// Lift opens the barrier at once. On a nil barrier, it does nothing.
func (b *Barrier) Lift() {
	if b != nil {
		b.open()
	}
}

// OpenOnStall makes the barrier call report and open if [StallTimeout] passes without progress, so that a cluster
// that cannot start can be examined. The timer does not run before the first progress, which is the start of the
// first node; see [Barrier.Progress].
func (b *Barrier) OpenOnStall(report func()) {
	b.work.Go(func() {
		var stalled <-chan time.Time
		for {
			select {
			case <-b.advance:
				stalled = time.After(StallTimeout)
			case <-stalled:
				report()
				b.open()
				return
			case <-b.opened.Done():
				return
			case <-b.closed.Done():
				return
			}
		}
	})
}

// Unready returns a line for each node that is not ready, which says what the node waits for.
func (b *Barrier) Unready() []string {
	nodes := b.addedNodes()
	ctx, cancel := context.WithTimeout(b.closed, reportTimeout)
	defer cancel()

	// Call the nodes concurrently, so that a frozen one does not use up the others' time.
	lines := make([]string, len(nodes))
	var calls sync.WaitGroup
	for i, name := range slices.Sorted(maps.Keys(nodes)) {
		calls.Go(func() {
			if r, err := nodes[name].Call(ctx, Call{}); err != nil {
				lines[i] = name + " did not say what it waits for: " + err.Error()
			} else if !r.Ready {
				lines[i] = name + " is not ready yet: it waits for " + r.waitsFor
			}
		})
	}
	calls.Wait()
	return slices.DeleteFunc(lines, func(line string) bool { return line == "" })
}

func (b *Barrier) addedNodes() map[string]*Instance {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.nodes)
}

// Open opens the barrier once every node can use what the setup has written. It gives up on a node after
// [StallTimeout], and fails only if ctx ends.
func (b *Barrier) Open(ctx context.Context) error {
	nodes := b.addedNodes()

	// Find the highest state version on any node. That state has all that the setup has written, so every node must
	// reach it.
	waiting, cancel := context.WithTimeout(ctx, StallTimeout)
	defer cancel()
	var version uint64
	var names []string
	for name, node := range nodes {
		// Skip a node whose call fails. If the node has ended, the controller reports that.
		if r, err := node.Call(waiting, Call{}); err == nil {
			version = max(version, r.Published)
			names = append(names, name)
		}
	}

	var settling sync.WaitGroup
	for _, node := range nodes {
		settling.Go(func() {
			settle(waiting, node, version, names)
			loading, cancel := context.WithTimeout(ctx, reportTimeout)
			defer cancel()
			_, _ = node.Call(loading, Call{RefreshRules: true}) // If this fails, the node loads the rules at its next refresh.
		})
	}
	settling.Wait()

	if err := ctx.Err(); err != nil {
		return err
	}
	b.open()
	return nil
}

// settle waits until a node has applied a version and sees its peers alive. It gives up if ctx or
// the node ends.
//
// It is not enough that the node is ready: it may know only the leader, and a search would then miss the shards on
// the other nodes. Nor is it enough that the setup's writes were acknowledged, since the leader does not wait for a
// node that it briefly considered dead.
func settle(ctx context.Context, node *Instance, version uint64, peers []string) {
	for ctx.Err() == nil {
		r, err := node.Call(ctx, Call{})
		if err != nil {
			return
		}
		unseen := func(peer string) bool { return !r.Membership[peer] }
		if r.Notified >= version && !slices.ContainsFunc(peers, unseen) {
			return
		}
		time.Sleep(settlePollInterval)
	}
}

// Listener returns a listener that accepts no connection before the barrier opens.
func (b *Barrier) Listener(l net.Listener) net.Listener {
	passable, release := context.WithCancel(b.opened)
	return &barrierListener{l, passable.Done(), release}
}

type barrierListener struct {
	net.Listener
	passable <-chan struct{} // closed when the barrier opens or the listener closes
	release  func()
}

func (l *barrierListener) Accept() (net.Conn, error) {
	<-l.passable
	return l.Listener.Accept()
}

func (l *barrierListener) Close() error {
	defer l.release()
	return l.Listener.Close()
}
