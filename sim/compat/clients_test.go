package compat_test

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

// A client searches once, and returns what its application gets. The mode is search, msearch
// with two items, or policy for a search with the retries of docs/clients.md.
type client func(t *testing.T, mode string, urls []string) string

// The table of docs/clients.md is what the official clients do, and its code runs.
func TestWhatClientsDo(t *testing.T) {
	for name, prepare := range map[string]func(*testing.T) client{
		"opensearch-py 3.2.0": python, "npm 3.9.0": javascript, "opensearch-java 3.9.0": java,
		"opensearch-go v4.8.1": func(*testing.T) client { return go4 },
		"opensearch-go v5.0.1": func(t *testing.T) client { requireShown(t, "start_test.go", "policy_test.go"); return go5 },
	} {
		t.Run(name, func(t *testing.T) {
			search, w := prepare(t), newWiretap(t)
			row := "| " + name
			for _, x := range [][2]string{{"search", `{}`}, {"msearch", `{"next": 1}`}, {"search", `{"kind": "unavailable"}`}} {
				got, attempts := w.measure(t, search, x[0], x[1])
				row += " | " + describe(attempts) + ": " + got
			}
			if !strings.Contains(read(t, clientsPage), row+" |\n") {
				t.Errorf("docs/clients.md lacks the row\n%s |", row)
			}
			got, attempts := w.measure(t, search, "policy", `{"next": 3}`)
			require.Equal(t, "hits", got)
			require.Len(t, attempts, 4)
		})
	}
}

var clientsPage = filepath.Join(root, "docs/clients.md")

