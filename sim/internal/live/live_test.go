package live_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

// A memberlist probe of a closed member may run for gossip.Timings.Linger after
// Close, which is longer than goleak waits.
func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// within returns a context whose long timeout only ends a test that hangs.
func within(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func createGroup(id, name string) *cluster.CreateGroup {
	return &cluster.CreateGroup{Group: cluster.Group{
		ID: id, Name: name, ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
	}}
}

// unknown reports whether the outcome of a change is unknown, because the cluster
// lost its leader. This happens on a busy machine, and the test then tries again.
func unknown(err error) bool { return cluster.KindOf(err) == cluster.OutcomeUnknown }

// put creates a group. It tries again while the outcome is unknown; the group may
// then exist already.
func put(t *testing.T, m proposer, id, name string) {
	t.Helper()
	ctx := within(t)
	err := m.Propose(ctx, createGroup(id, name))
	for unknown(err) && ctx.Err() == nil {
		if err = m.Propose(ctx, createGroup(id, name)); cluster.KindOf(err) == cluster.IllegalArgument {
			return
		}
	}
	require.NoError(t, err)
}

type proposer interface {
	Propose(context.Context, cluster.Command) error
}

// get sends a GET request and returns the status and the body.
func get(t *testing.T, client *http.Client, url string) (int, string) {
	response, err := client.Get(url)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return response.StatusCode, string(text)
}

// newClient returns a client whose idle connections are closed after the test.
func newClient(t *testing.T, c *tls.Config) *http.Client {
	transport := &http.Transport{TLSClientConfig: c}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport}
}

func TestTheErrorForAFolderInUseNamesTheProcess(t *testing.T) {
	o := live.NodeOptions{Name: "m1", DataDir: t.TempDir(), NewCluster: true}
	n, err := live.StartNode(o)
	require.NoError(t, err)
	defer n.Close()
	_, err = live.StartNode(o)
	require.ErrorContains(t, err, fmt.Sprintf("data directory %s is in use by process %d, which runs node m1: stop that process or choose another directory", o.DataDir, os.Getpid()))
	var wrong live.OptionsError
	require.False(t, errors.As(err, &wrong), "the options are valid")
}

func TestAnInvalidNameIsRejectedBeforeAnythingIsCreated(t *testing.T) {
	for _, name := range []string{"", "x y", "a/b", strings.Repeat("n", 129)} {
		o := live.NodeOptions{Name: name, DataDir: filepath.Join(t.TempDir(), "data")}
		_, err := live.StartNode(o)
		var wrong live.OptionsError
		require.ErrorAs(t, err, &wrong, "%q", name)
		require.NoDirExists(t, o.DataDir)
	}
}

// Invariant 2. The addresses are compared only if the test has its own loopback address. Otherwise,
// another test can take a port before the restart.
func TestARestartedClusterHasTheSameStateAndAddresses(t *testing.T) {
	dir, o := t.TempDir(), options(t)
	ip, own := testenv.OwnLoopback()
	o.Raft, o.Gossip = ip+":0", ip+":0"
	first := upWith(t, dir, o)
	put(t, first.Members[1], "kept-group-00000000000", "kept")
	var before []live.Addresses
	for _, m := range first.Members {
		before = append(before, m.Addresses())
	}
	require.NoError(t, first.Close())

	again := upWith(t, dir, o)
	defer func() { require.NoError(t, again.Close()) }()
	client := newClient(t, nil)
	for i, m := range again.Members {
		if own {
			require.Equal(t, before[i].Raft, m.Addresses().Raft)
			require.Equal(t, before[i].Gossip, m.Addresses().Gossip)
		}
		status, text := get(t, client, "http://"+m.Addresses().HTTP+"/_wlm/workload_group/kept?local=true")
		require.Equal(t, http.StatusOK, status, text)
		require.Contains(t, text, "kept-group-00000000000")
	}
	ctx := within(t)
	refused := again.Members[2].Propose(ctx, createGroup("other-group-0000000000", "kept"))
	for unknown(refused) && ctx.Err() == nil {
		refused = again.Members[2].Propose(ctx, createGroup("other-group-0000000000", "kept"))
	}
	require.Equal(t, cluster.IllegalArgument, cluster.KindOf(refused))
}

