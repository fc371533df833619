package check

import (
	"encoding/json"
	"strconv"
)

// List is an immutable list of strings. Unlike a slice, it can be compared with ==. The zero value is
// empty. In JSON it is an array.
type List struct {
	quoted string // the items as Go string literals, one after the other
}

// ListOf returns a list of the items.
func ListOf(items ...string) List {
	var quoted []byte
	for _, item := range items {
		quoted = strconv.AppendQuote(quoted, item)
	}
	return List{string(quoted)}
}

// Items returns the items in order, or nil if there are none.
func (l List) Items() (items []string) {
	for rest := l.quoted; rest != ""; {
		// Neither call can fail, because ListOf has written the literals.
		literal, _ := strconv.QuotedPrefix(rest)
		item, _ := strconv.Unquote(literal)
		items = append(items, item)
		rest = rest[len(literal):]
	}
	return items
}

// MarshalJSON implements [json.Marshaler].
func (l List) MarshalJSON() ([]byte, error) { return json.Marshal(l.Items()) }

// UnmarshalJSON implements [json.Unmarshaler].
func (l *List) UnmarshalJSON(text []byte) error {
	var items []string
	if err := json.Unmarshal(text, &items); err != nil {
		return err
	}
	*l = ListOf(items...)
	return nil
}
