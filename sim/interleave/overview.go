package interleave

import (
	"slices"
	"strings"
	"testing"
)

// overview has what a pass says beyond its coverage.
type overview struct {
	first        *execution
	firstDiffers bool     // from a later run of the default schedule
	timersWaited bool     // a timer was pending while goroutines could run, without EarlyTimers
	log          []string // what every schedule has logged
}

const firstDiffers = "the first schedule took other steps than its repetition, so races in what runs only once are missed: " +
	"create caches, sync.Once values and other state inside the body, or initialize them before the test"

func (o *overview) add(x *execution) {
	if o.first == nil {
		o.first, o.log = x, x.logged
	}
	if len(x.taken) == 0 && x.fingerprint != o.first.fingerprint {
		o.firstDiffers = true
	}
	if !slices.Equal(o.log, x.logged) {
		o.log = slices.DeleteFunc(o.log, func(text string) bool { return !slices.Contains(x.logged, text) })
	}
}

func (o *overview) report(t testing.TB) {
	t.Helper()
	for _, text := range o.log {
		if _, warning, found := strings.Cut(text, "warning: "); found { // such as those of simtest.Node
			warn(t, warning)
		} else {
			t.Log(text)
		}
	}
	if o.firstDiffers {
		warn(t, firstDiffers)
	}
	if o.timersWaited {
		t.Log("not explored: timers that expire while a goroutine can run; see Options.EarlyTimers")
	}
}
