package releases

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
)

// storedNodes are the nodes of a recorded data directory.
var storedNodes = []string{"m1", "m2", "m3"}

// firstRaftPort is the Raft port of the first node. It is below the ephemeral range, because Raft keeps addresses
// in its log and dials them after a restart. By then, an ephemeral port could belong to another test.
const firstRaftPort = 19301

// maxFillers bounds the writes with which [forceSnapshots] fills the Raft log. A node needs at most 8,192 log
// entries for a snapshot.
const maxFillers = 100_000

// recordData writes data.zip and state.txt.
func (b Build) recordData(to string) error {
	dir, err := os.MkdirTemp("", "wlmsim-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for i, name := range storedNodes {
		identity := fmt.Appendf(nil, `{"raft": "127.0.0.1:%d"}`, firstRaftPort+i)
		if err := writeFile(filepath.Join(dir, name, "node.json"), identity); err != nil {
			return err
		}
	}
	err = b.withCluster([]string{"--data-dir", dir}, func(node nodeURL) error {
		err := errors.Join(populate(node, "early", 70), forceSnapshots(node, dir), populate(node, "late", 80))
		if err != nil {
			return err
		}
		time.Sleep(cluster.DeletedRuleListedFor) // Otherwise state.txt would list the rule that was just deleted.
		state, err := describeState(node)
		return errors.Join(err, writeLines(filepath.Join(to, "state.txt"), state))
	})
	if err != nil {
		return err
	}
	return writeArchive(filepath.Join(to, "data.zip"), dir)
}

// writeArchive writes the files below dir into a ZIP file.
func writeArchive(name, dir string) error {
	var content bytes.Buffer
	archive := zip.NewWriter(&content)
	if err := errors.Join(archive.AddFS(os.DirFS(dir)), archive.Close()); err != nil {
		return err
	}
	return writeFile(name, content.Bytes())
}

// changes has requests that cause every kind of cluster state command that all releases have. [populate] replaces
// NAME and NUMBER.
const changes = `
PUT /_wlm/workload_group {"name": "NAME", "resiliency_mode": "enforced", "resource_limits": {"cpu": 0.2}, "throttling": {"attribute": "username", "node_limit": 2}}
PUT /_wlm/workload_group/NAME {"resource_limits": {"memory": 0.1}, "throttling": {"node_limit": NUMBER}}
PUT /_rules/workload_group {"description": "first", "index_pattern": ["NAME*"], "workload_group": "$_id"}
PUT /_rules/workload_group/$id {"description": "für NAME", "principal": {"role": ["analyst"]}}
PUT /_rules/workload_group {"description": "deleted", "index_pattern": ["deleted"], "workload_group": "$_id"}
DELETE /_rules/workload_group/$id
PUT /_wlm/workload_group {"name": "deleted", "resiliency_mode": "soft", "resource_limits": {"cpu": 0.1}}
DELETE /_wlm/workload_group/deleted
PUT /NAME {"settings": {"number_of_shards": 4}}
PUT /deleted
DELETE /deleted
PUT /_cluster/settings {"persistent": {"search.max_open_scroll_context": NUMBER}}
`

// populate adds a group, a rule and an index with the name, and changes a setting.
func populate(node nodeURL, name string, number int) error {
	s := newSession(node)
	placeholders := strings.NewReplacer("NAME", name, "NUMBER", fmt.Sprint(number))
	for _, request := range contentLines(placeholders.Replace(changes)) {
		if _, err := s.send(request); err != nil {
			return err
		}
	}
	return nil
}

// forceSnapshots repeats a write until every node has taken a Raft snapshot. The releases have no flag that would
// force one.
func forceSnapshots(node nodeURL, dir string) error {
	const filler = `PUT /_cluster/settings {"persistent": {"wlm.workload_group.mode": "enabled"}}`
	for range maxFillers {
		if _, err := node.send(filler); err != nil {
			return err
		}
		if countSnapshots(dir) >= len(storedNodes) {
			return nil
		}
	}
	return fmt.Errorf("not every node has a snapshot after %d writes", maxFillers)
}

func countSnapshots(dir string) int {
	complete, _ := fs.Glob(os.DirFS(dir), "*/raft/snapshots/*[0-9]") // the pattern is valid
	return len(complete)
}

// describeState returns a line for each stored value that a node serves.
func describeState(node nodeURL) (lines []string, err error) {
	for name, path := range map[string]string{
		"groups":   "/_wlm/workload_group",
		"rules":    "/_rules/workload_group",
		"settings": "/_cluster/settings?flat_settings=true",
		"state":    "/_cluster/state?filter_path=nodes.*.name,metadata.indices.*.settings,routing_table.indices.*.shards.*.node",
	} {
		response, err := node.send("GET " + path)
		if err != nil {
			return nil, err
		}
		walkJSON(response, func(path []string, value any) {
			lines = append(lines, fmt.Sprintf("%s %s = %v", name, strings.Join(path, "."), value))
		})
	}

	// Releases up to 0.21.0 list the stored static setting as persistent, and later ones among the defaults.
	const static = "wlm.rule.sync_refresh_interval_ms"
	response, err := node.send("GET /_cluster/settings?flat_settings=true&include_defaults=true")
	if err != nil {
		return nil, err
	}
	walkJSON(response, func(path []string, value any) {
		if strings.Join(path, ".") == "defaults."+static {
			lines = append(lines, fmt.Sprintf("settings persistent.%s = %v", static, value))
		}
	})
	return lines, nil
}
