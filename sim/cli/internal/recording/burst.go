package recording

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// maxBursts is the largest number of search steps in a file. A step can check each response, but many steps
	// make the file long. If a recording has more bursts than this, all its searches go into CSV files instead; see
	// [trace].
	maxBursts = 60
	// maxBurstLength bounds the time from a burst's first search to its last on the live cluster. The file sends
	// the whole burst at the time of its first search, so this also bounds how much earlier a search is replayed.
	maxBurstLength = 100 * time.Millisecond
	// burstInterval is the time between a burst's searches in the file.
	burstInterval = time.Microsecond
)

// burst is a number of equal, concurrent searches with equal responses. It becomes one repeated step. If a client
// sends five searches at once under a limit of three, there are two bursts: three 200s, and two 429s.
type burst struct {
	*search // the first search
	size    int
}

// addBursts adds the searches to the file as steps, one for each [burst]. It adds nothing and returns false if
// there would be more than [maxBursts] steps, or if the file could not declare the users' roles (see [usersOf]).
func (d *draft) addBursts(searches []search, times *overlapIndex) bool {
	bursts, withinLimit := burstsOf(searches, times)
	if !withinLimit {
		return false
	}
	users, rolesAreConstant := usersOf(bursts)
	if !rolesAreConstant {
		return false
	}
	if len(users) > 0 {
		d.file.Users = users
	}

	// Start each burst after the last search of the previous burst. Otherwise the two bursts would race for the
	// permits.
	var earliest time.Duration
	for i, b := range bursts {
		at := max(earliest, b.at.Round(d.unit))
		d.addBurst(b, fmt.Sprint("s", i+1), at)
		// Round the next burst's earliest time up to a tenth of a unit, so that this time needs only one more decimal
		// place, as in 11ms and 11.1ms.
		gap := d.unit / 10
		earliest = (at + time.Duration(b.size)*burstInterval + gap).Truncate(gap)
	}
	return true
}

func burstsOf(searches []search, times *overlapIndex) (bursts []*burst, ok bool) {
	type burstKey struct {
		node     string
		request  *request
		response load.Response
		ended    bool
	}
	latest := map[burstKey]*burst{}
	for i := range searches {
		s := &searches[i]
		k := burstKey{s.node, s.request, s.response, s.ended}
		if b := latest[k]; b != nil && b.isConcurrentWith(s, times) {
			b.size++
			continue
		}
		if len(bursts) == maxBursts {
			return nil, false
		}
		latest[k] = &burst{search: s, size: 1}
		bursts = append(bursts, latest[k])
	}
	return bursts, true
}

// isConcurrentWith reports whether s can join the burst, and so be replayed at the burst's start.
//
// The move must be harmless even if the user replays the file with another limit. For example, two throttled
// searches that are 20 ms apart and would take 5 ms each must stay apart, since they would not overlap if they were
// admitted. So s must begin in the first quarter of the burst's service time, which means that it overlaps with the
// first search for most of that time.
func (b *burst) isConcurrentWith(s *search, times *overlapIndex) bool {
	length, fixed := b.fixedTime()
	if !fixed {
		length = b.to - b.from
	}
	near := s.at-b.at < min(maxBurstLength, length/4)
	sameTimeout := (s.gaveUpAfter - b.gaveUpAfter).Abs() < maxJitter
	return near && sameTimeout && !times.barriers.anyBetween(b.at, s.at)
}

// usersOf returns the roles of each user who has any, for the file's "users" key. ok is false if that key cannot
// express them: if a user's roles differ between searches, or if a search has roles but no user.
func usersOf(bursts []*burst) (users map[string][]string, ok bool) {
	users = map[string][]string{}
	seen := map[string]string{"": ""}
	for _, b := range bursts {
		r := b.request
		if roles, known := seen[r.user]; known && roles != r.roles {
			return nil, false
		}
		seen[r.user] = r.roles
		if r.roles != "" {
			users[r.user] = strings.Split(r.roles, roleSeparator)
		}
	}
	return users, true
}

func (d *draft) addBurst(b *burst, id string, at time.Duration) {
	r := b.request
	step := scenario.Step{
		At:     scenario.Duration(at),
		Expect: expectedResponse(b.event),
		Search: &scenario.Search{
			ID: id, Via: b.node,
			User: r.user, Group: b.group, Index: b.index,
			Takes: d.takesOf(b), Timeout: scenario.Duration(r.timeout), AllowPartial: r.partial(),
		},
	}
	if r.withoutHits {
		step.Search.Size = new(0)
	}
	if b.size > 1 {
		step.Every, step.Times = scenario.Duration(burstInterval), b.size
	}
	d.file.Steps = append(d.file.Steps, step)

	if b.response.Disconnected {
		end := scenario.Step{
			At:  step.At + max(d.rounded(b.replayTimeout()), scenario.Duration(replayLatency)),
			End: &scenario.End{Of: id},
		}
		d.file.Steps = append(d.file.Steps, end)
	}
}

// takesOf returns the "takes" key of a burst's step, which is the service time of each shard. It returns nil if the
// step should use the index's service time.
func (d *draft) takesOf(b *burst) *scenario.ServiceTime {
	fixedTime, fixed := b.fixedTime()
	measuredTime, measured := b.measuredTime()
	switch r := b.request; {
	case r.slowestShard > 0:
		d.leftOut[slowestShards] += b.size
		return &scenario.ServiceTime{Fixed: scenario.Duration(max(fixedTime, r.slowestShard))}
	case measured && !fixed:
		return &scenario.ServiceTime{Fixed: scenario.Duration(b.perShard(measuredTime).Truncate(d.unit))}
	case r.takes.Distribution != "":
		return d.serviceTimeOf(r.takes)
	}
	return nil
}

func expectedResponse(e *event) []scenario.Expression {
	if !e.ended {
		return nil
	}
	all := []scenario.Expression{scenario.Expression(strconv.Itoa(e.response.Status))}
	if e.response.Partial {
		all = append(all, "shards.failed > 0")
	} else if e.response.Status == http.StatusOK {
		all = append(all, "shards.failed == 0")
	}
	if e.response.TimedOut {
		all = append(all, "timed_out")
	}
	return all
}
