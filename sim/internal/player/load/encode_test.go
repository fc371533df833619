package load_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// change gives a field another value than its default.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer: // A pointer to false or 0 differs from an omitted key.
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.String:
		v.SetString("other")
	case reflect.Bool:
		v.SetBool(true)
	default:
		v.Set(reflect.ValueOf(3).Convert(v.Type()))
	}
}

// A key that an encoder leaves out is accepted, and then silently does nothing.
func TestEveryKeyOfASearchChangesItsRequest(t *testing.T) {
	appliedByPlayer := []string{"Named", "User", "Group", "PageOf", "Pit", "Unread", "Hold"}
	for _, c := range []struct {
		encoder  string
		searches int
		invalid  []string // the fields that validation rejects in such a request
	}{
		{"EncodeSearch", 0, []string{"MaxConcurrent"}},
		{"encodeMultiSearch", 2, []string{"Scroll", "Lookups", "LookupDepth"}},
	} {
		plain := scenario.Search{Size: new(scenario.DefaultSize), Searches: c.searches, Lookups: []string{"a", "b"}}
		for field := range reflect.TypeFor[scenario.Search]().Fields() {
			if slices.Contains(appliedByPlayer, field.Name) || slices.Contains(c.invalid, field.Name) {
				continue
			}
			changed := plain
			change(reflect.ValueOf(&changed).Elem().FieldByIndex(field.Index))
			assert.NotEqual(t, load.EncodeSearch(&plain, ""), load.EncodeSearch(&changed, ""),
				"encode %s in %s; or reject it in check_steps.go, and list it here", field.Name, c.encoder)
		}
	}
}

// A live load sends what Encode returns, and a simulated one what Decoded returns.
func TestEveryKeyThatALoadSharesWithASearchChangesBothRequests(t *testing.T) {
	f, err := scenario.Parse("f.yaml", []byte("load: {l: {burst: 1}}"))
	require.NoError(t, err)
	f = f.Filled()
	requestOf := func(spec scenario.Load) *load.Request {
		p := load.NewPlan(f, &spec, 1)
		first, _ := p.Next()
		return new(p.Request(first, 0))
	}
	// The plan chooses the user, the caller passes the group, and a multi-search is never decoded.
	notCopied := []string{"User", "Group", "Searches", "MaxConcurrent"}
	plain := requestOf(f.Load[0])
	for field := range reflect.TypeFor[scenario.Search]().Fields() {
		spec := f.Load[0]
		shared := reflect.ValueOf(&spec).Elem().FieldByName(field.Name)
		if shared.IsValid() && !slices.Contains(notCopied, field.Name) {
			change(shared)
			changed := requestOf(spec)
			assert.NotEqual(t, plain.Encode(""), changed.Encode(""), "copy %s in Request.Encode", field.Name)
			assert.NotEqual(t, plain.Decoded(""), changed.Decoded(""), "copy %s in Request.Decoded", field.Name)
		}
	}
}

func TestMultiSearchOfALoadHasItsSizeAndConcurrency(t *testing.T) {
	f, err := scenario.Parse("f.yaml", []byte("load: {l: {burst: 1, searches: 3, max_concurrent: 2}}"))
	require.NoError(t, err)
	f = f.Filled()
	p := load.NewPlan(f, &f.Load[0], 1)
	first, _ := p.Next()
	m := new(p.Request(first, 0)).Encode("")
	require.Equal(t, "/_msearch?max_concurrent_searches=2", m.Path)
	require.Equal(t, 2*3, strings.Count(m.Body, "\n"), "a header and a body for each search")
}
