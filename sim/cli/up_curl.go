package cli

import "github.com/wlmsim/wlmsim/sim/result"

// curlTrusting returns how to call curl on an operating system, so that it trusts the CA certificate in the
// file ca, unless that is "".
//
// In Windows PowerShell, curl is an alias of Invoke-WebRequest. Windows' own curl.exe by default rejects a CA
// that has no revocation list, such as that of --secure.
func curlTrusting(goos, ca string) string {
	program, trust := "curl", " --cacert "
	if goos == "windows" {
		program, trust = "curl.exe", " --ssl-revoke-best-effort --cacert "
	}
	if ca == "" {
		return program
	}
	return program + trust + result.Quoted(ca)
}
