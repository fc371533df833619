package scenario_test

import (
	"io/fs"
	"math/rand/v2"
	"regexp"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/scenarios"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A mistyped separator makes an example invalid, or leaves its meaning unchanged.
func TestMistypedSeparatorIsNeverMisread(t *testing.T) {
	examples := examplesInBothStyles(t)
	// Each text of typed replaces the first group of a match of place. Rare places have rows of their own, so
	// that a sample has them.
	for _, row := range []struct {
		name, place string
		typed       []string
	}{
		{"comma", `(, )[\w.]+: `, []string{" ", "; ", ". "}},
		{"comma after a name", `(?:user|put_group|put_rule|index): [\w*-]+(, )\w+: `, []string{" ", ";", ".", "\t", "\n      "}},
		{"colon", `\w(: )`, []string{" ", ":", "="}},
		{"line break", `\w(\n *)\w`, []string{" "}},
		{"one space more", `(?m)^() *\S`, []string{" "}},
		{"one space less", `(?m)^( )`, []string{""}},
		// At another list's indentation, an item would be a valid item of that list.
		{"indentation of an item", `(?m)^( +)- `, []string{"", "     ", "             "}},
		{"indentation of a comparison", `[<>].*\n +()- [^{:\n]*[<>]`, []string{" ", "  "}},
		{"dash", `(?m)^ +(- )[^-]`, []string{"", "-"}},
		// A name without its dash continues the name above, which is as valid as [reader writer].
		{"space for a dash", `(?m)^ +(- )[^-\n]*[:<>=]`, []string{"  "}},
		{"document markers", `(?m)^()\w`, []string{"---\n", "---\n# heading\n---\n", "...\n"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			type mistake struct{ before, right, typed, after string }
			var all []mistake
			place := regexp.MustCompile(row.place)
			for _, text := range examples {
				for _, at := range place.FindAllStringSubmatchIndex(text, -1) {
					for _, typed := range row.typed {
						all = append(all, mistake{text[:at[2]], text[at[2]:at[3]], typed, text[at[3]:]})
					}
				}
			}
			require.NotEmpty(t, all)

			order := rand.New(rand.NewPCG(testenv.Seed(t), 0)).Perm(len(all))
			sample := order[:testenv.Iterations(min(40, len(all)), len(all))]
			t.Logf("%d of %d mistakes", len(sample), len(all))
			for _, i := range sample {
				m := all[i]
				if got, err := scenario.Parse("file.yaml", []byte(m.before+m.typed+m.after)); err == nil {
					assert.True(t, scenario.Equal(parse(t, m.before+m.right+m.after), got),
						"misread: %q instead of %q, between %q and %.40q", m.typed, m.right, m.before[max(0, len(m.before)-60):], m.after)
				}
			}
		})
	}
}

// examplesInBothStyles returns each example with braces, and with a line for each key and item. It leaves out
// "about", in which any text is valid.
func examplesInBothStyles(t *testing.T) (texts []string) {
	paths, err := fs.Glob(scenarios.FS(), "*/*.yaml")
	require.NoError(t, err)
	for _, path := range paths {
		text, err := fs.ReadFile(scenarios.FS(), path)
		require.NoError(t, err)
		f := parse(t, string(text))
		f.About = ""
		flow := scenario.Print(f)

		var tree any
		require.NoError(t, yaml.UnmarshalWithOptions(flow, &tree, yaml.UseOrderedMap()))
		block, err := yaml.MarshalWithOptions(tree, yaml.IndentSequence(true))
		require.NoError(t, err)
		require.Equal(t, string(flow), string(scenario.Print(parse(t, string(block)))), path)
		texts = append(texts, string(flow), string(block))
	}
	return texts
}