// The error names the damaged file and the remedy, and the remedy works.
func TestANodeWithADamagedFolderStartsOnlyAfterTheFolderIsReplaced(t *testing.T) {
	testenv.Slow(t)
	dir, o := t.TempDir(), options(t)
	c := upWith(t, dir, o)
	put(t, c.Members[0], "kept-group-00000000000", "kept")
	require.NoError(t, c.Close())
	for _, d := range []struct {
		gone, cut, want string
	}{
		{"", "raft/raft.db", "raft/raft.db is damaged: it is empty"},
		{"raft/raft.db", "", "raft/raft.db is missing"},
		{"raft", "", "raft/raft.db is missing"},
		{"", "node.json", "node.json is damaged"},
		{"node.json", "", "node.json is missing"},
	} {
		damaged := filepath.Join(t.TempDir(), "m2")
		require.NoError(t, os.CopyFS(damaged, os.DirFS(filepath.Join(dir, "m2"))))
		if d.gone != "" {
			require.NoError(t, os.RemoveAll(filepath.Join(damaged, d.gone)))
		} else {
			require.NoError(t, os.Truncate(filepath.Join(damaged, d.cut), 0))
		}
		_, err := live.StartNode(live.NodeOptions{Name: "m2", DataDir: damaged})
		require.ErrorContains(t, err, filepath.Join(damaged, d.want))
		require.ErrorContains(t, err, "move "+damaged+" away")
	}

	require.NoError(t, os.RemoveAll(filepath.Join(dir, "m2")))
	c = upWith(t, dir, o)
	defer func() { require.NoError(t, c.Close()) }()
	status, text := get(t, newClient(t, nil), "http://"+c.Members[1].Addresses().HTTP+"/_wlm/workload_group/kept?local=true")
	require.Equal(t, http.StatusOK, status, text)
}

func TestANodeJoinsARunningClusterAndLeavesIt(t *testing.T) {
	dir := t.TempDir()
	c := up(t, filepath.Join(dir, "cluster"))
	defer func() { require.NoError(t, c.Close()) }()
	o := options(t)
	o.Name, o.DataDir, o.Join = "m4", filepath.Join(dir, "m4"), []string{c.Members[2].Addresses().Gossip}
	n, err := live.StartNode(o)
	require.NoError(t, err)
	require.NoError(t, n.Ready(within(t)))
	require.NotNil(t, n.State().Index("logs"))
	if err := n.Leave(within(t)); !unknown(err) {
		require.NoError(t, err)
	}
	require.NoError(t, n.Close())
	client := newClient(t, nil)
	put(t, c.Members[0], "after-group-0000000000", "after") // unlike Leave, it waits until every node has applied it
	status, text := get(t, client, "http://"+c.Members[0].Addresses().HTTP+"/_cat/nodes")
	require.Equal(t, http.StatusOK, status)
	require.NotContains(t, text, "m4")
}

// The first node is not affected.
func TestASecondNodeWithTheSameNameFails(t *testing.T) {
	dir := t.TempDir()
	c := up(t, filepath.Join(dir, "cluster"))
	defer func() { require.NoError(t, c.Close()) }()
	o := options(t)
	o.Name, o.DataDir, o.Join = "m2", filepath.Join(dir, "other"), []string{c.Members[0].Addresses().Gossip}
	n, err := live.StartNode(o)
	require.NoError(t, err)
	select {
	case err := <-n.Failed():
		require.ErrorContains(t, err, "name is taken")
	case <-within(t).Done():
		require.Fail(t, "the second m2 did not fail")
	}
	require.NoError(t, n.Close())
	put(t, c.Members[1], "still-group-0000000000", "still")
}

func TestATemporaryFolderIsRemoved(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	c, err := live.Up(within(t), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: options(t)})
	require.NoError(t, err)
	made, err := filepath.Glob(filepath.Join(os.Getenv("TMPDIR"), "wlmsim-up-*"))
	require.NoError(t, err)
	require.Len(t, made, 1)
	require.NoError(t, c.Close())
	require.NoDirExists(t, made[0])
}

