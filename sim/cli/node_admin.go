package cli

import (
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"

	"github.com/wlmsim/wlmsim/coordinator/rest"
)

func (f *nodeFlags) checkAdmins(users map[string]rest.User) error {
	if len(f.admins) > 0 && f.users == "" {
		return errors.New("--admin requires users with passwords: pass --users FILE, or use up --secure DIR")
	}
	if err := rest.CheckAdmins(f.admins, users); err != nil && users != nil {
		return fmt.Errorf("--admin: %w of %s", err, f.users)
	}
	return nil
}

// warnWithoutAdmins prints a warning if the cluster has a users file and is reachable from other machines, but
// --admin is not set. Every user who can log in is then an administrator.
func (f *nodeFlags) warnWithoutAdmins(log io.Writer, addresses ...string) {
	if f.users != "" && len(f.admins) == 0 && slices.ContainsFunc(addresses, offLoopback) {
		fmt.Fprintln(log,
			"warning: listening on a non-loopback address without --admin: any user can change groups, rules and settings, and impersonate other users and roles; restrict this with --admin USER")
	}
}

// offLoopback reports whether other machines may be able to reach an address. It is false for an empty address,
// which is not in use. It is true for any host name, which could resolve to any address, so call [resolveFlag]
// first.
func offLoopback(address string) bool {
	at, err := netip.ParseAddrPort(address)
	return address != "" && (err != nil || !at.Addr().IsLoopback())
}
