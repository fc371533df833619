package node

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"
)

func encodingWith[Entry any]() string {
	return encodingOf(reflect.TypeFor[struct{ Entries []*Entry }](), "")
}

type limit struct {
	Max int `json:"max"`
}

type tree struct{ Children []tree }

func TestEncodingChangesWithEveryStoredField(t *testing.T) {
	seen := map[string]string{}
	for name, encoding := range map[string]string{
		"the original": encodingWith[limit](),
		"an added field that is omitted": encodingWith[struct {
			Max int `json:"max"`
			Min int `json:"min,omitempty"`
		}](),
		"another key": encodingWith[struct {
			Max int `json:"most"`
		}](),
		"another option": encodingWith[struct {
			Max int `json:"max,omitempty"`
		}](),
		"another type": encodingWith[struct {
			Max *int `json:"max"`
		}](),
		"in a map":             encodingWith[map[string]limit](),
		"another type in it":   encodingWith[map[string]tree](),
		"embedded":             encodingWith[struct{ limit }](),
		"another one embedded": encodingWith[struct{ tree }](),
		"another encoder":      encodingOf(reflect.TypeFor[struct{ Entries []*limit }](), "other digest"),
	} {
		require.NotContains(t, seen, encoding, name)
		seen[encoding] = name
	}
}

func TestEncodingIgnoresFieldsThatAreNotStored(t *testing.T) {
	type cached struct {
		Max  int `json:"max"`
		Hits int `json:"-"`
		_    string
	}
	require.Equal(t, encodingWith[limit](), encodingWith[cached]())
}

// Otherwise the encoding would not notice a changed encoder.
func TestSampleIsDecoded(t *testing.T) {
	require.Regexp(t, `^[0-9a-f]{12}$`, sampleDigest())
}
