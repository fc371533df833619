package gossip

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// incarnation is one run of a node. Its text form, name@address#start, is the node's name in memberlist and is sent
// with every batch of messages.
type incarnation struct {
	name    string
	address netip.AddrPort
	// start is the start time in epoch nanoseconds. It distinguishes restarts at the same address.
	start int64
}

func (i incarnation) String() string {
	return i.name + "@" + i.address.String() + "#" + strconv.FormatInt(i.start, 36)
}

// parseIncarnation is the inverse of String. It accepts only the exact text that String produces, so
// that one incarnation cannot appear under two map keys.
func parseIncarnation(s string) (incarnation, error) {
	at, hash := strings.LastIndexByte(s, '@'), strings.LastIndexByte(s, '#')
	if at < 0 || hash < at {
		return incarnation{}, fmt.Errorf("%w: %q is not an incarnation, name@address#start", errMalformed, s)
	}
	start, err := strconv.ParseInt(s[hash+1:], 36, 64)
	address, addressErr := parseAddress(s[at+1 : hash])
	i := incarnation{s[:at], address, start}
	if err := errors.Join(CheckName(i.name), addressErr, err); err != nil {
		return incarnation{}, fmt.Errorf("%w: incarnation %q: %w", errMalformed, s, err)
	}
	if i.String() != s {
		return incarnation{}, fmt.Errorf("%w: incarnation %q, want %q", errMalformed, s, i)
	}
	return i, nil
}

const maxName = 128

// CheckName returns an error unless a node can have this name: 1 to 128 bytes without spaces, control characters, '@',
// '#' and '/'.
func CheckName(name string) error {
	switch {
	case name == "":
		return errors.New("gossip: a node needs a name")
	case len(name) > maxName:
		return fmt.Errorf("gossip: the name is %d bytes long, the maximum is %d", len(name), maxName)
	case strings.ContainsFunc(name, isForbiddenInName):
		return fmt.Errorf("gossip: name %q contains a space, a control character, '@', '#' or '/'", name)
	}
	return nil
}

func isForbiddenInName(r rune) bool { return r <= ' ' || r == '@' || r == '#' || r == '/' || r == 0x7f }

func parseAddress(address string) (netip.AddrPort, error) {
	ap, err := netip.ParseAddrPort(address)
	switch {
	case err != nil:
		return ap, fmt.Errorf("gossip: address %q, want ip:port", address)
	case ap.Addr().IsUnspecified() || ap.Port() == 0 || ap.Addr().Zone() != "":
		return ap, fmt.Errorf("gossip: other nodes cannot dial address %q", address)
	}
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port()), nil
}
