package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEveryCommandIsInAGroup(t *testing.T) {
	root := newRoot(streams{in: strings.NewReader(""), out: io.Discard, err: io.Discard}, version(""))
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	_, help, _ := command("--help")
	require.NotContains(t, help, "Additional")
	for _, c := range root.Commands() {
		assert.True(t, root.ContainsGroup(c.GroupID), "%s is in no group", c.Name())
		assert.Regexp(t, `\n`+c.GroupID+`:\n(  .*\n)*  `+c.Name()+` `, help)
	}
}
