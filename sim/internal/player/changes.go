package player

import (
	"fmt"
	"math"
	"net/http"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// change is a fault, a configuration change or a stage of a ramp.
type change struct {
	id       string // of its step, or ""
	text     string
	from, to time.Duration // equal if it has no duration
}

// maxText keeps a partition of a hundred nodes from filling the timeline.
const maxText = 80

// forever is the end of a fault that is in force.
const forever = time.Duration(math.MaxInt64)

// changes has those of a run, in order of their start.
type changes struct {
	mu  sync.Mutex
	all []change
}

// add returns the index of a new change.
func (c *changes) add(one change) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if letters := []rune(one.text); len(letters) > maxText {
		one.text = string(letters[:maxText]) + "..."
	}
	c.all = append(c.all, one)
	return len(c.all) - 1
}

func (c *changes) update(index int, to time.Duration, note string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all[index].to = to
	c.all[index].text += note
}

func (c *changes) list() []change {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.all)
}

// MarkFault puts a fault that never ends on the timeline. [Player.StartFault] does so for all others.
func (p *Player) MarkFault(text string) {
	p.changes.add(change{text: text, from: p.Now(), to: forever})
}

// mark puts a step on the timeline, unless it only reads. The returned function takes the status
// of its response.
func (p *Player) mark(a *scenario.Action) (responded func(status int)) {
	if a.GetGroups != nil || a.GetStats != nil || a.OpenPit != nil || a.End != nil || p.script.explored {
		return func(int) {}
	}
	text, now := a.String(), p.Now()
	if g := a.PutGroup; g != nil {
		keys := []string{"node_limit", "shared_limit", "by", "resiliency_mode"}
		for i, value := range []any{g.NodeLimit, g.SharedLimit, g.By, g.ResiliencyMode} {
			if value == scenario.NoLimit {
				value = "none"
			}
			if written := fmt.Sprint(value); written != "" && written != "0" {
				text += " " + keys[i] + "=" + written
			}
		}
	}
	index := p.changes.add(change{text: text, from: now, to: now})
	return func(status int) {
		if status != http.StatusOK {
			p.changes.update(index, now, fmt.Sprintf(" (status %d)", status))
		}
	}
}

// title returns the text of a fault with its nodes.
func (f *Fault) title() string {
	if !strings.Contains(f.Text, f.Node) {
		return f.Text + " on " + f.Node
	} else if f.Link && strings.HasPrefix(f.Text, "link ") {
		return f.Text + ": " + strings.ReplaceAll(string(f.Type.Nodes), "|", " | ")
	}
	return f.Text
}

// selection is some of a load's searches. It implements [scenario.Periods].
type selection struct {
	log     *load.Log
	changes *changes
	has     func(sent time.Duration) bool // nil: all
}

func (s *selection) Between(from, until time.Duration) scenario.LoadAnswer {
	return s.narrowed(func(sent time.Duration) bool { return from <= sent && sent < until })
}

func (s *selection) During(id string) scenario.LoadAnswer {
	spans := slices.DeleteFunc(s.changes.list(), func(c change) bool { return c.id != id })
	for i := 1; i < len(spans); i++ { // so that the last one to begin before a time decides
		spans[i].to = max(spans[i].to, spans[i-1].to)
	}
	return s.narrowed(func(sent time.Duration) bool {
		begun := sort.Search(len(spans), func(i int) bool { return spans[i].from > sent })
		return begun > 0 && sent < spans[begun-1].to
	})
}

func (s *selection) narrowed(has func(time.Duration) bool) scenario.LoadAnswer {
	both := func(sent time.Duration) bool { return has(sent) && (s.has == nil || s.has(sent)) }
	answer := s.log.Split(1, func(sent time.Duration) int {
		if both(sent) {
			return 0
		}
		return -1
	})[0].Metrics()
	answer.Periods = &selection{s.log, s.changes, both}
	return answer
}
