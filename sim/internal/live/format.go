package live

import (
	"encoding/json"
	"fmt"
	"os"
)

// dataFormat is the format of data directories, which node.json and cluster.json record. Formats 1 and
// 2 recorded no number; package replica tells them apart. Format 3 adds the cluster ID to the log and
// to snapshots. Format 4 adds request queues, the times of deletions, and the index of rules. Release 0.22.0
// stored those under the number 3, so that number can stand for either format.
//
// Raise the number whenever a stored type changes, so that earlier releases refuse the directory instead of
// misreading it. A test in sim/tests/releases enforces that. A node stores the number before it opens its Raft log.
const dataFormat = 4

// firstNumberedFormat is the first data format whose files record their number.
const firstNumberedFormat = 3

// checkFormat returns an error if the node.json or cluster.json at path has a newer format than
// [dataFormat]. It ignores any other problem with the file, which the code that loads it reports.
func checkFormat(path string) error {
	var marker struct {
		Format int `json:"format"`
	}
	text, err := os.ReadFile(path)
	if err != nil || json.Unmarshal(text, &marker) != nil || marker.Format <= dataFormat {
		return nil
	}
	return OptionsError{fmt.Errorf("%s has data format %d, but this wlmsim reads formats up to %d: use a newer wlmsim or another directory; nothing was changed",
		path, marker.Format, dataFormat)}
}
