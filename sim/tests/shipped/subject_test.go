package shipped_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// faultTolerant lists the files whose point is that their faults change nothing.
var faultTolerant = []string{
	"3.10/a-joining-owner-grants.yaml",
	"crash/a-manager-loses-its-disk.yaml",
	"crash/a-node-comes-back-at-a-new-address.yaml",
	"crash/an-acknowledged-limit-survives-any-crash.yaml",
	"load/dashboards-of-thirty-panels.yaml",
	"partition/a-leader-dies-under-writes.yaml",
	"partition/a-starved-node-accuses-nobody.yaml",
	"partition/leadership-flaps-faster-than-its-handler.yaml",
	"regression/a-dead-owner-keeps-its-buckets.yaml",
	"regression/a-late-removal-keeps-a-node-out.yaml",
	"regression/a-manager-that-left-gets-a-vote.yaml",
	"regression/a-restart-misses-a-shared-limit.yaml",
	"regression/a-returning-node-accuses-healthy-ones.yaml",
	"regression/a-returning-node-stalls-writes.yaml",
	"regression/a-seed-misses-a-join.yaml",
	"throttle/a-burst-fills-the-bucket-exactly.yaml",
	"throttle/dedicated-coordinators-multiply-the-limit.yaml",
}

func isFault(s scenario.Step) bool { return s.Lasting() != nil }

// removeFaults deletes a file's faults. Other steps may refer to a fault with an ID, so that one becomes a
// delay of a listener that does not exist.
func removeFaults(f *scenario.File) {
	f.Steps = slices.DeleteFunc(f.Steps, func(s scenario.Step) bool { return isFault(s) && s.ID() == "" })
	for i, s := range f.Steps {
		if isFault(s) {
			idle := scenario.Delay{Step: probe.ApplierNotify, Node: "m1", Listener: "no " + s.ID(), Lasting: *s.Lasting()}
			f.Steps[i].Action = scenario.Action{Delay: &idle}
		}
	}
}

// A file that passes without its faults does not check what they cause.
func TestEveryFileNeedsItsFaults(t *testing.T) {
	testenv.Slow(t)
	require.Subset(t, scenarioPaths(t), faultTolerant)
	for _, path := range scenarioPaths(t) {
		if slices.Contains(faultTolerant, path) || !slices.ContainsFunc(cachedScenario(t, path).Steps, isFault) {
			continue
		}
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			f := readScenario(t, path)
			removeFaults(f)
			r, err := world.Run(f, world.Options{Bare: len(f.Breaks) == 0})
			require.NoError(t, err)
			if r.Verdict != check.Failed {
				t.Errorf("verdict without the file's faults: %s, want failed; expect something that only they cause, "+
					"or add the file to faultTolerant in subject_test.go", r.Verdict)
			}
		})
	}
}

// A file that the catalog cites for a switch value must not pass without that value.
func TestCitedFilesNeedTheirSwitch(t *testing.T) {
	testenv.Slow(t)
	link := regexp.MustCompile(`\]\((.*\.yaml)\)`)
	c := readCatalog(t)
	cited := slices.DeleteFunc(c.variants(), func(variant string) bool { return !link.MatchString(c.Variants[variant]) })
	require.NotEmpty(t, cited)
	for _, variant := range cited {
		t.Run(variant, func(t *testing.T) {
			name, _, _ := strings.Cut(variant, "=")
			_, again := played(t, link.FindStringSubmatch(c.Variants[variant])[1])
			r := again("switches." + name + "=" + profile(t, wlm.ProfileReviewed).Get(name))
			require.NotEqual(t, check.Passed, r.Verdict, r.Repeat)
		})
	}
}

// Each of these files must stop passing if what its about claims is taken away.
func TestFilesNeedTheirSubject(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct{ path, set string }{
		{"lag/a-new-limit-holds-at-any-moment-of-the-lag.yaml", "switches.missing_counters=default_group"},
		{"explore/settings-and-a-group-in-one-node.yaml", "groups.other.node_limit=none"},
		{"3.10/a-shared-bucket-tells-the-users-name.yaml", "groups.g.by=group"},
		{"3.10/a-role-is-not-capped-by-its-limit.yaml", "groups.roles.node_limit=2"},
		{"3.10/a-serial-multi-search-rarely-overtakes-its-release.yaml", "groups.g.shared_limit=100"},
		{"load/clients-that-give-up-return-their-permits.yaml", "groups.g.node_limit=100"},
		{"principal/a-comma-does-not-merge-users.yaml", "groups.g.node_limit=100"},
		{"principal/a-principal-stays-on-its-coordinator.yaml", "groups.g.by=group"},
		{"principal/lookalike-names-are-different-users.yaml", "groups.g.node_limit=100"},
		{"throttle/no-principal-no-throttle.yaml", "groups.users.node_limit=100"},
		{"throttle/no-principal-no-throttle.yaml", "groups.roles.node_limit=100"},
		{"regression/a-header-takes-the-principal-along.yaml", "switches.principal_carrier=context"},
	} {
		t.Run(row.path, func(t *testing.T) {
			t.Parallel()
			original, again := played(t, row.path)
			require.Equal(t, check.Passed, original.Verdict, original.Repeat)
			changed := again(row.set)
			require.NotEqual(t, check.Passed, changed.Verdict, changed.Repeat)
		})
	}
}