func TestANodeCannotUseTheFolderOfAnotherNode(t *testing.T) {
	o := options(t)
	o.Name, o.DataDir, o.NewCluster = "m1", t.TempDir(), true
	n, err := live.StartNode(o)
	require.NoError(t, err)
	require.NoError(t, n.Close())
	o.Name = "m2"
	_, err = live.StartNode(o)
	require.ErrorContains(t, err, `belongs to node "m1"`)
}

func TestADataNodeCannotStartANewCluster(t *testing.T) {
	o := options(t)
	o.Name, o.DataDir, o.Roles, o.NewCluster = "d1", t.TempDir(), []cluster.Role{cluster.Data}, true
	_, err := live.StartNode(o)
	require.ErrorContains(t, err, `node "d1": only a manager can start a new cluster`)
	require.ErrorAs(t, err, new(live.OptionsError))
}

// Invariant 1: the error for each missing or invalid file or key says what is needed.
func TestANodeOffLoopbackNeedsAKeyAndTLS(t *testing.T) {
	certificates := writeCertificates(t)
	key := bytes.Repeat([]byte{1}, 16)
	for _, c := range []struct {
		name   string
		change func(*live.NodeOptions)
		want   string
	}{
		{"HTTP in plain text", func(o *live.NodeOptions) { o.HTTP = "192.0.2.1:9200" }, "not a loopback address"},
		{"raft in plain text", func(o *live.NodeOptions) { o.Raft = "192.0.2.1:9300" }, "not a loopback address"},
		{"gossip in plain text", func(o *live.NodeOptions) { o.Gossip = "192.0.2.1:9400" }, "openssl rand"},
		{"a member elsewhere", func(o *live.NodeOptions) { o.Join = []string{"192.0.2.1:9400"} }, "not a loopback address"},
		{"IPv6", func(o *live.NodeOptions) { o.HTTP = "[2001:db8::1]:9200" }, "not a loopback address"},
		{"a key alone", func(o *live.NodeOptions) { o.HTTP, o.Security.GossipKey = "192.0.2.1:9200", key }, "not a loopback address"},
		{"TLS alone", func(o *live.NodeOptions) {
			o.HTTP, o.Security = "192.0.2.1:9200", certificates
		}, "not a loopback address"},
		{"half of TLS", func(o *live.NodeOptions) { o.Security.Cert = "x" }, "needs a certificate, its key and a CA certificate"},
		{"a short key", func(o *live.NodeOptions) { o.Security.GossipKey = []byte("short") }, "the gossip key has 5 bytes, want 16, 24 or 32"},
		{"every interface", func(o *live.NodeOptions) { o.Raft = "0.0.0.0:9300" }, "use the address of a specific interface"},
		{"no port", func(o *live.NodeOptions) { o.HTTP = "localhost" }, "want host:port"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := options(t)
			o.Name, o.DataDir = "m1", filepath.Join(t.TempDir(), "data")
			c.change(&o)
			_, err := live.StartNode(o)
			require.ErrorContains(t, err, c.want)
			require.ErrorAs(t, err, new(live.OptionsError))
			require.NoDirExists(t, o.DataDir)
		})
	}
}

func TestAClusterWithTLSRejectsClientsWithoutCertificates(t *testing.T) {
	o := options(t)
	o.Security = writeCertificates(t)
	o.Security.GossipKey = bytes.Repeat([]byte{7}, 32)
	c, err := live.Up(within(t), live.Options{Nodes: 2, HTTP: "127.0.0.1:0", DataDir: t.TempDir(), Node: o})
	require.NoError(t, err)
	defer func() { require.NoError(t, c.Close()) }()
	makeIndex(t, c, 4)

	authority := x509.NewCertPool()
	text, err := os.ReadFile(o.Security.CA)
	require.NoError(t, err)
	require.True(t, authority.AppendCertsFromPEM(text))
	status, body := get(t, newClient(t, &tls.Config{RootCAs: authority}), "https://"+c.Members[1].Addresses().HTTP+"/logs/_search")
	require.Equal(t, http.StatusOK, status, body)
	require.True(t, strings.Contains(body, `"successful":4`), body)

	_, err = newClient(t, nil).Get("https://" + c.Members[0].Addresses().HTTP + "/")
	require.ErrorContains(t, err, "unknown authority")
	conn, err := tls.Dial("tcp", c.Members[0].Addresses().Raft, &tls.Config{RootCAs: authority})
	if err == nil { // in TLS 1.3 the client gets this error at the first read
		_, err = conn.Read(make([]byte, 1))
		_ = conn.Close()
	}
	require.ErrorContains(t, err, "certificate required")
}

