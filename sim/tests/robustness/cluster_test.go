package robustness

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// member is a node's directory, and its process while it runs.
type member struct {
	t                *testing.T
	name, roles, dir string
	host             string
	port             int // of gossip; raft has the next one
	process          *exec.Cmd
	input            io.Closer
	ready            atomic.Bool
	ended            chan struct{}      // closed at the end of the output
	url              atomic.Value       // string; "" while it is down
	flags            []string           // of every start of the binary under test
	observe          func(event string) // of its replica
	killInSnapshot   atomic.Bool
	mayDiverge       atomic.Bool // a restore has kept directories that are ahead of the backup
	events           sync.Map    // the events that its replica has reported, as keys
}

func (m *member) reported(event string) bool {
	_, found := m.events.Load(event)
	return found
}

func (m *member) hasEnded() bool {
	select {
	case <-m.ended:
		return true
	default:
		return false
	}
}

func (m *member) gossip() string { return fmt.Sprintf("%s:%d", m.host, m.port) }

func (m *member) baseURL() string {
	url, _ := m.url.Load().(string)
	return url
}

// start starts the node unless it runs, and returns when it listens.
func (m *member) start(flags ...string) { m.startBinary(*binary, flags...) }

func (m *member) startBinary(path string, flags ...string) {
	if m.process != nil {
		return
	}
	log, err := os.OpenFile(m.dir+".log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	require.NoError(m.t, err)
	if path == *binary { // an earlier release lacks some of them
		flags = append(flags, m.flags...)
	}
	// The node stops at the end of its input, so it cannot outlive the test.
	process := exec.Command(path, append([]string{"node", "--follow-input", "--format", "json", "--name", m.name, "--roles", m.roles, "--data-dir", m.dir,
		"--http", m.host + ":0", "--gossip", m.gossip(), "--raft", fmt.Sprintf("%s:%d", m.host, m.port+1)}, flags...)...)
	process.Env = append(os.Environ(), asNode+"=1", "GOMAXPROCS=1", "WLMSIM_STARTUP_SEED=random")
	messages, err := process.StderrPipe()
	require.NoError(m.t, err)
	m.input, err = process.StdinPipe()
	require.NoError(m.t, err)
	output, err := process.StdoutPipe()
	require.NoError(m.t, err)
	require.NoError(m.t, process.Start())
	m.process, m.ended = process, make(chan struct{})
	m.ready.Store(false)
	var logging sync.WaitGroup
	logging.Go(func() { m.followLog(process, messages, log) })
	lines := bufio.NewScanner(output)
	var started live.Event
	if lines.Scan() {
		err = json.Unmarshal(lines.Bytes(), &started)
	}
	go func() {
		defer close(m.ended)
		defer logging.Wait()
		for lines.Scan() {
			if strings.Contains(lines.Text(), `"event":"ready"`) {
				m.ready.Store(true)
			}
		}
	}()
	require.NoError(m.t, err)
	if started.Event == "" && (m.killInSnapshot.Load() || m.mayDiverge.Load()) {
		return // it has been killed already, or remembers its divergence
	}
	require.Equal(m.t, live.EventStarted, started.Event, "%s did not start", m.dir)
	m.url.Store("http://" + started.HTTP)
}

// followLog copies the log of a process to a file, and acts on the events of its replica.
func (m *member) followLog(process *exec.Cmd, from io.Reader, to io.WriteCloser) {
	defer to.Close()
	for lines := bufio.NewScanner(from); lines.Scan(); {
		if event := replicaEvent.FindStringSubmatch(lines.Text()); event != nil {
			if event[1] == rarepath.SnapshotBegan && m.killInSnapshot.Load() {
				_ = process.Process.Kill() // it may have ended
			}
			m.observe(event[1])
		}
		fmt.Fprintln(to, lines.Text())
	}
}

func (m *member) stop(kill bool) {
	if m.process == nil {
		return
	}
	m.url.Store("")
	if kill {
		_ = m.process.Process.Kill() // it may have ended
	}
	m.resume()
	_ = m.input.Close() // the same
	<-m.ended
	err := m.process.Wait()
	m.process = nil
	m.ready.Store(false)
	if !kill {
		require.NoError(m.t, err, "%s did not stop cleanly", m.dir)
	}
}

// send returns the body of a response with status 200.
func (m *member) send(ctx context.Context, method, path string) (body string, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, m.baseURL()+path, nil)
	if err != nil {
		return "", false
	}
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", false
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return string(text), err == nil && response.StatusCode == http.StatusOK
}

