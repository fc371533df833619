package testenv

import "testing"

func TestSeedsRepeatUnlessNothingFixesThem(t *testing.T) {
	// first returns the first number that this test would get in a new process with these variables.
	first := func(startup, rapid string) uint64 {
		t.Setenv(seedVariable, startup)
		t.Setenv(rapidSeedVariable, rapid)
		seedCalls.Delete(t)
		return Seed(t)
	}
	for _, row := range []struct {
		name      string
		a, b      uint64
		wantEqual bool
	}{
		{"one SEED", first("7", "17"), first("7", ""), true},
		{"two SEEDs", first("7", "17"), first("8", "17"), false},
		{"random schedules and one RAPID_SEED", first("random", "17"), first("random", "17"), true},
		{"random schedules and two RAPID_SEEDs", first("random", "17"), first("random", "18"), false},
		{"random schedules alone", first("random", ""), first("random", ""), false},
	} {
		if (row.a == row.b) != row.wantEqual {
			t.Errorf("%s: got the seeds %d and %d, want equal: %v", row.name, row.a, row.b, row.wantEqual)
		}
	}
}
