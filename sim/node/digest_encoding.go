package node

import (
	"crypto/sha256"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// This file tells cluster states apart without sending them. Nodes compare digests with
// their leader, and wlmsim ctl status compares those of all nodes. [DigestOf] returns a digest, and
// [StateEncoding] tells which builds have comparable ones. Neither is ever stored.

// StateEncoding identifies how this build encodes states. Only digests of the same encoding can be compared: if a
// build's groups have one more field, its digests differ even after the same commands.
//
// The value is derived from the code, so a patch to the encoding changes it without anyone raising a version
// number. It hashes the state's types, which reveals a changed field, even one that is usually omitted. It also
// hashes the digest of a sample state, which reveals a changed encoder. It deliberately does not cover
// [cluster.Apply]: if two builds apply a command differently, their states have really diverged.
func StateEncoding() string { return encodingOf(reflect.TypeFor[cluster.State](), sampleDigest()) }

// encodingOf hashes the types of the state's fields, and the sample's digest. It visits the fields itself, because
// they are encoded although they are unexported, and [describeType] would skip them.
func encodingOf(state reflect.Type, sampleDigest string) string {
	hash := sha256.New()
	for field := range state.Fields() {
		describeType(hash, field.Type, nil)
	}
	fmt.Fprint(hash, sampleDigest)
	return fmt.Sprintf("%.6x", hash.Sum(nil))
}

// describeType writes what the JSON of a type depends on. enclosing has the types whose description is in progress.
// Without it, a recursive type would be described forever.
func describeType(w io.Writer, t reflect.Type, enclosing []reflect.Type) {
	if depth := slices.Index(enclosing, t); depth >= 0 {
		fmt.Fprintf(w, "enclosing %d;", depth)
		return
	}
	enclosing = append(enclosing, t)
	fmt.Fprintf(w, "%s(", t.Kind())
	switch t.Kind() {
	case reflect.Map:
		describeType(w, t.Key(), enclosing)
		describeType(w, t.Elem(), enclosing)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		describeType(w, t.Elem(), enclosing)
	case reflect.Struct:
		for field := range t.Fields() {
			if tag := field.Tag.Get("json"); tag != "-" && (field.IsExported() || field.Anonymous) {
				fmt.Fprintf(w, "%s %q ", field.Name, tag)
				describeType(w, field.Type, enclosing)
			}
		}
	}
	fmt.Fprint(w, ");")
}

// sample is a snapshot with a value of each stored type. It need not be updated when those types change.
const sample = `
{"format":1,"kind":"state","body":{"version":1,"trouble":{"id":"t","kind":"slow","share":0.5,"takes":1000000}}}
{"format":1,"kind":"settings","body":{"persistent":{"a":"1"},"transient":{"b":"<é>"}}}
{"format":1,"kind":"group","body":{"_id":"g","name":"n","resiliency_mode":"soft","resource_limits":{"cpu":1e-7},
  "settings":{"a":"1"},"throttling":{"by":"role","node_limit":1},"updated_at":1}}
{"format":1,"kind":"rule","body":{"id":"r","workload_group":"g","index_pattern":["i*"]}}
{"format":1,"kind":"index","body":{"name":"i","service_time":{"distribution":"lognormal","p50":1000000},
  "shard_nodes":["m1"],"aliases":{"a":{"write":true}}}}
{"format":1,"kind":"node","body":{"name":"m1","id":"x","roles":["data"]}}
{"format":1,"kind":"end","body":{"records":6}}
`

// sampleDigest returns the digest of the sample, or why this build cannot decode it.
func sampleDigest() string {
	state, err := cluster.DecodeState(strings.NewReader(sample))
	if err != nil {
		return err.Error()
	}
	return DigestOf(state)
}
