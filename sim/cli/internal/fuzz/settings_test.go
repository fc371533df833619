package fuzz_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/cli/internal/fuzz"
)

// notGenerated lists the throttling settings that no test has yet, such as "by: tenant". Generating one
// changes the tests of most seeds, so the mutants that name a seed then need new ones.
var notGenerated []string

func TestEachThrottlingSettingIsGeneratedOrListed(t *testing.T) {
	var texts strings.Builder
	for seed := range uint64(40) {
		for line := range strings.Lines(string(fuzz.Generate(seed, nil).Text)) {
			// Read only the lines that set a group's limits. A load can have a key of the same name, such as burst.
			if strings.Contains(line, "_limit:") {
				texts.WriteString(line)
			}
		}
	}
	var settings []string
	for _, key := range throttlekey.All() {
		settings = append(settings, key.Name)
	}
	for _, key := range throttleby.Keys[string]() {
		settings = append(settings, "by: "+key)
	}
	for _, setting := range settings {
		assert.NotEqual(t, slices.Contains(notGenerated, setting), strings.Contains(texts.String(), setting),
			"either generate %q in generate.go, or list it in notGenerated", setting)
	}
}
