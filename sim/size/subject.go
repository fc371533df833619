package size

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// subject is the searches that a goal is about. The zero value stands for all.
type subject struct {
	origin             // an empty field matches anything
	except    []string // users
	name      string   // for [result.Line.Runs]
	described string   // for a sentence
}

func groupSubject(name string) subject {
	return subject{origin: origin{group: name}, name: name, described: fmt.Sprintf("group %q", name)}
}

func (s *subject) selects(o origin) bool {
	return cmp.Or(s.load, o.load) == o.load && cmp.Or(s.group, o.group) == o.group && cmp.Or(s.user, o.user) == o.user && !slices.Contains(s.except, o.user)
}

// aboutUsers reports whether the subject is no whole load or group.
func (s *subject) aboutUsers() bool { return s.user != "" || s.except != nil }

// selection tells for each sender whether it is part of a subject.
func (c *count) selection(s *subject) []bool {
	selected := make([]bool, len(c.senders))
	for i := range c.senders {
		selected[i] = s.selects(c.senders[i].origin)
	}
	return selected
}

// directory has the names that a goal can use.
type directory struct {
	loads, groups, users []string
	traced               bool
}

func directoryOf(f *scenario.File, c *count) directory {
	d, users := directory{traced: len(c.searches) > 0}, map[string]bool{}
	for _, l := range f.Load {
		d.loads = append(d.loads, l.Name)
	}
	for _, g := range f.Groups {
		d.groups = append(d.groups, g.Name)
	}
	for _, s := range c.senders {
		users[s.user] = true
	}
	delete(users, "")
	d.users = slices.Sorted(maps.Keys(users))
	return d
}

// subject reads the name of a load, which hides a group, which hides a user, and the users to leave out.
func (d *directory) subject(name, except string) (s subject, err error) {
	user, explicit := strings.CutPrefix(name, "user:")
	switch {
	case slices.Contains(d.loads, name):
		s = subject{origin: origin{load: name}, name: name, described: fmt.Sprintf("load %q", name)}
	case slices.Contains(d.groups, name):
		s = groupSubject(name)
	case except != "":
		return s, fmt.Errorf("except needs a load or group, and none is named %q: %s", name, oneOf(name, slices.Concat(d.loads, d.groups)))
	case explicit:
		s.user, err = d.user(user)
	default:
		if s.user, err = d.user(user); err != nil {
			err = fmt.Errorf("no load, group or user is named %q: %s%s", name, oneOf(name, slices.Concat(d.loads, d.groups, d.users)), d.pseudonymHint())
		}
	}
	if s.user != "" {
		s.name, s.described = "user:"+user, fmt.Sprintf("the traffic of user %q", user)
	}
	if except == "" {
		return s, err
	}
	list := csv.NewReader(strings.NewReader(except))
	list.TrimLeadingSpace = true
	names, err := list.Read()
	if err != nil {
		return s, fmt.Errorf(`except %s: want users separated by commas, in "quotes" if a name has one`, except)
	}
	for _, name := range names {
		user, err := d.user(strings.TrimSpace(name))
		if err != nil {
			return s, err
		}
		s.except = append(s.except, user)
	}
	s.name += " except " + except
	s.described += " without " + listed(names, "and")
	return s, nil
}

// user returns the name under which a user sends searches, which may be a pseudonym.
func (d *directory) user(name string) (string, error) {
	if slices.Contains(d.users, name) {
		return name, nil
	}
	token := "-" + searchlog.UserToken(name)
	if i := slices.IndexFunc(d.users, func(u string) bool { return strings.HasSuffix(u, token) }); i >= 0 {
		return d.users[i], nil
	}
	if len(d.users) == 0 {
		return "", fmt.Errorf("no user is named %q: the searches have no users", name)
	}
	return "", fmt.Errorf("no user named %q sends searches: %s%s", name, oneOf(name, d.users), d.pseudonymHint())
}

func (d *directory) pseudonymHint() string {
	if !d.traced || len(d.users) == 0 || !strings.HasPrefix(d.users[0], "user-") {
		return ""
	}
	return " (an imported user can be given by pseudonym, or by the exact name in the log)"
}
