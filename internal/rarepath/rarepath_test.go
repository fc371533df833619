package rarepath_test

import (
	"fmt"

	"github.com/wlmsim/wlmsim/internal/rarepath"
)

func ExampleCounter() {
	counts := rarepath.Counts{}
	counter := rarepath.NewCounter(counts)
	for _, event := range []string{rarepath.Elected, rarepath.SnapshotBegan, rarepath.SnapshotEnded, rarepath.JoinedBySnapshot, rarepath.Started} {
		counter.Observe("m1", event)
	}
	fmt.Printf("%q\n", counts.Missed())
	for _, event := range []string{rarepath.Elected, rarepath.SnapshotBegan, rarepath.Started, rarepath.Started} {
		counter.Observe("m2", event)
	}
	counter.Observe("m1", rarepath.Elected)
	fmt.Println(counts)
	// Output:
	// ["installed over a conflicting log" "compaction by bytes" "former leader elected again" "kill during a snapshot"]
	// snapshot installed: 1, installed over a conflicting log: 0, join by snapshot: 1, compaction by bytes: 0, former leader elected again: 1, kill during a snapshot: 1
}
