package world

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"runtime/pprof"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/bubble"
)

// noteOverdue says where the test function of [Drive] waits, unless the test has chosen a limit. The line goes
// to standard error, because a test's log is lost if go test times out.
func noteOverdue(limit, after time.Duration) {
	if limit != 0 {
		return
	}
	fmt.Fprintf(os.Stderr,
		"simtest: after %v of simulated time, the test function waits %s; it fails after %v, unless you set Options.Limit\n",
		after, whereBodyWaits(), defaultLimit)
}

// whereBodyWaits returns text such as "at a_test.go:24 (chan receive)" about the test function in the caller's
// bubble. It prefers a line of the test to one of a library, such as net/http, that the test has called.
func whereBodyWaits() string {
	for _, g := range bubble.Goroutines(bubble.ID()) {
		if strings.HasSuffix(g.Entry, "(*world).runBody") {
			return fmt.Sprintf("at %s (%s)", cmp.Or(innermostTestLine(g.ID), g.Line), g.State)
		}
	}
	return "no longer" // It has returned at this very instant.
}

// testLine matches the place of a call in a stack, if that is in a test file.
var testLine = regexp.MustCompile(`[^/\t]+_test\.go:\d+`)

// innermostTestLine returns the file and line of a goroutine's innermost call from a test file, or "".
func innermostTestLine(goroutine int) string {
	const asInAPanic = 2
	var stacks strings.Builder
	_ = pprof.Lookup("goroutine").WriteTo(&stacks, asInAPanic) // Writing to a strings.Builder cannot fail.

	header := fmt.Sprintf("goroutine %d ", goroutine)
	for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
		if strings.HasPrefix(stack, header) {
			return testLine.FindString(stack)
		}
	}
	return ""
}
