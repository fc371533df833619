package clients_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	v4 "github.com/opensearch-project/opensearch-go/v4"
	api4 "github.com/opensearch-project/opensearch-go/v4/opensearchapi"
	v5 "github.com/opensearch-project/opensearch-go/v5"
	api5 "github.com/opensearch-project/opensearch-go/v5/opensearchapi"
	"github.com/stretchr/testify/require"
)

// searchFunc searches once with a client library, and describes what the application receives. The mode is
// "search", "msearch" (with two items), or "policy" (a search with the retry policy of docs/clients.md).
type searchFunc func(t *testing.T, mode string, urls []string) string

// The official clients behave as the table in docs/clients.md says, and the code on that page runs.
func TestOfficialClientsBehaveAsDocumented(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T) searchFunc{
		"opensearch-py 3.2.0": pythonClient, "npm 3.10.0": javascriptClient, "opensearch-java 3.11.1": javaClient,
		"opensearch-go v4.8.3": func(*testing.T) searchFunc { return searchWithGoV4 },
		"opensearch-go v5.2.3": func(t *testing.T) searchFunc {
			requireCodeInManual(t, "start_test.go", "policy_test.go")
			return searchWithGoV5
		},
	} {
		t.Run(name, func(t *testing.T) {
			search, w := prepare(t), newProxiedCluster(t)
			row := "| " + name
			for _, x := range [][2]string{{"search", `{}`}, {"msearch", `{"next": 1}`}, {"search", `{"kind": "unavailable"}`}} {
				got, attempts := w.measure(t, search, x[0], x[1])
				row += " | " + describeAttempts(attempts) + ": " + got
			}
			if !strings.Contains(readFile(t, clientsPage), row+" |\n") {
				t.Errorf("docs/clients.md lacks the row\n%s |", row)
			}
			got, attempts := w.measure(t, search, "policy", `{"next": 3}`)
			require.Equal(t, "hits", got)
			require.Len(t, attempts, 4)
		})
	}
}

var clientsPage = filepath.Join(root, "docs/clients.md")

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// requireCodeInManual requires docs/clients.md to contain each file verbatim. For a Go file, only
// the code after the imports counts.
func requireCodeInManual(t *testing.T, files ...string) {
	for _, file := range files {
		code := readFile(t, file)
		if filepath.Ext(file) == ".go" {
			_, code, _ = strings.Cut(code, "\n)\n\n")
		}
		require.True(t, strings.Contains(readFile(t, clientsPage), code), "docs/clients.md does not contain the current code of %s", file)
	}
}

