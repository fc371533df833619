package holders

import (
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
)

// maxListed is the most names or ranges of nodes that a description lists.
const maxListed = 4

// quantity returns "all", "most" or "some" for a fraction that is above 0.
func quantity(share float64) string {
	switch {
	case share >= 1:
		return "all"
	case share > 0.5:
		return "most"
	}
	return "some"
}

// qualified puts "mostly" or "partly" before a text that is true of the given fraction of the permits. It leaves
// the text as it is if the fraction is close to 1.
func qualified(text string, share float64) string {
	switch {
	case share > 1-notable:
		return text
	case share > 0.5:
		return "mostly " + text
	}
	return "partly " + text
}

// sentenceFor returns a sentence such as "For most of these 429s, <fact>." share is the fraction of the 429s for
// which the fact was true. The result is "" if fact is "".
func (about topic) sentenceFor(share float64, fact string) string {
	these := "these 429s, "
	if about.queued {
		these = "these waits, "
	}
	switch {
	case fact == "":
		return ""
	case share > 1-notable:
		return "At the time of " + these + fact + "."
	}
	return "For " + quantity(share) + " of " + these + fact + "."
}

// paragraph joins sentences, and skips the empty ones.
func paragraph(sentences ...string) string {
	return strings.Join(slices.DeleteFunc(sentences, func(s string) bool { return s == "" }), " ")
}

// capitalized converts the first letter of a text to upper case. The text must begin with an ASCII word of this
// package, and not with a name that a user has chosen.
func capitalized(text string) string { return strings.ToUpper(text[:1]) + text[1:] }

// label returns a holder's kind and name, such as `load "burst"` or `search "first"`.
func label(holder string) string {
	if holder == OtherHolder {
		return holder
	}
	if id, isStep := strings.CutPrefix(holder, StepPrefix); isStep {
		return "search " + strconv.Quote(id)
	}
	return "load " + strconv.Quote(holder)
}

// listHolders is like [listNames] for the labels of some holders.
func listHolders(holders []string) string {
	labels := make([]string, len(holders))
	for i, holder := range holders {
		labels[i] = label(holder)
	}
	return listNames(labels)
}

// listNames returns a text such as "a, b and c", or "a, b, c and 5 others".
func listNames(names []string) string {
	if len(names) > maxListed {
		return strings.Join(names[:maxListed-1], ", ") + " and " + english.Count(len(names)-maxListed+1, "other")
	}
	return english.Enumerate(names)
}

// listNodes returns a text such as "c1 and d1..d3" for nodes that are in natural order.
func listNodes(nodes []string) string {
	var parts []string
	for from, i := 0, 1; i <= len(nodes); i++ {
		prefix, number := splitNode(nodes[i-1])
		if i < len(nodes) && nodes[i] == prefix+strconv.Itoa(number+1) {
			continue
		}
		if i-from > 2 {
			parts = append(parts, nodes[from]+".."+nodes[i-1])
		} else {
			parts = append(parts, nodes[from:i]...)
		}
		from = i
	}
	if len(parts) > maxListed {
		return english.Count(len(nodes), "node")
	}
	return listNames(parts)
}

// splitNode splits a name such as d12 into its prefix and its number.
func splitNode(name string) (prefix string, number int) {
	prefix = strings.TrimRight(name, "0123456789")
	number, _ = strconv.Atoi(name[len(prefix):]) // A name without digits has the number 0.
	return prefix, number
}
