package cli

import "github.com/wlmsim/wlmsim/sim/result"

// curlTrusting returns the start of a curl command for the operating system goos. Unless ca is "", the command
// trusts the CA certificate in that file.
//
// Windows needs two changes. The program is curl.exe, because in PowerShell curl is an alias of Invoke-WebRequest.
// And --ssl-revoke-best-effort is added, because curl.exe otherwise rejects a CA that has no revocation list, such
// as the CA that --secure generates.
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
