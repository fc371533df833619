package responses

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
)

// Difference is one way in which the simulator answers a request differently.
type Difference struct {
	Request         string
	Where           string // status, type, or a path such as answer.error.reason or counted.total_rejections
	Real, Simulated string // the two values as JSON, cut off after 300 bytes
}

func (d Difference) String() string {
	return fmt.Sprintf("%s\n    %s: %s\n    simulated: %s", d.Request, d.Where, d.Real, d.Simulated)
}

// Compare returns the differences between the answers of a real node and those of the
// simulator to the same requests. IDs, times, sizes and addresses may differ.
func Compare(real, simulated []Exchange) []Difference {
	var found []Difference
	for i := range real {
		r, s := &real[i], &simulated[i]
		add := func(where string, a, b any) {
			found = append(found, Difference{r.String(), where, short(a), short(b)})
		}
		if r.Status != s.Status { // With another status the rest differs too, so report only the status.
			add("status", []any{r.Status, r.Answer}, []any{s.Status, s.Answer})
			continue
		}
		if r.Type != s.Type {
			add("type", r.Type, s.Type)
		}
		if r.Documents {
			compare("found", gist(normal("", r.Answer)), gist(normal("", s.Answer)), add)
			continue
		}
		compare("answer", normal("", r.Answer), normal("", s.Answer), add)
		for _, name := range keysOfBoth(r.Counted, s.Counted) {
			if r.Counted[name] != s.Counted[name] {
				add("counted."+name, r.Counted[name], s.Counted[name])
			}
		}
	}
	return found
}

// gist replaces each error within a decoded response by the error's type. It modifies v, and returns it.
func gist(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key, value := range v {
			v[key] = gist(value)
			if key == "error" || key == "failures" {
				v[key] = typeOf(value)
			}
		}
	case []any:
		for i := range v {
			v[i] = gist(v[i])
		}
	}
	return v
}

// typeOf returns the type of an error. OpenSearch has two types for a parse error, x_content_parse_exception and
// parsing_exception, and typeOf returns the second for both.
func typeOf(err any) string {
	fields, _ := err.(map[string]any)
	return strings.Replace(fmt.Sprint(fields["type"]), "x_content_parse", "parsing", 1)
}

// keysOfBoth returns the keys that are in either map, sorted.
func keysOfBoth[V any](a, b map[string]V) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// absent stands for a field that one of two answers does not have. Its type makes it unequal to
// every decoded value.
var absent = json.RawMessage(`"absent"`)

func compare(path string, real, simulated any, add func(string, any, any)) {
	realFields, _ := real.(map[string]any)
	simulatedFields, _ := simulated.(map[string]any)
	realItems, _ := real.([]any)
	simulatedItems, _ := simulated.([]any)
	switch {
	case realFields != nil && simulatedFields != nil:
		for _, key := range keysOfBoth(realFields, simulatedFields) {
			compare(path+"."+key, fieldOf(realFields, key), fieldOf(simulatedFields, key), add)
		}
	case len(realItems) > 0 && len(realItems) == len(simulatedItems):
		for i := range realItems {
			compare(path, realItems[i], simulatedItems[i], add)
		}
	case !reflect.DeepEqual(real, simulated):
		add(path, real, simulated)
	}
}

func fieldOf(fields map[string]any, key string) any {
	if value, present := fields[key]; present {
		return value
	}
	return absent
}

// These patterns match the parts of a response that differ even between two runs of the same server.
var (
	varying = regexp.MustCompile(`^(took|.*_in_(millis|nanos|bytes)|.*_millis|.*_time|timestamp|` +
		`id|version|term|total_.*|create_weight|fetch|query|current_usage|completed)$`)
	scrolls = regexp.MustCompile(`^[A-Za-z0-9_=-]{40,}$`)
	ids     = regexp.MustCompile(`[A-Za-z0-9_-]{20,}`)
	created = regexp.MustCompile(`^[0-9]{13}$`)
	address = regexp.MustCompile(`127\.0\.0\.1:[0-9]+`)
	tasks   = regexp.MustCompile(`\bID:[0-9]+\b`)
	methods = regexp.MustCompile(`allowed: \[.*\]`)
	numbers = regexp.MustCompile(`\b[0-9][0-9.:]*(E-[0-9]+|ms|s|micros|[kmg]?b)?\b`)
	spaces  = regexp.MustCompile(` +`)
)

// normal returns a copy of a decoded response in which placeholders replace the values that differ from run to run,
// such as IDs and times. key is the name of the field that holds v, or "" for the whole response.
func normal(key string, v any) any {
	switch v := v.(type) {
	case map[string]any:
		all := map[string]any{}
		for key, value := range v {
			all[withoutIDs(key)] = normal(key, value)
		}
		return all
	case []any:
		all := make([]any, len(v))
		for i := range v {
			all[i] = normal(key, v[i])
		}
		return all
	case json.Number:
		if varying.MatchString(key) {
			return "a number"
		}
		// Compare scores to four decimals only, because Lucene rounds differently from the simulator.
		if f, err := v.Float64(); err == nil && strings.HasSuffix(key, "_score") {
			return fmt.Sprintf("%.4f", f)
		}
		return v.String()
	case string:
		if key == "" { // The whole response is text, such as a _cat table.
			v = spaces.ReplaceAllString(numbers.ReplaceAllString(v, "N"), " ")
		}
		if strings.HasSuffix(key, "_USAGE") || key == "TOTAL_COMPLETIONS" {
			return "a number"
		}
		v = methods.ReplaceAllStringFunc(v, sorted)
		v = scrolls.ReplaceAllString(created.ReplaceAllString(v, "TIME"), "ID")
		return withoutIDs(address.ReplaceAllString(v, "ADDRESS"))
	}
	return v
}

// sorted sorts the words of a list such as "allowed: [GET, POST]", because OpenSearch lists the methods in no fixed
// order.
func sorted(list string) string {
	words := strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune("[], ", r) })
	slices.Sort(words)
	return strings.Join(words, " ")
}

// withoutIDs replaces the random IDs in a text, which have 20 or 22 characters, with letters
// of both cases.
func withoutIDs(text string) string {
	text = ids.ReplaceAllStringFunc(text, func(word string) string {
		if len(word) != 20 && len(word) != 22 || word == strings.ToLower(word) || word == strings.ToUpper(word) {
			return word
		}
		return "ID"
	})
	return tasks.ReplaceAllString(text, "ID:N")
}

func short(v any) string {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return err.Error()
	}
	line := strings.TrimSpace(text.String())
	if len(line) > 300 {
		line = line[:300] + "…"
	}
	return line
}
