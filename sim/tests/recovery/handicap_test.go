package recovery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// handicapCase is one outage of a node that is also slow before, during and after it. The outage is long
// enough for the node's removal.
type handicapCase struct {
	detection, fault, handicap string
	victim
}

func handicapCases() (all []handicapCase) {
	victims := append([]victim{
		{node: "c1", via: "c1"},
		{node: "d1", via: "d1"},
		{node: "d2", via: "c1", owns: true},
	}, combinedVictims...)

	for _, detection := range []string{"fast", "opensearch"} {
		for _, fault := range []string{"crash", "leave", "pause", "partition"} {
			for _, handicap := range []string{"lag", "slow link", "jitter", "loss"} {
				for _, v := range victims {
					all = append(all, handicapCase{detection, fault, handicap, v})
				}
			}
		}
	}
	return all
}

func (c handicapCase) silent() bool { return c.fault == "pause" || c.fault == "partition" }

// mayLoseRelease reports whether the case can meet "A release is lost" in docs/findings.md, which takes over
// 30 s of silence.
func (c handicapCase) mayLoseRelease() bool {
	return c.detection == "opensearch" && c.silent() && c.losesReleaseInLongSilence(c.fault)
}

// mayChangeOwner reports whether the case can meet "A bucket changes owner" in docs/findings.md. An owner that
// lags returns during the flood.
func (c handicapCase) mayChangeOwner() bool { return c.owns && c.handicap == "lag" }

// mayOutliveItsPermits reports whether the case can meet "A coordinator is partitioned" in docs/findings.md. The
// searches from before the outage end long before the flood.
func (c handicapCase) mayOutliveItsPermits() bool { return c.silent() && !c.owns }

// mayExceedLimitAt reports whether a finding lets the case first exceed the limit at that time. Besides the two
// findings above, the load "web" can meet "A bucket changes owner" when the owner goes down and its coordinator stays.
// That needs lost packets, which prolong its searches until four of them overlap. The check has no time for a later
// excess, so the expectation on the load "flood" must catch that.
func (c handicapCase) mayExceedLimitAt(at check.Time) bool {
	webMayOverlap := c.owns && !c.coordinates() && !c.silent() && c.handicap == "loss" && at.Valid && at.Elapsed <= webLength
	return c.mayChangeOwner() || c.mayOutliveItsPermits() || webMayOverlap
}

// webLength is how long the load "web" sends searches.
const webLength = 6 * time.Second

// scenario has these loads under a shared limit of 3:
//
//	web        needs all permits, and has a request in flight when the outage begins
//	bystander  needs all permits on another node while a coordinator is down
//	flood      requests twelve concurrent permits after the outage, while the handicap and updates go on
//	calm       needs all permits again, five seconds after all that
func (c handicapCase) scenario() string {
	const start = 2007 * time.Millisecond
	length := map[string]time.Duration{"fast": 9 * time.Second, "opensearch": 40 * time.Second}[c.detection]
	back := start + length
	flood, healthy := back+5*time.Second, back+18*time.Second

	layout := "managers: 1, data: 2, coordinators: 2, indices: {logs: {shards: 1, replicas: 1}}"
	slowLink, updatesVia, bystanderVia := c.via+", d2", "m1", "c2"
	if c.combined {
		layout = combinedLayout
		slowLink, updatesVia, bystanderVia = "m1, m2", "m3", "m3"
	}

	fault := c.fault + ": " + c.node
	if c.fault == "partition" {
		fault = "link: [" + c.node + ", rest], loss: 1"
	}
	handicap := map[string]string{
		"lag":       "delay: applier.notify, node: " + c.node + ", by: 2s",
		"slow link": "link: [" + slowLink + "], latency: 90ms",
		"jitter":    "link: [" + c.node + ", rest], latency: 5ms..90ms",
		"loss":      "link: [" + c.node + ", rest], loss: 0.05",
	}[c.handicap]
	most := 3
	if c.mayChangeOwner() {
		most = 6
	}
	bystander, servesBystander := "", ""
	if !c.silent() && !c.owns {
		bystander = "bystander: {group: g, via: " + bystanderVia + ", burst: 3, takes: 1s, from: 8s}"
		servesBystander = "- load.bystander.served == 3"
	}
	return fmt.Sprintf(`
cluster: {failure_detection: %[1]s, latency: 5ms, %[14]s}
groups: {g: {shared_limit: 3}, other: {node_limit: 1}}
load:
  web: {group: g, via: %[2]s, every: 200ms, takes: 300ms, for: %[17]v}
  flood: {group: g, via: %[2]s, every: 500ms, takes: 7s, from: %[3]v, for: 6s}
  calm: {group: g, via: %[2]s, every: 200ms, takes: 500ms, from: %[4]v, for: 3s}
  %[5]s
steps:%[15]s
  - {at: 1s, %[6]s, for: %[7]v}
  - {at: %[8]v, %[9]s, for: %[10]v}
  - {at: %[11]v, put_group: other, node_limit: 2, via: %[16]s, every: 1s, times: 12}
expect:
  - load.flood.served <= %[12]d
  - load.calm.served == 15 and load.calm.partial == 0
  %[13]s`,
		c.detection, c.via, flood, healthy+5*time.Second, bystander, handicap, healthy-time.Second,
		start, fault, length, back, most, servesBystander, layout, c.firstSteps(true), updatesVia, webLength)
}

// A label "known bug" excuses nothing here. Only the cases that cite a finding may exceed the limit, or leak a permit.
func TestSharedLimitHoldsAndRecoversUnderAHandicap(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, c := range handicapCases() {
		t.Run(fmt.Sprintf("%s/%s/%s of %s via %s", c.detection, c.handicap, c.fault, c.node, c.via), func(t *testing.T) {
			r := run(t, c.scenario())
			mayLeak := c.mayLoseRelease() && hasLeakedPermit(r)
			for _, one := range r.Checks {
				isAboutRecovery := strings.HasPrefix(one.Name, "expect load.calm")
				switch {
				case one.Name == string(scenario.PermitsBounded) && !c.mayExceedLimitAt(one.At):
					require.Equal(t, check.Passed, one.Verdict, one.Message)
				case !mayLeak || !isAboutRecovery:
					require.NotContains(t, []check.Verdict{check.Failed, check.Inconclusive}, one.Verdict, "%s: %s", one.Name, one.Message)
				}
			}
		})
	}
}
