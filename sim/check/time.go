package check

import (
	"encoding/json"
	"math"
	"time"
)

// Time is an optional time in a run. Unlike a pointer, it compares by value. The zero value means that
// there is no time. In JSON it is a number of seconds.
type Time struct {
	Elapsed time.Duration
	Valid   bool
}

// MarshalJSON implements [json.Marshaler].
func (t Time) MarshalJSON() ([]byte, error) {
	if !t.Valid {
		return []byte("null"), nil
	}
	// Duration.Seconds rounds twice, which turns 1.118s into 1.1179999999999999.
	return json.Marshal(float64(t.Elapsed) / float64(time.Second))
}

// UnmarshalJSON implements [json.Unmarshaler].
func (t *Time) UnmarshalJSON(text []byte) error {
	var seconds *float64
	if err := json.Unmarshal(text, &seconds); err != nil {
		return err
	}
	if seconds != nil {
		*t = Time{Elapsed: time.Duration(math.Round(*seconds * float64(time.Second))), Valid: true}
	}
	return nil
}
