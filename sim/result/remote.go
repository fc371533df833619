package result

// Remote is a remote cluster of a run.
type Remote struct {
	Alias string   `json:"alias"`
	Nodes []string `json:"nodes"`
}
