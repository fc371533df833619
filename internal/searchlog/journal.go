package searchlog

import (
	"path"
	"regexp"
	"strconv"
	"strings"
)

var (
	// droppedMessages matches the line with which the journal or rsyslog reports its rate limit. It captures the
	// journal's count and unit, or rsyslog's count.
	droppedMessages = regexp.MustCompile(`(?:^|: )Suppressed (\d+) messages from (\S+)|(\d+) messages (?:lost|from pid \d+) due to rate-limiting`)
	// runsAnything matches the name of a unit or a program that does not tell what it runs.
	runsAnything = regexp.MustCompile(`^(docker|containerd|podman|user|java|python|node|gunicorn|uvicorn|dotnet|ruby|php|(ba)?sh$|systemd-entry)`)
)

// journal counts the messages that a rate limit has dropped, and tells whose they were. A report names a unit, as in
// nginx.service, whereas a line names its program, as in nginx[902].
type journal struct {
	dropped  map[string]int  // by unit, without its suffix; the key is "" if a report names no unit
	programs map[string]bool // A value is true if the program has logged a search.
}

func newJournal() journal { return journal{dropped: map[string]int{}, programs: map[string]bool{}} }

// seeLine notes the program that has written a line, if the line's prefix names one.
func (j *journal) seeLine(line string, isSearch bool) {
	const maxPrefixBytes = 128
	prefix, _, found := strings.Cut(line[:min(len(line), maxPrefixBytes)], "]: ")
	bracket := strings.LastIndexByte(prefix, '[')
	if !found || bracket < 0 || len(j.programs) >= maxLoggers {
		return
	}
	program := prefix[strings.LastIndexByte(prefix[:bracket], ' ')+1 : bracket]
	j.programs[program] = j.programs[program] || isSearch
}

// seeReport counts the messages in a line that [droppedMessages] matches.
func (j *journal) seeReport(line string) {
	match := droppedMessages.FindStringSubmatch(line)
	n, _ := strconv.ParseInt(match[1]+match[3], 10, 32) // A count that is too large becomes the largest.
	unit := path.Base(match[2])
	j.dropped[strings.TrimSuffix(unit, path.Ext(unit))] += int(n)
}

// total returns how many of the dropped messages may have been searches.
func (j *journal) total() (n int) {
	for unit, count := range j.dropped {
		if j.mayLogSearches(unit) {
			n += count
		}
	}
	return n
}

// mayLogSearches reports whether the searches may come from a unit. That is so unless the names show otherwise.
func (j *journal) mayLogSearches(unit string) bool {
	named, mayRunInUnit := false, runsAnything.MatchString(unit)
	for program, logsSearches := range j.programs {
		if !logsSearches {
			continue
		}
		if strings.Contains(unit, program) || strings.Contains(program, unit) {
			return true
		}
		named, mayRunInUnit = true, mayRunInUnit || runsAnything.MatchString(program)
	}
	_, isOtherProgram := j.programs[unit]
	return !named || (mayRunInUnit && !isOtherProgram)
}