func (m *member) get(path string) (body string, ok bool) {
	return m.send(m.t.Context(), http.MethodGet, path)
}

// liveCluster is the nodes of one cluster, and the writes that it has acknowledged.
type liveCluster struct {
	t       *testing.T
	name    string
	members []*member

	mu           sync.Mutex
	writes       int
	acknowledged []string
	stopWriting  func()
}

func (c *liveCluster) add(r *round, name, roles string, port int) *member {
	m := &member{t: c.t, name: name, roles: roles, dir: filepath.Join(r.dir, c.name+"-"+name), host: r.host, port: port, flags: r.flags}
	m.observe = func(event string) {
		assert.True(c.t, event != rarepath.Diverged || m.mayDiverge.Load(), "%s has diverged", m.dir)
		m.events.Store(event, true)
		r.paths.observe(r.counter, m.dir, event)
	}
	c.members = append(c.members, m)
	c.t.Cleanup(func() {
		m.stop(true)
		if c.t.Failed() {
			log, _ := os.ReadFile(m.dir + ".log") // no log if it never started
			c.t.Logf("end of the log of %s-%s:\n%s", c.name, name, log[max(0, len(log)-64<<10):])
		}
	})
	return m
}

// write creates an index with a new name through a node.
func (c *liveCluster) write(ctx context.Context, m *member) (index string, ok bool) {
	c.mu.Lock()
	c.writes++
	index = fmt.Sprintf("write-%s-%d", c.name, c.writes)
	c.mu.Unlock()
	if _, ok = m.send(ctx, http.MethodPut, "/"+index); ok {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.acknowledged = append(c.acknowledged, index)
	}
	return index, ok
}

// maxWrites keeps a round that stalls below the limit of indices.
const maxWrites = 300

// startWriting writes through random nodes until stopWriting.
func (c *liveCluster) startWriting(seed uint64) {
	ctx, cancel := context.WithCancel(context.Background())
	var writing sync.WaitGroup
	c.stopWriting = func() { cancel(); writing.Wait() }
	c.t.Cleanup(c.stopWriting)
	writing.Go(func() {
		random := rand.New(rand.NewPCG(seed, 1))
		for range maxWrites {
			select {
			case <-time.After(time.Duration(random.IntN(500)) * time.Millisecond):
			case <-ctx.Done():
				return
			}
			m := c.members[random.IntN(len(c.members))]
			writing.Go(func() { c.write(ctx, m) })
		}
	})
}

// patience bounds every wait. It is far above the few seconds needed, for a busy machine.
const patience = 2 * time.Minute

func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	for start, wait := time.Now(), 20*time.Millisecond; !is(); wait = min(2*wait, 300*time.Millisecond) {
		require.Less(t, time.Since(start), patience, "timed out waiting until %s", what)
		time.Sleep(wait)
	}
}

// heal starts every node, and waits until all are ready and see each other.
func (c *liveCluster) heal() {
	c.t.Helper()
	for _, m := range c.members {
		m.start()
	}
	for _, m := range c.members {
		await(c.t, c.name+"-"+m.name+" is ready", m.ready.Load)
	}
	for _, m := range c.members {
		await(c.t, c.name+"-"+m.name+" sees every member", func() bool {
			body, _ := m.get("/_wlmsim/state")
			for _, other := range c.members {
				if !strings.Contains(body, `"`+other.gossip()+`"`) {
					return false
				}
			}
			return !strings.Contains(body, `"alive":false`)
		})
	}
}
