package limitersuite

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// testCase is a series of moments, which spaces separate. The words of one moment are joined by "+", and happen
// concurrently. A moment that ends in "*3" happens three times. [driver.act] has the meaning of each word.
//
// Only the default schedule is used until the moment "race". The updates with which a case begins are applied
// before the plugin starts.
type testCase string

const raceMoment = "race"

var (
	validWord = regexp.MustCompile(`^((search|other|stale|cancelled|deadline)(:\w+)?|(end|cancel|abort)(:last)?|` +
		`wait:\d{1,4}(ms|s|m|h)|limit:\d{1,4}|by:(group|username|role)|` +
		`lag|crash|timer|slow_timer|timeout|shared|create|delete|touch|enable|disable)$`)
	validCount = regexp.MustCompile(`^[^*]*(\*\d{1,4})?$`)
)

func (c testCase) moments() []string { return strings.Fields(string(c)) }

func (c testCase) races() bool { return slices.Contains(c.moments(), raceMoment) }

// racesAtStop reports whether the race of a case is that of the plugin's goroutines when the node stops. That race is
// much the same after any case, so no other case spends schedules on it.
func (c testCase) racesAtStop() bool { return strings.HasSuffix(string(c), raceMoment) }

// validate checks a case that the user has given.
func (c testCase) validate() error {
	for _, moment := range c.moments() {
		words, _ := parseMoment(moment)
		unknown := slices.ContainsFunc(words, func(word string) bool { return !validWord.MatchString(word) })
		if moment != raceMoment && (unknown || !validCount.MatchString(moment)) {
			return fmt.Errorf("%s has the unknown step %q: copy the replay command of a failure, or unset the variable", CaseVariable, moment)
		}
	}
	return nil
}

// smaller returns the cases that lack a moment of c, a word of a moment or half of its repetitions, and those
// with a lower limit. The last ones are [testCase.lessConcurrent].
func (c testCase) smaller() (cases []testCase) {
	moments := c.moments()
	for i, moment := range moments {
		replace := func(with ...string) {
			cases = append(cases, testCase(strings.Join(slices.Concat(moments[:i], with, moments[i+1:]), " ")))
		}
		if len(moments) > 1 {
			replace()
		}
		if limit, err := strconv.Atoi(strings.TrimPrefix(moment, "limit:")); err == nil && limit > 1 {
			replace(fmt.Sprint("limit:", limit*2/3))
		}
		words, times := parseMoment(moment)
		if times > 1 {
			replace(fmt.Sprint(strings.Join(words, "+"), "*", times/2))
		}
		if len(words) > 1 && times == 1 {
			for j := range words {
				replace(strings.Join(slices.Concat(words[:j], words[j+1:]), "+"))
			}
		}
	}
	return append(cases, c.lessConcurrent()...)
}

// lessConcurrent returns the cases in which one word of the race happens before the race. If a bug needs only a
// certain order of the words, shrinking thus ends without a race: "race a+b" becomes "b race a", and then "b a".
func (c testCase) lessConcurrent() (cases []testCase) {
	moments := c.moments()
	race := slices.Index(moments, raceMoment)
	if race < 0 || race == len(moments)-1 {
		return nil
	}
	words, times := parseMoment(moments[race+1])
	if len(words) == 1 || times > 1 {
		return nil
	}
	for i, word := range words {
		others := strings.Join(slices.Concat(words[:i], words[i+1:]), "+")
		reordered := slices.Concat(moments[:race], []string{word, raceMoment, others}, moments[race+2:])
		cases = append(cases, testCase(strings.Join(reordered, " ")))
	}
	return cases
}

// parseMoment splits a moment such as "search+end*300" into its words and its number of repetitions.
func parseMoment(moment string) (words []string, times int) {
	joined, count, _ := strings.Cut(moment, "*")
	times, _ = strconv.Atoi(cmp.Or(count, "1")) // [testCase.validate] reports a count that is no number.
	return strings.Split(joined, "+"), times
}
