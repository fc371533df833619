package recording

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	maxBursts      = 60                     // With more, the searches go into a trace.
	maxBurstLength = 100 * time.Millisecond // from its first search to its last
	burstInterval  = time.Microsecond       // between its searches in the file
)

// burst is a number of equal, concurrent searches with equal responses. It becomes one repeated step.
type burst struct {
	*search // the first
	size    int
}

// addBursts adds the searches as steps. It adds nothing and returns false if the steps would be too many, or
// could not have the users' roles.
func (d *draft) addBursts(searches []search, times *timeline) bool {
	bursts, few := burstsOf(searches, times)
	if !few {
		return false
	}
	users, constant := usersOf(bursts)
	if !constant {
		return false
	}
	if len(users) > 0 {
		d.file.Users = users
	}

	// A burst begins after the last search of the one before, or they would race for the permits.
	var free time.Duration
	for i, b := range bursts {
		at := max(free, b.at.Round(d.unit))
		d.addBurst(b, fmt.Sprint("s", i+1), at)
		gap := d.unit / 10
		free = (at + time.Duration(b.size)*burstInterval + gap).Truncate(gap)
	}
	return true
}

func burstsOf(searches []search, times *timeline) (bursts []*burst, ok bool) {
	type kind struct {
		node     string
		request  *request
		response load.Response
		ended    bool
	}
	latest := map[kind]*burst{}
	for i := range searches {
		s := &searches[i]
		k := kind{s.node, s.request, s.response, s.ended}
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

// isConcurrentWith reports whether a search can move to the start of the burst. That must hold under another limit
// too: 429s that are 20 ms apart, for searches of 5 ms, would not have overlapped if they had been admitted.
func (b *burst) isConcurrentWith(s *search, times *timeline) bool {
	length, fixed := b.fixedTime()
	if !fixed {
		length = b.to - b.from
	}
	near := s.at-b.at < min(maxBurstLength, length/4)
	equallyPatient := (s.patience - b.patience).Abs() < maxJitter
	return near && equallyPatient && !times.turns.anyBetween(b.at, s.at)
}

// usersOf returns the users that have roles. It fails if a user's roles vary, or a search has only roles.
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
	step := scenario.Step{At: scenario.Duration(at)}
	step.Expect = expectedResponse(b.event)
	step.Search = &scenario.Search{
		Named: scenario.Named{ID: id, Via: b.node},
		User:  r.user, Group: b.group, Index: b.index,
		Takes: d.takesOf(b), Timeout: scenario.Duration(r.timeout), AllowPartial: r.partial(),
	}
	if r.withoutHits {
		step.Search.Size = new(0)
	}
	if b.size > 1 {
		step.Every, step.Times = scenario.Duration(burstInterval), b.size
	}
	d.file.Steps = append(d.file.Steps, step)

	if b.response.Disconnected {
		end := scenario.Step{At: step.At + max(d.rounded(b.givesUpAfter()), scenario.Duration(loopback))}
		end.End = &scenario.End{Of: id}
		d.file.Steps = append(d.file.Steps, end)
	}
}

// takesOf returns the service time of a burst, or nil for that of its index.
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
