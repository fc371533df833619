package check

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/wlm"
)

// searchTraffic looks for the user name and roles of each search in the requests that this search
// sends to other nodes.
//
// A run can also scan all network traffic for names, but only if it chose names that occur nowhere
// else. This check works for any name, and is not confused by auto-tagging rules, which
// legitimately carry names to every node.
type searchTraffic struct {
	principals bool // Some search had a user or a role.
	inspected  bool // Such a search has sent a request to another node.
	found      Wire
	// unexcused describes the first user or role name that was found in an unexpected part of a
	// request. Two parts are expected, because OpenSearch itself sends names there: the principal
	// header, and the key of a shared bucket.
	unexcused string
}

// These are the two parts of a request in which OpenSearch itself sends a user's or role's name.
const inBucketKey, inPrincipalHeader = "the key of a shared bucket", "header " + wlm.PrincipalHeader

// scannedFields has the indexes of the fields of [wire.SearchRequest] in which the check looks for
// user and role names. These are all fields except integers and those listed below, which hold
// other text or are checked separately. A field that is added later is thus covered automatically.
var scannedFields = func() (indexes []int) {
	known := []string{"Headers", "Search", "Group", "Shards", "Query", "Context", "Service"}
	for field := range reflect.TypeFor[wire.SearchRequest]().Fields() {
		if zero := reflect.Zero(field.Type); !zero.CanInt() && !zero.CanUint() && !slices.Contains(known, field.Name) {
			indexes = append(indexes, field.Index[0])
		}
	}
	return indexes
}()

func (t *searchTraffic) inspect(s *modelSearch, to string, message any) {
	if s.principal.User == "" && len(s.principal.Roles) == 0 {
		return
	}
	t.inspected = true
	// Identifiers and the client's own query are not searched, because they can contain a short
	// name by chance.
	switch m := message.(type) {
	case *wire.SearchRequest:
		for _, i := range scannedFields {
			t.scan(s, to, "a shard request", reflect.ValueOf(m).Elem().Field(i))
		}
		for _, h := range m.Headers {
			opaqueID := wire.Header{Name: coordinator.HeaderOpaqueID, Value: m.Search}
			groupHeader := wire.Header{Name: coordinator.HeaderGroup, Value: m.Group}
			if h != opaqueID && h != groupHeader {
				t.scan(s, to, "header "+h.Name, reflect.ValueOf(h.Value))
			}
		}
	case *coordinator.RemoteRequest:
		t.inspectRemote(s, to, *m)
	case wlm.SharedRequest:
		parts := strings.SplitN(m.Bucket, ":", 3) // The key is "group:attribute:principal".
		name := parts[len(parts)-1]
		if unquoted, err := strconv.Unquote(name); err == nil && !utf8.ValidString(unquoted) {
			name = unquoted // A name that is not UTF-8 travels quoted.
		}
		t.scan(s, to, inBucketKey, reflect.ValueOf(name))
		m.Bucket, m.Permit, m.Node, m.Search = "", "", "", ""
		t.scan(s, to, "a request for a shared permit", reflect.ValueOf(m))
	}
}

// inspectRemote looks for a search's user name and roles in a request to a remote cluster. It first
// clears the fields that could contain a short name by chance.
func (t *searchTraffic) inspectRemote(s *modelSearch, to string, m coordinator.RemoteRequest) {
	if m.Shards != nil {
		t.inspect(s, to, m.Shards)
	}
	if whole := cmp.Or(m.Search, m.Locate); whole != nil {
		rest := *whole
		rest.ID, rest.OpaqueID, rest.Alias, rest.Index, rest.GroupHeader = "", "", "", "", ""
		rest.Query, rest.Preference, rest.Routing, rest.Service.Distribution = nil, "", "", ""
		m.Search = &rest
	}
	for _, h := range m.Headers {
		t.scan(s, to, "header "+h.Name, reflect.ValueOf(h.Value))
	}
	m.Name, m.Node, m.Shards, m.Locate, m.Headers = "", "", nil, nil, nil
	t.scan(s, to, "a request to a remote cluster", reflect.ValueOf(m))
}

func (t *searchTraffic) scan(s *modelSearch, to, where string, v reflect.Value) {
	texts := appendTexts(nil, v)
	if len(texts) == 0 {
		return
	}
	for _, name := range append([]string{s.principal.User}, s.principal.Roles...) {
		// Only the first word of the name is searched for. A message may have escaped the blanks,
		// commas and backslashes in a name, or have cut the name off there.
		words := strings.FieldsFunc(name, func(r rune) bool { return r <= ' ' || r == ',' || r == '\\' })
		hasFirstWord := func(text string) bool { return strings.Contains(text, words[0]) }
		if len(words) == 0 || !slices.ContainsFunc(texts, hasFirstWord) {
			continue
		}
		sighting := func() string {
			return fmt.Sprintf("the name %s in %s, from %s to %s, for search %q", name, where, s.node.node, to, s.name)
		}
		if t.found.Sightings == 0 || t.found.OnlyKeys && where != inBucketKey {
			t.found.First = sighting()
			t.found.OnlyKeys = where == inBucketKey
		}
		if t.unexcused == "" && where != inBucketKey && where != inPrincipalHeader {
			t.unexcused = sighting()
		}
		t.found.Sightings++
	}
}

// appendTexts appends every string and byte slice that can be reached from v, except the keys of maps and the
// elements of arrays. It uses reflection, so that fields which are added to a message later are covered too.
func appendTexts(texts []string, v reflect.Value) []string {
	switch v.Kind() {
	case reflect.String:
		if v.Len() > 0 {
			texts = append(texts, v.String())
		}
	case reflect.Pointer, reflect.Interface:
		texts = appendTexts(texts, v.Elem())
	case reflect.Struct:
		for i := range v.NumField() { // v.Fields would allocate, for every search.
			texts = appendTexts(texts, v.Field(i))
		}
	case reflect.Map:
		for entry := v.MapRange(); entry.Next(); {
			texts = appendTexts(texts, entry.Value())
		}
	case reflect.Slice:
		if v.Len() > 0 && v.Type().Elem().Kind() == reflect.Uint8 {
			return append(texts, string(v.Bytes()))
		}
		for i := range v.Len() {
			texts = appendTexts(texts, v.Index(i))
		}
	}
	return texts
}
