package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// awaitRules waits until every node has a view of the rules that is as new as its state.
const awaitRules = `for node in $NODES; do until curl -s $node/_wlmsim/state | sed 's/.*"version":\([0-9]*\),.*"rules_version":\([0-9]*\),.*/\1 \2/' | { read v r; test $r -ge $v; }; do sleep 0.05; done; done`

// curls returns the one block of a page that has curl lines.
func curls(t *testing.T, page string) (script string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, page))
	require.NoError(t, err)
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(text), -1) {
		if strings.Contains(block[1], "curl ") {
			require.Empty(t, script, "%s has two blocks with curl lines", page)
			script = block[1]
		}
	}
	curl := regexp.MustCompile(`(?m)^\s*curl `)
	require.Len(t, curl.FindAllString(script, -1), len(curl.FindAllString(string(text), -1)), "%s has curl lines outside of its block", page)
	require.NotEmpty(t, script)
	return script
}

// The README shows two parts of what `make demo` prints.
func TestTheReadmesDemo(t *testing.T) {
	demo := command(t, program(t), "demo")
	demo.Dir = root
	var notes strings.Builder
	demo.Stderr = &notes
	out, err := demo.Output()
	require.NoError(t, err, notes.String())
	screen := string(out) + notes.String()
	require.LessOrEqual(t, strings.Count(screen, "\n"), 37, screen)
	require.NotRegexp(t, `.{81}`, screen)
	readme, err := os.ReadFile(filepath.Join(root, "README.md"))
	require.NoError(t, err)
	parts := regexp.MustCompile("(?s)with the demo -->\n```text\n(.*?)```").FindAllStringSubmatch(string(readme), -1)
	require.Len(t, parts, 2)
	require.Contains(t, string(out), parts[0][1])
	require.Contains(t, string(out), parts[1][1])
}

// addRule assigns the searches of the index logs to the group that the README has created.
const addRule = `id=$(curl -s $NODE/_wlm/workload_group/analytics | sed 's/.*"_id":"\([^"]*\)".*/\1/')
curl -sf -o /dev/null -XPUT $NODE/_rules/workload_group -H 'Content-Type: application/json' \
  -d '{"description": "logs", "index_pattern": ["logs"], "workload_group": "'$id'"}'
`

// followReadme sends the pull request's PUT as the README does, after which 5 of alice's 15 searches are throttled.
// It then adds a rule, which the bursts of the live page must override.
func followReadme(t *testing.T, c liveCluster) {
	adapt := strings.NewReplacer(
		"127.0.0.1:9200", c.urls[0], "wlmsim ctl", `"$PROGRAM" ctl --control $NODE`, "--searches 15", "--searches 15 --takes 10s")
	script := adapt.Replace(curls(t, "README.md")) + addRule + awaitRules
	run := command(t, "bash", "-ec", script)
	run.Env = append(os.Environ(), "PROGRAM="+program(t), "NODE="+c.urls[0], "NODES="+strings.Join(c.urls, " "), "no_proxy=*")
	out, err := run.Output()
	require.NoError(t, err, "%s\n%s", script, out)
	require.Contains(t, string(out), "\n10 served, 5 throttled ")
}

// TestReadmeStepsAndThenTheLivePage follows the README, and then runs js/readme.test.mjs in Chromium.
// It tries each profile with one failure detection, and under WLMSIM_SOAK with both.
func TestReadmeStepsAndThenTheLivePage(t *testing.T) {
	installed(t)
	browser, err := exec.LookPath("chromium")
	require.NoError(t, err, "the live page is tested in Chromium: apt-get install chromium")
	for profile, sampled := range map[string]string{"3.10": "opensearch", "submitted": "fast", "reviewed": "opensearch"} {
		for _, detection := range []string{"fast", "opensearch"} {
			if detection != sampled && !testenv.Soak() {
				continue
			}
			t.Run(profile+","+detection, func(t *testing.T) {
				t.Parallel()
				c := up(t, "--allow-faults", "--profile", profile, "--failure-detection", detection)
				followReadme(t, c)
				runJSTests(t, "readme.test.mjs", "WLMSIM_URL="+c.urls[0], "WLMSIM_PROFILE="+profile, "WLMSIM_CHROMIUM="+browser)
			})
		}
	}
}
