package wlm

// ProfileUpstream is the former name of [Profile310].
//
// Deprecated: Use [Profile310].
const ProfileUpstream = Profile310

// CanonicalProfile returns the current name of a profile: "upstream" is now "3.10". Any
// other name is returned unchanged.
func CanonicalProfile(name string) string {
	if name == "upstream" {
		return Profile310
	}
	return name
}

// OpenGate sets the flag that says that some group has a limit, until the next call of
// [Throttle.ClusterChanged]. With [GateListener], searches skip the throttle unless that flag is set.
// OpenGate is for tests that expect throttling before the listener has run.
func (t *Throttle) OpenGate() { t.gateOpen.Store(true) }
