package responses_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// compared returns the part of an outcome that must match.
func (o outcome) compared() string {
	return fmt.Sprint(o.Status, " ", comparedBody(o.Response), " ", o.Counters, " ", o.Searches, " ", o.Tasks, " ", o.Holds)
}

func comparedBody(text json.RawMessage) string {
	var body struct {
		Error        json.RawMessage
		Responses    []json.RawMessage
		Shards       *struct{ Failed int } `json:"_shards"`
		TimedOut     bool                  `json:"timed_out"`
		Groups       []json.RawMessage     `json:"workload_groups"`
		Mode         string                `json:"resiliency_mode"`
		Rules        []comparedRule
		Nodes        json.RawMessage `json:"_nodes"`
		Acknowledged *bool
		comparedRule
	}
	var table string
	switch {
	case len(text) == 0:
		return ""
	case json.Unmarshal(text, &table) == nil:
		return comparedTable(table)
	case json.Unmarshal(text, &body) != nil: // not an object
		return sortedJSON(text)
	}

	var parts []string
	switch {
	case bytes.HasPrefix(body.Error, []byte("{")):
		return comparedError(body.Error)
	case body.Responses != nil:
		for _, item := range body.Responses {
			var o outcome
			_ = json.Unmarshal(item, &o) // an item without a status differs anyway
			parts = append(parts, fmt.Sprint(o.Status, " ", comparedBody(item)))
		}
	case body.Shards != nil:
		return fmt.Sprint(body.Shards.Failed, " shards failed, timed out: ", body.TimedOut)
	case body.Groups != nil:
		for _, group := range body.Groups {
			parts = append(parts, comparedBody(group))
		}
		slices.Sort(parts)
	case body.Mode != "":
		return jsonTokens(text, "_id", "updated_at")
	case body.Rules != nil:
		for _, rule := range body.Rules {
			parts = append(parts, rule.text())
		}
		slices.Sort(parts)
	case body.Description != "":
		return body.text()
	case body.Nodes != nil:
		return sortedJSON(usageFigure.ReplaceAll(text, []byte(`"current_usage":0`)))
	case body.Acknowledged != nil:
		return fmt.Sprint("acknowledged: ", *body.Acknowledged)
	default:
		return ""
	}
	return "[" + strings.Join(parts, ", ") + "]"
}

// comparedRule has the fields of a rule other than its ID and its time.
type comparedRule struct {
	Description string
	Group       string   `json:"workload_group"`
	Indices     []string `json:"index_pattern"`
	Principal   struct{ Username, Role []string }
}

func (r comparedRule) text() string {
	for _, values := range [][]string{r.Indices, r.Principal.Username, r.Principal.Role} {
		slices.Sort(values)
	}
	return fmt.Sprintf("%q", r)
}

var (
	usageFigure = regexp.MustCompile(`"current_usage":[^,}]+`)
	// usageCell matches a cell of _list/wlm_stats that is a usage figure, as no other cell has a decimal point.
	usageCell = regexp.MustCompile(`\d+\.\d+(E-\d+)?`)
	// unsettledEnd matches the end of a reason that has Java's identity hashes, or is in their order.
	unsettledEnd = regexp.MustCompile(`(has rules with ids|Allowed fields are).*`)
	// position matches a place in a request's body. The recordings do not have the blanks that their client sent.
	position = regexp.MustCompile(`^\[\d+:\d+\] `)
)

// comparedTable returns the cells of a text table. Their padding depends on the length of IDs.
func comparedTable(table string) string {
	var rows []string
	for line := range strings.Lines(usageCell.ReplaceAllString(table, "usage")) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	return strings.Join(rows, "\n")
}

// sortedJSON returns a JSON value with the fields of its objects sorted. Of a repeated key, it keeps the last value.
func sortedJSON(text json.RawMessage) string {
	var value any
	if json.Unmarshal(text, &value) != nil {
		return string(text)
	}
	return fmt.Sprint(value)
}

// comparedError omits what depends on timing: the phase in which a running search was cancelled, and the
// statistics of a full pool.
func comparedError(text json.RawMessage) string {
	var e struct{ Type, Reason string }
	switch err := json.Unmarshal(text, &e); {
	case err != nil:
		return string(text)
	case bytes.Contains(text, []byte("cancelled")) && !strings.Contains(e.Reason, "while waiting"):
		return "cancelled"
	case e.Type == "rejected_execution_exception" && !strings.HasPrefix(e.Reason, "Request throttled"):
		return e.Type + ": full pool"
	}
	return e.Type + ": " + position.ReplaceAllString(unsettledEnd.ReplaceAllString(e.Reason, "$1"), "[position] ")
}

// jsonTokens returns a JSON value in a form that keeps the order of fields and tells 1 from 1.0,
// without the scalar fields that have the omitted names.
func jsonTokens(text json.RawMessage, omitted ...string) string {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var tokens []string
	for token, err := decoder.Token(); err == nil; token, err = decoder.Token() {
		switch v := token.(type) {
		case string:
			if slices.Contains(omitted, v) {
				_, _ = decoder.Token()
				continue
			}
			token = fmt.Sprintf("%q", v)
		case json.Number:
			if f, err := v.Float64(); err == nil && strings.ContainsAny(v.String(), ".eE") {
				token = fmt.Sprintf("%gf", f)
			}
		}
		tokens = append(tokens, fmt.Sprint(token))
	}
	return strings.Join(tokens, " ")
}
