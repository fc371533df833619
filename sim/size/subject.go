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

// subject selects the searches that a goal is about. The zero value selects all.
type subject struct {
	origin             // An empty field matches anything.
	except    []string // The searches of these users are left out.
	name      string   // It is the key for [result.Line.Runs].
	described string   // It names the subject in a sentence, as in: group "logs".
}

func groupSubject(name string) subject {
	return subject{origin: origin{group: name}, name: name, described: fmt.Sprintf("group %q", name)}
}

func (s *subject) selects(o origin) bool {
	return cmp.Or(s.load, o.load) == o.load && cmp.Or(s.group, o.group) == o.group && cmp.Or(s.user, o.user) == o.user && !slices.Contains(s.except, o.user)
}

// aboutUsers reports whether the subject selects or leaves out single users.
func (s *subject) aboutUsers() bool { return s.user != "" || s.except != nil }

// selection tells for each sender whether it is part of a subject.
func (c *count) selection(s *subject) []bool {
	selected := make([]bool, len(c.senders))
	for i := range c.senders {
		selected[i] = s.selects(c.senders[i].origin)
	}
	return selected
}

// userSource says where the users of a file come from.
type userSource int

const (
	// usersGiven are named in a log or in the file, or their number was given with --user-count.
	usersGiven userSource = iota
	// usersMerged are unknown, so the import wrote all searches under one made-up name.
	usersMerged
	// usersInvented are unknown too, but an earlier release spread the searches over 40 made-up names.
	usersInvented
)

// directory has the names that a goal can use.
type directory struct {
	loads, groups, users []string
	traced, madeUp       bool
	source               userSource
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
	if f.Imported == nil || !f.Imported.UsersAssumed {
		return d
	}
	// UsersAssumed also marks X-Opaque-Id values, which are real names. Only the names tell them apart.
	several := len(d.users) > 1
	for n := 1; n <= 40 && !d.madeUp; n++ {
		d.madeUp = d.lookUp(fmt.Sprint("assumed-", n)) != ""
	}
	if !d.traced {
		d.madeUp, several = true, slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return l.Users > 1 })
	}
	if d.madeUp && f.Imported.UserCount == 0 {
		d.source = map[bool]userSource{false: usersMerged, true: usersInvented}[several]
	}
	return d
}

// subject resolves a name and the list of users to leave out. If the name is ambiguous, a load wins
// over a group, and a group over a user.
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
			err = fmt.Errorf("no load, group or user is named %q: %s%s", name, oneOf(name, slices.Concat(d.loads, d.groups, d.suggestedUsers())), d.pseudonymHint())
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

// lookUp returns the name under which a user sends searches, which may be a pseudonym, or "".
func (d *directory) lookUp(name string) string {
	if slices.Contains(d.users, name) {
		return name
	}
	token := "-" + searchlog.UserToken(name)
	if i := slices.IndexFunc(d.users, func(u string) bool { return strings.HasSuffix(u, token) }); i >= 0 {
		return d.users[i]
	}
	return ""
}

// user is [directory.lookUp] with an error for an unknown name.
func (d *directory) user(name string) (string, error) {
	if found := d.lookUp(name); found != "" {
		return found, nil
	}
	if len(d.suggestedUsers()) == 0 {
		return "", fmt.Errorf("no user is named %q: the searches have no users", name)
	}
	return "", fmt.Errorf("no user named %q sends searches: %s%s", name, oneOf(name, d.users), d.pseudonymHint())
}

// suggestedUsers returns the users that an error may name.
func (d *directory) suggestedUsers() []string {
	if d.source != usersGiven {
		return nil
	}
	return d.users
}

func (d *directory) pseudonymHint() string {
	if !d.traced || len(d.suggestedUsers()) == 0 || !strings.HasPrefix(d.users[0], "user-") {
		return ""
	}
	return " (an imported user can be given by pseudonym, or by the exact name in the log)"
}
