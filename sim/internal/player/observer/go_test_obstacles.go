package observer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/node"
)

// DescribeObstacles lists what a Go test that has given up may have been waiting for, one line for each: the pauses,
// network faults and crashes that are in force. The argument holds, which describes where the nodes' goroutines are
// blocked, comes last.
func (rep *Reporter) DescribeObstacles(holds string) string {
	var lines []string
	faults := rep.run.Faults()
	for _, f := range faults {
		if f.silencesNodes() || f.Link || f.Type.Kind == history.NodeDown {
			lines = append(lines, "\ta fault is in force: "+f.title())
		}
	}
	if slices.ContainsFunc(faults, (*Fault).silencesNodes) {
		timeout := node.FailureDetection(rep.script.File.Cluster.FailureDetection).SilenceTimeout()
		lines = append(lines, fmt.Sprintf("\tthe cluster notices a silent node after about %.0f s, but a request that was sent "+
			"to a paused or isolated node can wait until the fault ends: end the fault first, or use another node", timeout.Seconds()))
	}
	if holds != "" {
		lines = append(lines, holds)
	}
	return cmp.Or(strings.Join(lines, "\n"), "\tno step is held")
}

func (f *Fault) silencesNodes() bool { return f.Partition || f.Type.Kind == history.NodePaused }
