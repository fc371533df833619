package responses_test

import (
	"testing"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	m.Run()
}
