package history

import (
	"strconv"
	"strings"
	"time"
)

// plainLine reads the fields of an event's line from left to right. It exists for speed: a report reads every
// history that it shows, and package json is slow for so many lines.
//
// It understands only the usual line, which has no fault and no escaped character. It validates nothing: the
// caller must check that writing the event gives the same line.
type plainLine struct{ rest string }

// parsePlain returns the event of a line that [plainLine] understands. It also returns the value of the key "life",
// the former name of "incarnation". For any other line, the result is wrong or incomplete.
func parsePlain(line []byte) (e Event, life int) {
	p := plainLine{string(line)}
	e.At = time.Duration(p.number(`{"at":`))
	e.Seq = uint64(p.number(`,"seq":`))
	e.Kind = p.text(`,"kind":"`)
	e.Node = p.text(`,"node":"`)
	e.Incarnation = int(p.number(`,"incarnation":`))
	life = int(p.number(`,"life":`))
	e.Search = p.text(`,"search":"`)
	e.Group = p.text(`,"group":"`)
	e.Listener = p.text(`,"listener":"`)
	e.Version = uint64(p.number(`,"version":`))
	if bucket := p.text(`,"bucket":"`); bucket != "" {
		// Ignore the error. The caller notices a bad value when it checks that writing the event gives the same
		// line.
		e.Bucket, _ = strconv.ParseUint(bucket, 16, 64)
	}
	e.Held = int(p.number(`,"held":`))
	e.Limit = int(p.number(`,"limit":`))
	e.Status = int(p.number(`,"status":`))
	e.Sent = time.Duration(p.number(`,"sent":`))
	e.Detail = p.text(`,"detail":"`)
	e.Outcome = p.text(`,"outcome":"`)
	return e, life
}

// text returns the string after a key, or "" if the line does not continue with that key.
func (p *plainLine) text(key string) (value string) {
	if rest, found := strings.CutPrefix(p.rest, key); found {
		value, p.rest, _ = strings.Cut(rest, `"`)
	}
	return value
}

// number returns the digits after a key, or 0 if the line does not continue with that key.
func (p *plainLine) number(key string) int64 {
	rest, found := strings.CutPrefix(p.rest, key)
	if !found {
		return 0
	}
	// Ignore an overflow. The caller notices a bad value when it checks that writing the event gives the same line.
	var value int64
	for ; rest != "" && '0' <= rest[0] && rest[0] <= '9'; rest = rest[1:] {
		value = 10*value + int64(rest[0]-'0')
	}
	p.rest = rest
	return value
}
