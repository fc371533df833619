package result

import "strings"

// Remote is a remote cluster of a run.
type Remote struct {
	Alias string   `json:"alias"`
	Nodes []string `json:"nodes"`
}

// RemoteOf returns the alias of the cluster that a node or a group belongs to, or "" for the local cluster.
func (r *Result) RemoteOf(name string) string {
	for _, remote := range r.Remotes {
		if strings.HasPrefix(name, remote.Alias+"-") {
			return remote.Alias
		}
	}
	return ""
}
