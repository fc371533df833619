package testenv

import (
	"os"
	"testing"
)

func TestOnlyTheVariablesOfFlagsAreUnset(t *testing.T) {
	isKept := map[string]bool{
		"WLMSIM_CONTROL": false, "WLMSIM_GOSSIP_KEY": false,
		"WLMSIM_SOAK": true, seedVariable: true, explicitVariable: true, rapidSeedVariable: true,
	}
	for name := range isKept {
		t.Setenv(name, "1")
	}
	UnsetFlagVariables()
	for name, want := range isKept {
		if _, got := os.LookupEnv(name); got != want {
			t.Errorf("%s is set: got %v, want %v", name, got, want)
		}
	}
}
