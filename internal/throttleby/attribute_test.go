package throttleby

import "testing"

func TestEveryRowIsComplete(t *testing.T) {
	for _, a := range All() {
		if a.Key == "" || a.Noun == "" || a.Plural == "" || a.Source == 0 || (a.single == nil) == (a.several == nil) {
			t.Fatalf("row %q needs a key, a noun with its plural, a source and exactly one function", a.Key)
		}
	}
}

// A cache that confused two principals would charge the searches of one to the other.
func TestPrincipalsDifferByEachAttribute(t *testing.T) {
	seen := []Principal{{}}
	for _, a := range All() {
		for _, name := range []string{"one", "two"} {
			p := a.Only(name)
			for _, other := range seen {
				if p.Equal(other) || p.CacheKey() == other.CacheKey() {
					t.Errorf("by %s: Equal or CacheKey confuses %+v with %+v", a.Key, p, other)
				}
			}
			if !p.Equal(a.Only(name)) || p.CacheKey() != a.Only(name).CacheKey() {
				t.Errorf("by %s: Equal or CacheKey tells %+v from itself", a.Key, p)
			}
			seen = append(seen, p)
		}
	}
}

func TestChargedNameIsFoundWithoutAllocating(t *testing.T) {
	p := Principal{User: "alice", Roles: []string{"analyst", "batch"}}
	for key, want := range map[string]string{"username": "alice", "role": "batch"} {
		got, visited := "", ""
		allocations := testing.AllocsPerRun(10, func() {
			a, _ := Lookup(key)
			got = a.Charged(p, func(names []string) string { return names[len(p.Roles)-1] })
			a.EachName(p, func(name string) { visited = name })
		})
		if got != want || visited != want || allocations != 0 {
			t.Errorf("by %s: charged %q, visited %q last, with %v allocations; want %q and none", key, got, visited, allocations, want)
		}
	}
}
