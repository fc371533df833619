package cluster

// SetUUID gives the cluster its ID, and has no effect on a cluster that has one. Unlike other commands it
// does not raise the state's version, so a cluster that gets its ID after an upgrade keeps its version.
type SetUUID struct {
	UUID string `json:"uuid"`
}

// Validate implements [Command].
func (c *SetUUID) Validate() error {
	if c.UUID == "" {
		return Errorf(IllegalArgument, "the cluster UUID is empty")
	}
	return nil
}

func (c *SetUUID) apply(s *State) error {
	if s.uuid == "" {
		s.uuid = c.UUID
	}
	return nil
}

// UUID returns the cluster's ID, or "" before [SetUUID].
func (s *State) UUID() string { return s.uuid }
