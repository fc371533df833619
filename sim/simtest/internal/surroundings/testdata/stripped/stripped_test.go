package stripped

import (
	"debug/elf"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// linked is set with -ldflags.
var linked = "nothing"

func TestMain(m *testing.M) { interleave.Main(m) }

func TestBinary(t *testing.T) {
	binary, err := elf.Open(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	stripped := true
	for _, section := range binary.Sections {
		if section.Name == ".symtab" || strings.HasSuffix(section.Name, "debug_info") {
			stripped = false
		}
	}
	t.Logf("stripped: %t, linked: %s", stripped, linked)
}

func TestLostUpdate(t *testing.T) {
	interleave.Test(t, interleave.Options{}, func(t testing.TB) {
		var n atomic.Int32
		done := make(chan bool)
		increment := func() {
			n.Store(n.Load() + 1)
			done <- true
		}
		go increment()
		go increment()
		<-done
		<-done
		if n.Load() != 2 {
			t.Error("an update is lost")
		}
	})
}