// commandOutput runs a command with wlmsim on its PATH, and returns its trimmed standard output.
func commandOutput(t *testing.T, args ...string) string {
	var log bytes.Buffer
	run := command(t, args[0], args[1:]...)
	run.Stderr, run.Env = &log, append(os.Environ(), "PATH="+filepath.Dir(program(t))+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := run.Output()
	require.NoError(t, err, "%v\n%s%s", args, out, &log)
	return strings.TrimSpace(string(out))
}

// externalClient checks the output of start, an example in another language. It returns a
// searchFunc that runs measure. Both are passed to the command in runner.
func externalClient(t *testing.T, start, measure string, runner ...string) searchFunc {
	require.Equal(t, "429\nUp", commandOutput(t, append(runner, start)...))
	return func(t *testing.T, mode string, urls []string) string {
		return commandOutput(t, slices.Concat(runner, []string{measure, mode}, urls)...)
	}
}

func pythonClient(t *testing.T) searchFunc {
	requireCodeInManual(t, "python/start.py")
	dir := t.TempDir()
	commandOutput(t, "python3", "-m", "pip", "install", "--quiet", "--target", dir, "-r", "python/requirements.txt")
	commandOutput(t, "env", "PYTHONPATH="+dir, "python3", "-B", "python/recipes.py", up(t).urls[0])
	return externalClient(t, "python/start.py", "python/measure.py", "env", "PYTHONPATH="+dir, "python3", "-B")
}

func javascriptClient(t *testing.T) searchFunc {
	installed(t)
	return externalClient(t, "js/start.mjs", "js/measure.mjs", "node")
}

func javaClient(t *testing.T) searchFunc {
	dir := t.TempDir()
	path := dir + string(os.PathListSeparator) + filepath.Join(dir, "*")
	commandOutput(t, "mvn", "-q", "-f", "java/pom.xml", "enforcer:enforce", "dependency:copy-dependencies", "-DoutputDirectory="+dir)
	commandOutput(t, "javac", "-cp", path, "-d", dir, "java/Start.java", "java/Policy.java", "java/Measure.java")
	return externalClient(t, "Start", "Measure", "java", "-cp", path)
}

const twoSearches = "{}\n{}\n{}\n{}\n"

func describeOutcome(err error) string {
	if err == nil {
		return "hits"
	}
	return fmt.Sprintf("`%T`", err)
}

func searchWithGoV4(t *testing.T, mode string, urls []string) string {
	var policy v5.Config
	if mode == "policy" {
		patiently(&policy)
	}
	c, err := api4.NewClient(api4.Config{Client: v4.Config{Addresses: urls, RetryOnStatus: policy.RetryOnStatus, MaxRetries: policy.MaxRetries, RetryBackoff: policy.RetryBackoff}})
	require.NoError(t, err)
	defer c.Close()
	if mode != "msearch" {
		_, err := c.Search(t.Context(), &api4.SearchReq{Indices: []string{"logs"}})
		return describeOutcome(err)
	}
	items, err := c.MSearch(t.Context(), api4.MSearchReq{Body: strings.NewReader(twoSearches)})
	if err != nil {
		return describeOutcome(err)
	}
	return fmt.Sprint("no error; items ", items.Responses[0].Status, items.Responses[1].Status)
}

func searchWithGoV5(t *testing.T, mode string, urls []string) string {
	config := v5.Config{Addresses: urls}
	if mode == "policy" {
		patiently(&config)
	}
	c, err := api5.NewClient(api5.Config{Client: config})
	require.NoError(t, err)
	defer c.Close()
	if mode != "policy" {
		require.NoError(t, c.Client.DiscoverNodes(t.Context())) // The client also does this by itself, soon after it starts.
	}
	if mode == "msearch" {
		_, err = c.MSearch(t.Context(), &api5.MSearchReq{Body: strings.NewReader(twoSearches)})
	} else {
		_, err = c.Search(t.Context(), &api5.SearchReq{Indices: []string{"logs"}})
	}
	return describeOutcome(err)
}

// proxiedCluster is a cluster with a proxy in front of each node. The proxies record every search attempt.
type proxiedCluster struct {
	cluster liveCluster
	urls    []string

	mu       sync.Mutex
	attempts []attempt
}

type attempt struct {
	node int
	at   time.Time
}

func newProxiedCluster(t *testing.T) *proxiedCluster {
	w := &proxiedCluster{cluster: up(t)}
	var addresses []string // pairs of node and proxy addresses, so that node discovery finds the proxies
	var servers []*httptest.Server
	for node, url := range w.cluster.urls {
		host := strings.TrimPrefix(url, "http://")
		s := httptest.NewUnstartedServer(&httputil.ReverseProxy{
			Rewrite: func(r *httputil.ProxyRequest) {
				r.Out.URL.Scheme, r.Out.URL.Host = "http", host
				if strings.HasSuffix(r.In.URL.Path, "search") {
					w.mu.Lock()
					defer w.mu.Unlock()
					w.attempts = append(w.attempts, attempt{node, time.Now()})
				}
			},
			ModifyResponse: func(r *http.Response) error {
				defer r.Body.Close()
				body, err := io.ReadAll(r.Body)
				r.Body = io.NopCloser(strings.NewReader(strings.NewReplacer(addresses...).Replace(string(body))))
				r.Header.Del("Content-Length")
				return err
			},
			ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		})
		servers, addresses = append(servers, s), append(addresses, host, s.Listener.Addr().String())
	}
	for _, s := range servers {
		s.Start()
		t.Cleanup(s.Close)
		w.urls = append(w.urls, s.URL)
	}
	return w
}

// measure injects a failure, searches once, and returns the client's outcome and attempts. Backoff
// times depend on the machine, so they are only logged.
func (w *proxiedCluster) measure(t *testing.T, search searchFunc, mode, injectedFailure string) (got string, attempts []attempt) {
	require.Contains(t, curl(t, w.cluster.urls[0]+"/_wlmsim/refuse", "-XPUT", "-d", injectedFailure), "true")
	got = search(t, mode, w.urls)
	w.mu.Lock()
	defer w.mu.Unlock()
	attempts, w.attempts = w.attempts, nil
	var log []string
	for _, a := range attempts {
		log = append(log, fmt.Sprintf("m%d at %v", a.node+1, a.at.Sub(attempts[0].at).Round(time.Millisecond)))
	}
	t.Logf("%s with %s: %s", mode, injectedFailure, strings.Join(log, ", "))
	return got, attempts
}

func describeAttempts(attempts []attempt) string {
	if len(attempts) == 1 {
		return "1 attempt"
	}
	nodes := map[int]bool{}
	for _, a := range attempts {
		nodes[a.node] = true
	}
	if len(nodes) == 1 {
		return fmt.Sprint(len(attempts), " attempts on one node")
	}
	return fmt.Sprint(len(attempts), " attempts, changing nodes")
}

func curl(t *testing.T, url string, args ...string) string {
	return commandOutput(t, append([]string{"curl", "-s", "--noproxy", "*", "-H", "Content-Type: application/json", url}, args...)...)
}

// With --processes, injected 429s apply on every node, and indexing a document fails with an explanation.
func TestDocumentedCurlCommandInjects429sAcrossProcesses(t *testing.T) {
	c := up(t, "--processes")
	commandOutput(t, "env", "no_proxy=*", "sh", "-c", strings.Replace(curls(t, "docs/clients.md"), "localhost:9200", c.urls[0], 1))
	for _, url := range c.urls {
		require.Contains(t, curl(t, url+"/_search"), `"status":429`)
	}
	require.Contains(t, curl(t, c.urls[1]+"/_search"), `"hits":`)
	require.Contains(t, curl(t, c.urls[1]+"/films/_doc", "-d", "{}"), "without --processes")
}

func TestStrictModeTreatsUnevaluatedQueryAsInvalid(t *testing.T) {
	films := up(t, "--strict").urls[0] + "/films"
	curl(t, films+"/_doc", "-d", `{"n": 1}`)
	require.Contains(t, curl(t, films+"/_search", "-d", `{"query": {"term": {"n": 1}}}`), `"_source":{"n":1}`)
	require.Regexp(t, `does not evaluate query \[match\].*"status":400`, curl(t, films+"/_search", "-d", `{"query": {"match": {"n": 1}}}`))
}