// writeCertificates creates an authority and a certificate for 127.0.0.1.
func writeCertificates(t *testing.T) live.Security {
	dir := t.TempDir()
	authorityKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	authority := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "wlmsim test"}, NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}
	nodeKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	node := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "node"}, NotAfter: time.Now().Add(time.Hour),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	write := func(name, kind string, der []byte, err error) string {
		require.NoError(t, err)
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	der, err := x509.CreateCertificate(rand.Reader, authority, authority, &authorityKey.PublicKey, authorityKey)
	s := live.Security{CA: write("ca.pem", "CERTIFICATE", der, err)}
	der, err = x509.CreateCertificate(rand.Reader, node, authority, &nodeKey.PublicKey, authorityKey)
	s.Cert = write("node.pem", "CERTIFICATE", der, err)
	der, err = x509.MarshalECPrivateKey(nodeKey)
	s.Key = write("node.key", "EC PRIVATE KEY", der, err)
	return s
}

// This includes m1, which started the cluster and is always started first.
func TestANodeThatLostItsFolderRejoinsItsCluster(t *testing.T) {
	testenv.Slow(t)
	for _, name := range []string{"m1", "m2"} {
		dir, o := t.TempDir(), options(t)
		first := upWith(t, dir, o)
		put(t, first.Members[0], "kept-group-00000000000", "kept")
		require.NoError(t, first.Close())
		require.NoError(t, os.RemoveAll(filepath.Join(dir, name)))

		again := upWith(t, dir, o)
		client := newClient(t, nil)
		for _, m := range again.Members {
			status, text := get(t, client, "http://"+m.Addresses().HTTP+"/_wlm/workload_group/kept?local=true")
			require.Equal(t, http.StatusOK, status, "%s after %s was lost: %s", m.Name(), name, text)
		}
		put(t, again.Members[0], "more-group-00000000000", "more")
		require.NoError(t, again.Close())
	}
}

func TestAClusterDoesNotStartWithoutAMajorityOfItsFolders(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, up(t, dir).Close())
	start := func(nodes int) error {
		_, err := live.Up(within(t), live.Options{Nodes: nodes, HTTP: "127.0.0.1:0", DataDir: dir, Node: options(t)})
		require.ErrorAs(t, err, new(live.OptionsError))
		return err
	}
	require.ErrorContains(t, start(1), "needs the data of a majority; not among the nodes to start: m2, m3; omit --nodes")
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "m1")))
	require.NoError(t, os.RemoveAll(filepath.Join(dir, "m3")))
	err := start(3)
	require.ErrorContains(t, err, "the cluster in "+dir+" has 3 managers (m1, m2, m3)")
	require.ErrorContains(t, err, "missing directories: "+filepath.Join(dir, "m1")+", "+filepath.Join(dir, "m3")+"; restore them, or remove "+dir+" to start a new cluster")
	require.NoDirExists(t, filepath.Join(dir, "m1"))
}

func TestAnEmptyFolderNeedsAMemberToJoinOrANewCluster(t *testing.T) {
	o := options(t)
	o.Name, o.DataDir = "m1", t.TempDir()
	_, err := live.StartNode(o)
	require.ErrorContains(t, err, "is empty: pass a member's gossip address to --join, or start a new cluster with --new-cluster")
	require.ErrorAs(t, err, new(live.OptionsError))
	o.NewCluster = true
	n, err := live.StartNode(o)
	require.NoError(t, err)
	require.NoError(t, n.Ready(within(t)))
	require.NoError(t, n.Close())
	_, err = live.StartNode(o)
	require.ErrorContains(t, err, "it is already a member of a cluster: start it without --new-cluster")
	o.NewCluster = false
	n, err = live.StartNode(o)
	require.NoError(t, err)
	require.NoError(t, n.Ready(within(t)))
	require.NoError(t, n.Close())
}
