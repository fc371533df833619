package result

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// Value is one observed value and its name. It is a bool, an int, a float64 or a string.
type Value struct {
	Name  string
	Value any
}

// Observed has the values that an exploration observed in one schedule, in the order of the scenario file. In JSON
// it is one object.
type Observed []Value

// String returns the values in one line, such as "first 200, second 429".
func (o Observed) String() string {
	var parts []string
	for _, v := range o {
		parts = append(parts, fmt.Sprintf("%s %v", v.Name, v.Value))
	}
	return safetext.Line(strings.Join(parts, ", "))
}

// MarshalJSON implements [json.Marshaler].
func (o Observed) MarshalJSON() ([]byte, error) {
	b := []byte{'{'}
	for i, v := range o {
		if i > 0 {
			b = append(b, ',')
		}
		name, _ := json.Marshal(v.Name) // a string never fails
		value, err := json.Marshal(v.Value)
		if err != nil {
			return nil, err
		}
		b = append(append(append(b, name...), ':'), value...)
	}
	return append(b, '}'), nil
}

// UnmarshalJSON implements [json.Unmarshaler].
func (o *Observed) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if t, err := d.Token(); err != nil || t != json.Delim('{') {
		return fmt.Errorf("observed values %.50q: want an object", text)
	}
	*o = Observed{}
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return err
		}
		value, err := d.Token()
		if err != nil {
			return err
		}
		if n, ok := value.(json.Number); ok {
			value, err = number(n)
		}
		if _, nested := value.(json.Delim); nested || value == nil || err != nil {
			return fmt.Errorf("observed value %v: want a number, string or boolean", name)
		}
		*o = append(*o, Value{name.(string), value})
	}
	return nil
}

// number returns n as an int if it is an integer, and otherwise as a float64.
func number(n json.Number) (any, error) {
	if i, err := n.Int64(); err == nil {
		return int(i), nil
	}
	return n.Float64()
}
