package searchlog

import (
	"errors"
	"maps"
)

// In [Options].Fields, these values settle an [Ambiguity]. They stand in for the name that a word without a label
// lacks.
const (
	FirstWord   = "first-word"
	longestWord = "longest-word" // for the duration
	secondWord  = "second-word"  // for the node
)

// wordChoices says which of several words without a label is the duration or the node of an nginx line.
type wordChoices struct {
	duration, node  string          // such as [FirstWord], or "" if the user has not chosen
	secondAddresses map[string]bool // the nodes that [secondWord] has chosen so far

	sawDuration, sawNode bool // Some search took that value from a word without a known label.
}

// cutWordChoices separates the choices of words from the other entries of [Options].Fields, which name fields.
func cutWordChoices(fields map[string]string) (c wordChoices, names map[string]string) {
	names = maps.Clone(fields)
	cut := func(meaning, otherWord string) string {
		word := names[meaning]
		if word != FirstWord && word != otherWord {
			return ""
		}
		delete(names, meaning)
		return word
	}
	return wordChoices{duration: cut("duration", longestWord), node: cut("node", secondWord), secondAddresses: map[string]bool{}}, names
}

// checkWordChoices returns an error if the user has chosen a word in a log that has named fields instead.
func (r *reader) checkWordChoices() error {
	hasChosen := r.wordChoices.duration != "" || r.wordChoices.node != ""
	if hasChosen && len(r.Searches) > 0 && r.Format != Nginx {
		return errors.New("--field can choose a word only in the lines of an nginx log: give the name of a field instead")
	}
	return nil
}

// unusedWordChoices returns the value of [Log].UnusedChoices.
func (r *reader) unusedWordChoices() (meanings []string) {
	c := &r.wordChoices
	if c.duration != "" && !c.sawDuration {
		meanings = append(meanings, "duration")
	}
	if (c.node == FirstWord && !c.sawNode) || (c.node == secondWord && len(c.secondAddresses) == 0) {
		meanings = append(meanings, "node")
	}
	return meanings
}

// applyWordChoices gives the first word of each shape, which is the one that is read, the value of the chosen word.
func (r *reader) applyWordChoices(words []nginxWord) {
	c := &r.wordChoices
	if i := firstBare(words, requestTime); i >= 0 && c.duration == longestWord {
		words[i].value = r.longestTime(words[i].value, words)
	}

	i := firstBare(words, upstreamAddr)
	if i < 0 || c.node != secondWord {
		return
	}
	if second := otherAddress(lastUpstream(words[i].value), words[i+1:]); second != "" {
		words[i].value = second
		if len(c.secondAddresses) < maxAddresses {
			c.secondAddresses[second] = true
		}
	}
}

// clearClientAddresses completes the choice of [secondWord] for the lines with only one address. That address is the
// node if only some clients come through a gateway, but it is the client's if the request reached no upstream. So
// it counts only if another line has it as its second address.
func (r *reader) clearClientAddresses() {
	nodes := r.wordChoices.secondAddresses
	if len(nodes) == 0 {
		return
	}
	for i := range r.Searches {
		if s := &r.Searches[i]; !nodes[r.names.Text(s.Node)] {
			s.Node = 0
		}
	}
}
