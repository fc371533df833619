package size

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// subject selects the searches that a goal is about: those of a load, a group or a user, possibly without
// some users. The zero value selects all searches.
type subject struct {
	origin               // A search must have this load, group and user. An empty field matches any.
	spared      string   // The searches of this second load are selected too; see [sparedLoads].
	except      []string // The searches of these users are left out.
	period      period   // Searches that are sent at other times are left out.
	name        string   // The results of the selected searches are stored under this name; see [result.Line.Runs].
	description string   // This phrase names the selected searches for the user, as in: group "logs".
}

// describeSearches returns a phrase that can follow "2% of", such as: the searches in group "logs".
func (s subject) describeSearches() string {
	if s.user != "" {
		return s.description
	}
	return "the searches in " + s.description
}

func groupSubject(name string) subject {
	return subject{group: name, name: name, description: fmt.Sprintf("group %q", name)}
}

// loadSubject selects the searches of the named load. A recording may keep the searches of users who were never
// throttled in a second load (see [sparedLoads]). If spared names that load, its searches are selected too.
func loadSubject(name, spared string) subject {
	s := subject{load: name, spared: spared, name: name, description: fmt.Sprintf("load %q", name)}
	if spared != "" {
		s.name += "+" + spared
		s.description += fmt.Sprintf(" (with %q)", spared)
	}
	return s
}

func (s *subject) selectsLoad(name string) bool {
	return s.load == "" || s.load == name || (s.spared != "" && s.spared == name)
}

func (s *subject) selects(o origin) bool {
	return s.selectsLoad(o.load) &&
		cmp.Or(s.group, o.group) == o.group &&
		cmp.Or(s.user, o.user) == o.user &&
		!slices.Contains(s.except, o.user)
}

// aboutUsers reports whether s selects the searches of a single user, or leaves out certain users.
func (s *subject) aboutUsers() bool { return s.user != "" || s.except != nil }

// isSelection reports whether s selects anything but all searches of one load or group.
func (s *subject) isSelection() bool { return s.aboutUsers() || s.period.isSet() || s.spared != "" }

// selectedSenders reports for each entry of c.senders whether s selects its searches.
func (c *inFlightCount) selectedSenders(s *subject) []bool {
	selected := make([]bool, len(c.senders))
	for i := range c.senders {
		selected[i] = s.selects(c.senders[i].origin)
	}
	return selected
}

// userSource says whether anything is known about a scenario's users, at least their number. If not, it
// says how wlmsim import filled the gap.
type userSource int

const (
	// usersGiven means that a log or the scenario names the users. It also covers names that wlmsim
	// import made up, if --user-count told it how many users there are.
	usersGiven userSource = iota
	// usersMerged means that the users are unknown, and the import put all searches under one made-up name.
	usersMerged
	// usersInvented means that the users are unknown, and the import spread the searches over several
	// made-up names. Only earlier releases did that, with 40 names.
	usersInvented
)

// knownNames lists the scenario's loads, groups and users, which are what a goal can be about.
type knownNames struct {
	loads, groups, users []string
	spared               map[string]string // spared is the result of [sparedLoads].
	// suggestedUsers has the names that an error message may suggest for a mistyped user. It is empty
	// if wlmsim import made up the users without knowing their number (--user-count).
	suggestedUsers []string
	traced, madeUp bool
	source         userSource
	end            time.Duration // The loads have sent their last search by this time.
}

func knownNamesOf(f *scenario.File, c *inFlightCount) knownNames {
	d := knownNames{traced: len(c.searches) > 0, end: load.End(f.Filled()), spared: sparedLoads(f)}
	users := map[string]bool{}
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
	d.suggestedUsers = d.users
	if f.Imported == nil || !f.Imported.UsersAssumed {
		return d
	}

	// UsersAssumed does not prove that wlmsim import made the users up. It is also set for real users
	// that were taken from X-Opaque-Id headers. So this looks for the names that the import makes up,
	// assumed-1 to assumed-40, in plain or pseudonymized form.
	several := len(d.users) > 1
	for n := 1; n <= 40 && !d.madeUp; n++ {
		d.madeUp = d.lookUp(fmt.Sprint("assumed-", n)) != ""
	}
	if !d.traced {
		d.madeUp = true
		several = slices.ContainsFunc(f.Load, func(l scenario.Load) bool { return l.Users > 1 })
	}

	if d.madeUp && f.Imported.UserCount == 0 {
		d.source = usersMerged
		if several {
			d.source = usersInvented
		}
		d.suggestedUsers = nil
	}
	return d
}

// errUnknownName begins the error for a goal about something that the scenario does not have.
var errUnknownName = errors.New("no load, group or user is named")

// subject returns the searches that a goal is about. For the goal "logs.throttled < 2% except ann", name
// is "logs" and except is "ann". except may be "". If the name is ambiguous, a load wins over a group,
// and a group over a user. The prefix "user:" selects the user.
func (d *knownNames) subject(name, except string) (s subject, err error) {
	user, explicit := strings.CutPrefix(name, "user:")
	switch {
	case slices.Contains(d.loads, name):
		s = loadSubject(name, d.spared[name])
	case slices.Contains(d.groups, name):
		s = groupSubject(name)
	case except != "":
		return s, fmt.Errorf("except needs a load or group, and none is named %q: %s",
			name, nameHint(name, slices.Concat(d.loads, d.groups)))
	case explicit:
		s.user, err = d.user(user)
	default:
		if s.user, err = d.user(user); err != nil {
			err = fmt.Errorf("%w %q: %s%s",
				errUnknownName, name, nameHint(name, slices.Concat(d.loads, d.groups, d.suggestedUsers)), d.pseudonymHint())
		}
	}
	if s.user != "" {
		s.name, s.description = "user:"+user, fmt.Sprintf("the traffic of user %q", user)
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
	s.description += " without " + joinWords(names, "and")
	return s, nil
}

// lookUp returns the name that a user has in the scenario, or "" if there is no such user. wlmsim import
// may have replaced the real name by a pseudonym, which ends in a hash of that name.
func (d *knownNames) lookUp(name string) string {
	if slices.Contains(d.users, name) {
		return name
	}
	token := "-" + searchlog.UserToken(name)
	if i := slices.IndexFunc(d.users, func(u string) bool { return strings.HasSuffix(u, token) }); i >= 0 {
		return d.users[i]
	}
	return ""
}

// user is like [knownNames.lookUp], but returns an error with a hint if there is no such user.
func (d *knownNames) user(name string) (string, error) {
	if found := d.lookUp(name); found != "" {
		return found, nil
	}
	if len(d.suggestedUsers) == 0 {
		return "", fmt.Errorf("no user is named %q: the searches have no users", name)
	}
	return "", fmt.Errorf("no user named %q sends searches: %s%s", name, nameHint(name, d.users), d.pseudonymHint())
}

func (d *knownNames) pseudonymHint() string {
	if !d.traced || len(d.suggestedUsers) == 0 || !strings.HasPrefix(d.users[0], "user-") {
		return ""
	}
	return " (an imported user can be given by pseudonym, or by the exact name in the log)"
}
