package live

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCertificateLeavesOutAHostNameThatIsNotASCII(t *testing.T) {
	namesOf := func(host string) []string { return ownNames(func() (string, error) { return host, nil }) }
	require.NotContains(t, namesOf("büro-pc"), "büro-pc")
	require.NotContains(t, namesOf("b\xfcro"), "b\xfcro")
	require.Contains(t, namesOf("büro-pc"), "localhost")
	require.Contains(t, namesOf("Office_PC"), "Office_PC")
}
