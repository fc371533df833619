package live

import (
	"encoding/json"
	"fmt"
	"os"
)

// dataFormat is the format of data directories, which node.json and cluster.json record. Formats 1 and
// 2 recorded no number; package replica tells them apart. Format 3 adds the cluster ID to the log and
// to snapshots. Raise the number when an earlier release would misread a directory.
const dataFormat = 3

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
