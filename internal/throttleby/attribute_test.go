package throttleby

import "testing"

func TestEveryRowIsComplete(t *testing.T) {
	for _, a := range All() {
		if a.Key == "" || a.Noun == "" || (a.single == nil) == (a.several == nil) {
			t.Fatalf("row %q needs a key, a noun and exactly one function", a.Key)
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
