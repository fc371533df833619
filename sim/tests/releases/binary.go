package releases

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"time"
)

// Build is a wlmsim binary and the checkout that it was built from. Both paths are absolute.
type Build struct{ Binary, Checkout string }

// output runs a command in the checkout. Exit code 1, with which wlmsim reports a failed check, is not an error.
func (b Build) output(args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.Command(b.Binary, args...)
	cmd.Dir, cmd.Stderr = b.Checkout, &stderr
	out, err := cmd.Output()
	if err != nil && cmd.ProcessState.ExitCode() != 1 {
		return nil, fmt.Errorf("wlmsim %s: %w: %s", strings.Join(args, " "), err, &stderr)
	}
	return out, nil
}

// nodeURL is the base URL of a live node.
type nodeURL string

// withCluster starts `wlmsim up` with the flags, calls use with the leader's URL, and then stops the cluster.
func (b Build) withCluster(flags []string, use func(nodeURL) error) (err error) {
	var stderr bytes.Buffer
	cmd := exec.Command(b.Binary, append([]string{"up", "--http", "127.0.0.1:0", "--format", "json"}, flags...)...)
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() {
		_ = cmd.Process.Signal(os.Interrupt) // it may have ended already
		_ = cmd.Wait()                       // Its exit code does not matter.
		if err != nil {
			err = fmt.Errorf("%w\nwlmsim up: %s", err, &stderr)
		}
	}()

	var cluster struct {
		Leader string
		Nodes  []struct{ Name, URL string }
	}
	if err := json.NewDecoder(stdout).Decode(&cluster); err != nil {
		return err
	}
	for _, n := range cluster.Nodes {
		if n.Name == cluster.Leader {
			return use(nodeURL(n.URL))
		}
	}
	return errors.New("the cluster has no leader")
}

// send sends a request that is written as "METHOD PATH BODY", with \n for a line break.
func (u nodeURL) send(line string) ([]byte, error) {
	method, rest, _ := strings.Cut(line, " ")
	path, body, _ := strings.Cut(rest, " ")
	request, err := http.NewRequest(method, string(u)+path, strings.NewReader(strings.ReplaceAll(body, `\n`, "\n")))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Timeout: time.Minute}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s: status %d: %s", method, path, response.StatusCode, text)
	}
	return text, err
}

// session sends requests in which $_id and $id stand for the latest value of that field in a response.
type session struct {
	node nodeURL
	ids  map[string]string
}

func newSession(node nodeURL) session { return session{node, map[string]string{}} }

func (s session) send(line string) ([]byte, error) {
	response, err := s.node.send(os.Expand(line, func(name string) string { return s.ids[name] }))
	walkJSON(response, func(path []string, value any) {
		if id, ok := value.(string); ok && len(path) == 1 {
			s.ids[path[0]] = id
		}
	})
	return response, err
}
