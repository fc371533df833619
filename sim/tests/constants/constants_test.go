package constants_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// definition says where the source has a value.
type definition struct {
	file    string // relative to the repository's root
	pattern string // Its only group matches the value's expression.
}

func constant(file, name string) definition {
	return definition{file, `(?m)^\s*(?:const )?` + name + ` += (.+?)(?://.*)?$`}
}

func (d definition) expression(t *testing.T) string {
	t.Helper()
	source, err := os.ReadFile(filepath.Join("../../..", d.file))
	require.NoError(t, err)
	matches := regexp.MustCompile(d.pattern).FindAllStringSubmatch(string(source), -1)
	require.Len(t, matches, 1, "%s must match once in %s", d.pattern, d.file)
	return strings.Join(strings.Fields(matches[0][1]), "")
}

func TestCopiesEqualTheirOriginals(t *testing.T) {
	streamDefault := definition{"cluster/gossip/config.go", `cmp\.Or\(t\.Stream, (.+)\)`}
	for _, c := range []struct {
		name, file string
		original   definition
	}{
		{"releaseTimeout", "sim/internal/report/page/timeline/releases.go", constant("sim/node/shared.go", "sharedTimeout")},
		{"membersPerRound", "sim/check/request_causes.go", constant("cluster/gossip/join.go", "rejoinAtOnce")},
		{"longestRound", "sim/check/request_causes.go", streamDefault},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.original.expression(t), constant(c.file, c.name).expression(t),
				"write %s in %s as its original is written in %s", c.name, c.file, c.original.file)
		})
	}
}