func read(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// requireShown checks that the page has the code of some files; of Go, without the imports.
func requireShown(t *testing.T, files ...string) {
	for _, file := range files {
		code := read(t, file)
		if filepath.Ext(file) == ".go" {
			_, code, _ = strings.Cut(code, "\n)\n\n")
		}
		require.True(t, strings.Contains(read(t, clientsPage), code), "docs/clients.md does not show %s as it is", file)
	}
}

// output runs a program that finds wlmsim on its PATH.
func output(t *testing.T, args ...string) string {
	var log bytes.Buffer
	run := command(t, args[0], args[1:]...)
	run.Stderr, run.Env = &log, append(os.Environ(), "PATH="+filepath.Dir(program(t))+string(os.PathListSeparator)+os.Getenv("PATH"))
	out, err := run.Output()
	require.NoError(t, err, "%v\n%s%s", args, out, &log)
	return strings.TrimSpace(string(out))
}

// foreign runs the example of a language, and returns its program that measures.
func foreign(t *testing.T, start, measure string, runner ...string) client {
	require.Equal(t, "429\nUp", output(t, append(runner, start)...))
	return func(t *testing.T, mode string, urls []string) string {
		return output(t, slices.Concat(runner, []string{measure, mode}, urls)...)
	}
}

func python(t *testing.T) client {
	requireShown(t, "python/start.py")
	dir := t.TempDir()
	output(t, "python3", "-m", "pip", "install", "--quiet", "--target", dir, "-r", "python/requirements.txt")
	output(t, "env", "PYTHONPATH="+dir, "python3", "-B", "python/recipes.py", up(t).urls[0])
	return foreign(t, "python/start.py", "python/measure.py", "env", "PYTHONPATH="+dir, "python3", "-B")
}

func javascript(t *testing.T) client {
	installed(t)
	return foreign(t, "js/start.mjs", "js/measure.mjs", "node")
}

func java(t *testing.T) client {
	dir := t.TempDir()
	path := dir + string(os.PathListSeparator) + filepath.Join(dir, "*")
	output(t, "mvn", "-q", "-f", "java/pom.xml", "dependency:copy-dependencies", "-DoutputDirectory="+dir)
	output(t, "javac", "-cp", path, "-d", dir, "java/Start.java", "java/Policy.java", "java/Measure.java")
	return foreign(t, "Start", "Measure", "java", "-cp", path)
}

const twoSearches = "{}\n{}\n{}\n{}\n"

func outcome(err error) string {
	if err == nil {
		return "hits"
	}
	return fmt.Sprintf("`%T`", err)
}

func go4(t *testing.T, mode string, urls []string) string {
	var policy v5.Config
	if mode == "policy" {
		patiently(&policy)
	}
	c, err := api4.NewClient(api4.Config{Client: v4.Config{Addresses: urls, RetryOnStatus: policy.RetryOnStatus, MaxRetries: policy.MaxRetries, RetryBackoff: policy.RetryBackoff}})
	require.NoError(t, err)
	defer c.Close()
	if mode != "msearch" {
		_, err := c.Search(t.Context(), &api4.SearchReq{Indices: []string{"logs"}})
		return outcome(err)
	}
	items, err := c.MSearch(t.Context(), api4.MSearchReq{Body: strings.NewReader(twoSearches)})
	if err != nil {
		return outcome(err)
	}
	return fmt.Sprint("no error; items ", items.Responses[0].Status, items.Responses[1].Status)
}

func go5(t *testing.T, mode string, urls []string) string {
	config := v5.Config{Addresses: urls}
	if mode == "policy" {
		patiently(&config)
	}
	c, err := api5.NewClient(api5.Config{Client: config})
	require.NoError(t, err)
	defer c.Close()
	if mode != "policy" {
		require.NoError(t, c.Client.DiscoverNodes(t.Context())) // as it does by itself, in its first moments
	}
	if mode == "msearch" {
		_, err = c.MSearch(t.Context(), &api5.MSearchReq{Body: strings.NewReader(twoSearches)})
	} else {
		_, err = c.Search(t.Context(), &api5.SearchReq{Indices: []string{"logs"}})
	}
	return outcome(err)
}

// wiretap is a cluster with a proxy in front of each node, which notes the searches.
type wiretap struct {
	cluster liveCluster
	urls    []string

	mu       sync.Mutex
	attempts []attempt
}

type attempt struct {
	node int
	at   time.Time
}

func newWiretap(t *testing.T) *wiretap {
	w := &wiretap{cluster: up(t)}
	var addresses []string // for clients that ask the cluster for its nodes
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

// measure lets a client meet some trouble. The pauses depend on the machine, so they are only logged.
func (w *wiretap) measure(t *testing.T, search client, mode, trouble string) (got string, attempts []attempt) {
	require.Contains(t, curl(t, w.cluster.urls[0]+"/_wlmsim/refuse", "-XPUT", "-d", trouble), "true")
	got = search(t, mode, w.urls)
	w.mu.Lock()
	defer w.mu.Unlock()
	attempts, w.attempts = w.attempts, nil
	var log []string
	for _, a := range attempts {
		log = append(log, fmt.Sprintf("m%d at %v", a.node+1, a.at.Sub(attempts[0].at).Round(time.Millisecond)))
	}
	t.Logf("%s with %s: %s", mode, trouble, strings.Join(log, ", "))
	return got, attempts
}

func describe(attempts []attempt) string {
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
	return output(t, append([]string{"curl", "-s", "--noproxy", "*", "-H", "Content-Type: application/json", url}, args...)...)
}

// Nodes in processes of their own share the refusals, and say why they have no documents.
func TestTheCurlLineOfClients(t *testing.T) {
	c := up(t, "--processes")
	output(t, "env", "no_proxy=*", "sh", "-c", strings.Replace(curls(t, "docs/clients.md"), "localhost:9200", c.urls[0], 1))
	for _, url := range c.urls {
		require.Contains(t, curl(t, url+"/_search"), `"status":429`)
	}
	require.Contains(t, curl(t, c.urls[1]+"/_search"), `"hits":`)
	require.Contains(t, curl(t, c.urls[1]+"/films/_doc", "-d", "{}"), "without --processes")
}

func TestStrictRefusesWhatIsNotEvaluated(t *testing.T) {
	films := up(t, "--strict").urls[0] + "/films"
	curl(t, films+"/_doc", "-d", `{"n": 1}`)
	require.Contains(t, curl(t, films+"/_search", "-d", `{"query": {"term": {"n": 1}}}`), `"_source":{"n":1}`)
	require.Regexp(t, `does not evaluate query \[match\].*"status":400`, curl(t, films+"/_search", "-d", `{"query": {"match": {"n": 1}}}`))
}
