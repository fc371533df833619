package breaker

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
)

// DefaultLimit is the limit of a process, in bytes.
const DefaultLimit = 256 << 20

// Small is the size, in bytes, up to which a request's [Account] counts as small. The last sixteenth of the
// breaker's limit is reserved for small accounts, so that large requests cannot starve ordinary ones.
const Small = 64 << 10

// maxComputing is how many requests can be in [Breaker.Compute].
const maxComputing = 8

// Breaker is a node's access to the budgets of its process, for memory and for connections.
type Breaker struct {
	limit int64
	used  *atomic.Int64 // by all nodes
	// assured is how much this node may reserve even if the others have used up the limit; see [Breaker.Share].
	assured   int64
	own       atomic.Int64 // by this node
	computing chan struct{}

	connections *connections
}

// New returns a breaker with a limit in bytes. HTTP headers have a separate budget of half that size.
func New(limit int64) *Breaker {
	all := &connections{
		pool:    &connectionPool{limit: maxConnections, open: map[*conn]bool{}},
		headers: &Breaker{limit: limit / 2, used: new(atomic.Int64)},
	}
	return &Breaker{limit: limit, used: new(atomic.Int64), computing: make(chan struct{}, maxComputing), connections: all}
}

// Share returns the breaker for one of the n nodes of a process. The nodes share the limits of b, so any one of them
// can use those up. A fault makes that likely, because the requests that wait for it keep their connections and their
// memory. So each node is also assured of half an equal share, which it gets even beyond the limits. The process
// therefore stays below one and a half times each limit.
func (b *Breaker) Share(n int) *Breaker {
	share := b.shareMemory(n)
	pool := b.connections.pool
	share.connections = &connections{pool: pool, assured: pool.limit / (2 * n), headers: b.connections.headers.shareMemory(n)}
	return share
}

func (b *Breaker) shareMemory(n int) *Breaker {
	return &Breaker{limit: b.limit, used: b.used, assured: b.limit / int64(2*n), computing: b.computing}
}

// Used returns the sum of all nodes' reservations.
func (b *Breaker) Used() int64 { return b.used.Load() }

func (b *Breaker) add(bytes int64) {
	b.own.Add(bytes)
	b.used.Add(bytes)
}

// Compute calls work, after waiting until fewer than maxComputing other calls are running. If ctx ends during that
// wait, it returns the error of ctx. It is for CPU-bound work that needs much memory for a short time. Running all
// such work concurrently would be no faster, and would trip the breaker.
func (b *Breaker) Compute(ctx context.Context, work func() error) error {
	select {
	case b.computing <- struct{}{}: // If a slot is free, take it even if ctx has ended.
	default:
		select {
		case b.computing <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	defer func() { <-b.computing }()
	return work()
}

// Error reports that a reservation would exceed the breaker's limit.
type Error struct {
	Label         string // Label says what the memory was for.
	Wanted, Limit int64
	Permanent     bool // Permanent means that waiting for other requests will not help.
}

// Error returns OpenSearch's message.
func (e *Error) Error() string {
	return fmt.Sprintf(
		"[parent] Data too large, data for [%s] would be [%d/%dmb], which is larger than the limit of [%d/%dmb]",
		e.Label, e.Wanted, e.Wanted>>20, e.Limit, e.Limit>>20)
}

// Account holds the reservations of one request.
type Account struct {
	Breaker *Breaker
	held    atomic.Int64
}

// Reserve adds bytes to the account, or returns an [*Error] and adds nothing.
func (a *Account) Reserve(label string, bytes int) error {
	n, limit := int64(bytes), a.Breaker.limit
	own := a.held.Load() + n
	if own > Small {
		limit -= limit / 16
	}
	isAssured := a.Breaker.own.Add(n) <= a.Breaker.assured
	for {
		used := a.Breaker.used.Load()
		if used+n > limit && !isAssured {
			a.Breaker.own.Add(-n)
			return &Error{Label: label, Wanted: used + n, Limit: limit, Permanent: own > limit}
		}
		if a.Breaker.used.CompareAndSwap(used, used+n) {
			a.held.Add(n)
			return nil
		}
	}
}

// Release returns reserved bytes.
func (a *Account) Release(bytes int) {
	a.held.Add(-int64(bytes))
	a.Breaker.add(-int64(bytes))
}

// Settle sets the account's total to the given number of bytes. It is for memory that is already allocated, so it
// succeeds even if that exceeds the limit.
func (a *Account) Settle(bytes int) { a.Breaker.add(int64(bytes) - a.held.Swap(int64(bytes))) }

// ReleaseAll empties the account.
func (a *Account) ReleaseAll() { a.Settle(0) }

// ReadAll is [io.ReadAll], and reserves the memory of its result.
func (a *Account) ReadAll(label string, r io.Reader) ([]byte, error) {
	data, err := io.ReadAll(meteredReader{r, a, label})
	a.Release(len(data))
	return data, err
}

// meteredReader reserves two bytes for each byte that it reads, because io.ReadAll copies the data as its buffer
// grows. [Account.ReadAll] releases the second half afterwards.
type meteredReader struct {
	io.Reader
	account *Account
	label   string
}

func (m meteredReader) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p)
	if full := m.account.Reserve(m.label, 2*n); full != nil {
		return 0, full
	}
	return n, err
}
