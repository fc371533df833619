package cluster

import "slices"

// CreateIndices returns the state that [Apply] returns after all of the commands. Unlike Apply, it neither copies nor
// scans the list of indices for each command, which takes seconds for thousands of them. If any command would fail, it
// returns nil and an error, which need not be that of the first such command.
func CreateIndices(s *State, commands []CreateIndex) (*State, error) {
	draft := *s
	draft.indices = slices.Clone(s.indices)
	for i := range commands {
		// Apply the command to a state that has no other index, unless one already has its name. The remaining
		// conflicts between indices are those of aliases, which are checked once, at the end.
		alone := *s
		alone.indices = nil
		if namesake := draft.Index(commands[i].Name); namesake != nil {
			alone.indices = []*Index{namesake}
		}
		if err := commands[i].apply(&alone); err != nil {
			return nil, err
		}
		draft.indices = put(draft.indices, alone.indices[0], indexKey)
		draft.version++
	}
	if err := draft.checkAliases(draft.indices...); err != nil {
		return nil, err
	}
	return &draft, nil
}
