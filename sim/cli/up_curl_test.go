package cli

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPrintedCurlCommandOnWindows(t *testing.T) {
	require.Equal(t, "curl.exe", curlTrusting("windows", ""))
	require.Equal(t, "curl.exe --ssl-revoke-best-effort --cacert ca.pem", curlTrusting("windows", "ca.pem"))
}
