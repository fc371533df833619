package cli

import (
	"net/url"
	"runtime"
	"strings"

	"github.com/spf13/pflag"

	"github.com/wlmsim/wlmsim/internal/shellsyntax"
	"github.com/wlmsim/wlmsim/internal/urlsecret"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// targetOf returns the flags that a suggested ctl command needs to reach the same cluster as the running command.
// They include flags that came from environment variables, since the user may paste the suggestion into another
// terminal. They never include a password. Nor do they include the user of an address, which may be a token. If the
// user has typed either, a placeholder shows where to type it again.
func (f *ctlFlags) targetOf(flags *pflag.FlagSet) control.Target {
	address := ""
	if flags.Changed("control") {
		address, _ = cutLogin(f.address)
	}
	return f.targetAt(address, flags)
}

// targetAt is like [ctlFlags.targetOf], but with another address for --control. If that is "", it omits the flag.
func (f *ctlFlags) targetAt(address string, flags *pflag.FlagSet) control.Target {
	var words []string
	_, userInAddress := cutLogin(f.address)
	if address != "" {
		words = append(words, "--control", urlsecret.MaskWhole(address))
	}
	if f.secure != "" {
		words = append(words, "--secure", f.secure)
	}
	if f.ca != "" {
		words = append(words, "--tls-ca", f.ca)
	}

	logsInWithFlags := f.password != "" || f.secure != ""
	if logsInWithFlags && flags.Changed("user") {
		words = append(words, "--user", f.user)
	} else if !logsInWithFlags && userInAddress != "" {
		words = append(words, "--user", "YOUR_USER")
	}
	if f.hasTypedPassword(flags) {
		words = append(words, "--password", "YOUR_PASSWORD")
	}
	return control.Target(shellsyntax.Join(runtime.GOOS, words...))
}

// hasTypedPassword reports whether ctl logs in with a password that was typed, in --password or in the address.
// Only then does a suggested command need a placeholder. It finds any other password by itself, in WLMSIM_PASSWORD
// or in the --secure directory, and a placeholder would override that password.
func (f *ctlFlags) hasTypedPassword(flags *pflag.FlagSet) bool {
	if f.password != "" {
		return onCommandLine(flags.Lookup("password"))
	}
	_, userInAddress := cutLogin(f.address)
	return f.secure == "" && userInAddress != ""
}

// cutLogin removes the user and the password from an address such as https://alice:secret@host:9290, and also
// returns the user. A login without a password is a token, so it gives no user. The address need not be valid.
func cutLogin(address string) (withoutLogin, user string) {
	at := strings.LastIndex(address, "@")
	if at < 0 {
		return address, ""
	}
	login, withoutLogin := address[:at], address[at+1:]
	if _, query, _ := strings.Cut(login, "?"); strings.Contains(query, "=") {
		return urlsecret.Masked, "" // The "@" may be part of a parameter's value, so the rest may be secret too.
	}
	for _, scheme := range []string{"http://", "https://"} {
		if strings.HasPrefix(strings.ToLower(login), scheme) {
			login, withoutLogin = login[len(scheme):], scheme+withoutLogin
			break
		}
	}
	user, password, _ := strings.Cut(login, ":")
	if password == "" {
		return withoutLogin, ""
	}
	user, _ = url.PathUnescape(user) // An invalid escape gives no user, and ctlFlags.client reports the address.
	return withoutLogin, user
}
